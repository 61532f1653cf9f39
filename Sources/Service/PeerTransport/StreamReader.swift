internal import ByteCoding
internal import Monitoring
internal import Networking
internal import RaftCore
internal import SystemIO

/// A stream that this member has opened to another one, and opens again whenever it breaks.
///
/// > Source: wire.md §11.2 to §11.5; `server/etcdserver/api/rafthttp/stream.go`, `streamReader`, in
/// > etcd.
final class StreamReader: HTTPResponseHandler {
  private let kind: StreamKind
  private unowned let peer: RemotePeer
  private unowned let network: PeerNetwork
  private var call: HTTPCall?
  private var decoder: MessageStreamDecoder
  private var url = ""
  private var status = 0
  /// The beginning of the response, if the other member refuses the stream.
  private var refusal: [UInt8] = []
  /// Why this member has broken off the stream.
  private var failure: String?
  private var nextWarning: Int64 = 0
  private var isClosed = false
  private var redial: TimerID?

  /// Whether messages can arrive.
  private(set) var isOpen = false

  init(_ kind: StreamKind, _ peer: RemotePeer, _ network: PeerNetwork) {
    (self.kind, self.peer, self.network) = (kind, peer, network)
    decoder = MessageStreamDecoder(kind, from: peer.id, to: network.options.id)
  }

  /// The kind of stream, as the log names it.
  private var type: JSONValue { .string(kind == .append ? "stream MsgApp v2" : "stream Message") }

  /// Opens the stream.
  func open() {
    guard !isClosed, call == nil else { return }
    url = peer.url
    (status, refusal) = (0, [])
    decoder = MessageStreamDecoder(kind, from: peer.id, to: network.options.id)
    call = network.openStream(kind, to: peer, self)
    if call == nil { retry() }
  }

  /// Dials now instead of waiting for the next attempt, because the member has just connected.
  func hurry() {
    guard let timer = redial.take() else { return }
    network.loop.cancel(timer)
    open()
  }

  /// Opens the stream again, because the member has moved.
  func reopen() { call?.cancel() }

  /// Closes the stream, and does not open it again.
  func close() {
    isClosed = true
    if let redial { network.loop.cancel(redial) }
    call?.cancel()
    call = nil
  }

  private func retry() {
    guard !isClosed else { return }
    redial = network.loop.after(milliseconds: PeerOptions.redialMilliseconds) { [weak self] in
      self?.redial = nil
      self?.open()
    }
  }

  // MARK: HTTPResponseHandler

  func responded(_ status: Int, _ fields: [HTTPField]) {
    self.status = status
    if status == 410 { return network.toldOfRemoval(by: peer.id) }
    isOpen = status == 200
    if isOpen {
      let text = "established TCP streaming connection with remote peer"
      peer.log(.info, text, ["stream-reader-type": type])
    }
    peer.noteConnection()
  }

  func received(_ bytes: [UInt8]) {
    guard isOpen else { return refusal += bytes.prefix(200 - refusal.count) }
    peer.link.received.byteCount += bytes.count
    do throws(PeerError) {
      let messages = try decoder.read(bytes)
      if !messages.isEmpty { network.receive(messages) }
    } catch {
      peer.link.received.failureCount += 1
      failure = error.message
      call?.cancel()
    }
  }

  func drained() {}

  func ended(_ error: NetworkError?) {
    call = nil
    if status != 200 {
      peer.unreachable(url)
      warn(error)
    }
    if isOpen, !isClosed {
      isOpen = false
      let reason = failure.take() ?? error.map { "\($0)" } ?? "EOF"
      let text = "lost TCP streaming connection with remote peer"
      peer.log(.warn, text, ["stream-reader-type": type, "error": .string(reason)])
      peer.noteConnection()
    }
    retry()
  }

  /// Logs why the settings of the two members do not fit, at most every five seconds.
  private func warn(_ error: NetworkError?) {
    guard !isClosed, network.loop.now >= nextWarning else { return }
    let reason: String
    if status == 412 {
      reason = String(decoding: refusal.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    } else if let error, case .tls = error {
      reason = "\(error)"
    } else {
      return
    }
    nextWarning = network.loop.now + 5_000
    network.log(
      .warn,
      status == 412 ? "request sent was ignored by remote peer due to \(reason)" : "failed to dial",
      [
        "remote-peer-id": .string(peer.id.idText), "remote-peer-url": .string(url),
        "error": .string(reason),
      ]
    )
  }
}
