internal import ByteCoding
internal import EtcdMember
internal import MemberRunning
internal import Monitoring
internal import Networking
internal import RaftCore
internal import SnapStore
internal import Synchronization
internal import SystemIO

/// Receives a snapshot message and the database after it.
///
/// The database is written by a thread of its own. The member gets the message when the database is
/// durable.
///
/// > Source: wire.md §11.3, §11.4; `snapshotHandler` in `server/etcdserver/api/rafthttp/http.go`,
/// > in etcd.
final class SnapshotReceiver: HTTPExchangeHandler {
  private let exchange: HTTPExchange
  private let network: PeerNetwork
  private var head: [UInt8] = []
  private var message: Message?
  private var file: IncomingDatabase?
  private var waitingByteCount = 0
  private let watch = Stopwatch()
  /// Counters of the sender, until the transfer ends.
  private var link: PeerTraffic.Link?
  /// Receives the progress of the thread that writes the database.
  private var news: Mailbox<IncomingDatabase.News>?

  init(_ exchange: HTTPExchange, _ network: PeerNetwork) {
    (self.exchange, self.network) = (exchange, network)
  }

  func received(_ bytes: [UInt8]) {
    if message != nil { return write(bytes) }
    head += bytes
    do throws(PeerError) {
      guard let end = try endOfMessage() else { return }
      let new = try MessageFormat.decode(head.rawSpan.extracting(8..<end))
      guard new.type == .snap, let snapshot = new.snapshot else {
        return refuse(400, "wrong raft message type")
      }
      message = new
      link = network.peer(new.from)?.link
      link?.received.beginSnapshot()
      let rest = Array(head[end...])
      head = []
      network.log(
        .info,
        "receiving database snapshot",
        [
          "local-member-id": .string(network.options.id.idText),
          "remote-snapshot-sender-id": .string(new.from.idText),
          "incoming-snapshot-index": .number("\(snapshot.index)"),
        ]
      )
      let news = network.loop.mailbox { [weak self] in self?.take($0) }
      self.news = news
      do throws(SnapError) {
        let database = try network.runner.member.receiveDatabase(index: snapshot.index)
        file = IncomingDatabase(database, news)
      } catch {
        return fail(error.message)
      }
      write(rest)
    } catch {
      refuse(400, error.message)
    }
  }

  /// Largest message before the database.
  private static let messageByteCountMax: UInt64 = 512 << 20

  /// Where the database begins; nil if the message is not complete yet.
  private func endOfMessage() throws(PeerError) -> Int? {
    guard head.count >= 8 else { return nil }
    let count = head[..<8].reduce(0) { $0 << 8 | UInt64($1) }
    guard count <= Self.messageByteCountMax else { throw .tooLong(byteCount: count) }
    return head.count >= 8 + Int(count) ? 8 + Int(count) : nil
  }

  // MARK: The database

  /// Bytes that may wait for the disk.
  private static let waitingByteCountMax = 8 << 20

  private func write(_ bytes: [UInt8]) {
    guard let file, !bytes.isEmpty else { return }
    waitingByteCount += bytes.count
    link?.received.byteCount += bytes.count
    if waitingByteCount > Self.waitingByteCountMax { exchange.pause() }
    file.append(bytes)
  }

  private func take(_ news: IncomingDatabase.News) {
    switch news {
    case .wrote(let count):
      waitingByteCount -= count
      if waitingByteCount <= Self.waitingByteCountMax { exchange.resume() }
    case .finished(let error?): fail(error.message)
    case .finished(nil): finish()
    }
  }

  private func finish() {
    guard let message else { return }
    network.log(
      .info,
      "received and saved database snapshot",
      [
        "remote-snapshot-sender-id": .string(message.from.idText),
        "incoming-snapshot-index": .number("\(message.snapshot?.index ?? 0)"),
      ]
    )
    link.take()?.received.endSnapshot(seconds: watch.seconds)
    network.traffic.savedDatabases.add(watch.seconds)
    network.runner.tell { $0.receive(message) }
    network.answerDone(exchange)
    close()
  }

  func ended() {
    guard let file else {
      return refuse(400, "the snapshot is not complete")
    }
    self.file = nil
    file.finish()
  }

  func cancelled() {
    file?.cancel()
    file = nil
    close()
  }

  private func close() {
    link.take()?.received.endSnapshot(seconds: nil)
    if let news { network.loop.close(news) }
    news = nil
  }

  private func fail(_ reason: String) {
    network.log(.warn, "failed to save incoming database snapshot", ["error": .string(reason)])
    refuse(500, reason)
  }

  /// Responds with an error; what the sender still sends is ignored.
  private func refuse(_ status: Int, _ reason: String) {
    exchange.handler = nil
    network.answer(exchange, status, reason)
    close()
  }
}

/// A database that is being received, written by a thread of its own.
private final class IncomingDatabase: Sendable {
  /// What the thread has done.
  enum News {
    /// So many bytes were written.
    case wrote(byteCount: Int)
    /// The database is durable under its name, or why it is not.
    case finished(SnapError?)
  }

  /// The database until it is finished or removed, and the first error.
  private struct State: ~Copyable {
    var database: ReceivedDatabase?
    var failure: SnapError?
  }

  private let state: Mutex<State>
  private let disk = WorkerThread()
  private let news: Mailbox<News>

  init(_ database: consuming ReceivedDatabase, _ news: Mailbox<News>) {
    self.news = news
    state = Mutex(State(database: consume database))
  }

  func append(_ bytes: [UInt8]) {
    disk.run { [self] in
      state.withLock { state in
        guard state.failure == nil else { return }
        do throws(SnapError) { try state.database?.append(bytes.rawSpan) } catch {
          state.failure = error
        }
      }
      news.send(.wrote(byteCount: bytes.count))
    }
  }

  /// Makes the database durable under its name.
  func finish() {
    disk.run { [self] in
      let failure = state.withLock { state -> SnapError? in
        if state.failure != nil { Self.remove(&state) }
        do throws(SnapError) { try state.database.take()?.finish() } catch {
          state.failure = error
        }
        return state.failure
      }
      news.send(.finished(failure))
    }
    disk.end()
  }

  /// Removes what was received.
  func cancel() {
    disk.run { [self] in state.withLock { Self.remove(&$0) } }
    disk.end()
  }

  private static func remove(_ state: inout State) {
    do throws(SnapError) { try state.database.take()?.cancel() } catch { return }
  }
}
