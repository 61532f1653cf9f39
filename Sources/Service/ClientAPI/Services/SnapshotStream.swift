internal import BackendStore
internal import ByteCoding
internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import ProtoWire
internal import SchemaFormat
internal import SystemIO

/// Sends a snapshot of the database in pieces, then its SHA-256.
///
/// > Source: formats.md §4.1; `server/etcdserver/api/v3rpc/maintenance.go`, `Snapshot`, in etcd.
final class SnapshotStream: StreamHandler {
  private let api: ClientAPI
  private let call: Call
  private var database: BackendSnapshot?
  private var version = ""
  private var digest = SHA256()
  private let watch = Stopwatch()

  init(_ api: ClientAPI, _ call: Call) { (self.api, self.call) = (api, call) }

  func received(_ request: SnapshotRequest) {
    api.runner.call(.snapshot, call.context.credentials) { [self] result in
      guard call.isOpen else { return }
      do throws(MemberError) {
        switch result {
        case .success(let answer):
          if case .snapshot(let storageVersion?) = answer.body {
            version = storageVersion.description
          }
          api.measure(\.snapshot, call)
          let database = try api.runner.member.beginSnapshot()
          self.database = database
          let size = JSONValue.integer(database.byteCount)
          api.log(.info, "sending database snapshot to client", ["total-bytes": size])
          drained()
        case .failure(let error): call.end(RPCError(error, api.release))
        }
      } catch {
        call.end(.stopped)
      }
    }
  }

  /// Sends pieces until enough bytes wait to be sent.
  func drained() {
    do throws(BackendError) {
      while let database, !call.isCongested {
        let piece = try database.next()
        if piece.isEmpty {
          closed()
          send(digest.finalized(), remaining: 0)
          api.log(
            .info,
            "successfully sent database snapshot to client",
            ["total-bytes": .integer(database.byteCount), "took": .time(since: watch)]
          )
          return call.end()
        }
        digest.update(piece.rawSpan)
        send(piece, remaining: database.byteCount - database.offset)
      }
    } catch {
      call.end(RPCError(.unknown, error.message))
    }
  }

  private func send(_ blob: [UInt8], remaining: Int) {
    call.send(
      SnapshotResponse.with {
        ($0.remainingBytes, $0.blob, $0.version) = (UInt64(remaining), blob, version)
      }
    )
  }

  func closed() {
    if let database = database.take() { api.runner.member.endSnapshot(database) }
  }
}
