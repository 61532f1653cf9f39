internal import BackendStore
internal import ByteCoding
internal import EtcdMember
internal import MemberRunning
internal import Monitoring
internal import Networking
internal import RaftCore
internal import SystemIO

/// Sends a snapshot message, and the database after it, in one request.
///
/// > Source: wire.md §11.4; `server/etcdserver/api/rafthttp/snapshot_sender.go`, in etcd.
final class SnapshotSender: HTTPResponseHandler {
  private let message: Message
  private let database: BackendSnapshot
  private let peer: RemotePeer
  private let network: PeerNetwork
  private var call: HTTPCall?
  private var status = 0
  private let watch = Stopwatch()
  private var isEnded = false

  init(_ message: Message, _ database: BackendSnapshot, _ peer: RemotePeer, _ network: PeerNetwork)
  {
    (self.message, self.database, self.peer, self.network) = (message, database, peer, network)
  }

  func start() {
    let index = message.snapshot?.index ?? 0
    network.log(
      .info,
      "sending database snapshot",
      [
        "snapshot-index": .number("\(index)"), "remote-peer-id": .string(peer.id.idText),
        "bytes": .number("\(database.byteCount)"),
      ]
    )
    peer.link.sent.beginSnapshot()
    call = network.openSnapshot(to: peer, self)
    guard let call else { return finish(false) }
    var head: [UInt8] = []
    head.appendFrame(network.format.encode(message))
    call.write(head)
  }

  /// Sends pieces of the database, as many as the connection takes.
  func drained() {
    guard let call, !isEnded else { return }
    do throws(BackendError) {
      while call.unsentByteCount < Self.windowByteCount {
        let piece = try database.next(byteCountMax: Self.pieceByteCount)
        guard !piece.isEmpty else {
          endReading()
          network.loop.after(milliseconds: PeerOptions.snapshotMilliseconds) { [weak self] in
            self?.call?.cancel()
          }
          return call.finish()
        }
        call.write(piece)
        peer.link.sent.byteCount += piece.count
      }
    } catch {
      network.log(
        .warn,
        "failed to read the database for a snapshot",
        [
          "error": .string("\(error)")
        ]
      )
      call.cancel()
    }
  }

  private static let pieceByteCount = 256 << 10
  private static let windowByteCount = 1 << 20

  private func endReading() {
    guard !isEnded else { return }
    isEnded = true
    network.runner.member.endSnapshot(database)
  }

  func responded(_ status: Int, _ fields: [HTTPField]) { self.status = status }
  func received(_ bytes: [UInt8]) {}
  func ended(_ error: NetworkError?) { finish(error == nil && status == 204) }

  private func finish(_ isReceived: Bool) {
    endReading()
    call = nil
    peer.link.sent.endSnapshot(seconds: isReceived ? watch.seconds : nil)
    if isReceived {
      network.log(.info, "sent database snapshot", ["remote-peer-id": .string(peer.id.idText)])
    } else {
      network.log(
        .warn,
        "failed to send database snapshot",
        [
          "remote-peer-id": .string(peer.id.idText), "status": .number("\(status)"),
        ]
      )
    }
    network.runner.tell { $0.snapshotSent(to: message.to, isReceived: isReceived) }
  }
}
