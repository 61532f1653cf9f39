internal import ByteCoding
internal import CLibraries

/// One end of an HTTP/2 connection, which its session calls while it reads and writes frames.
protocol HTTP2SessionOwner: AnyObject {
  /// Header fields or trailers begin; those of two streams never interleave.
  func headBegan()
  func fieldArrived(_ name: RawSpan, _ value: RawSpan)
  func headEnded(_ stream: Int32)
  func bodyArrived(_ stream: Int32, _ bytes: [UInt8])
  /// The last frame of a stream was received.
  func receivedEnd(_ stream: Int32)
  /// The last frame of a stream was sent.
  func sentEnd(_ stream: Int32)
  func streamClosed(_ stream: Int32, code: UInt32)
  /// Lends the output of a stream, unless the stream is over.
  func withOutput(_ stream: Int32, _ body: (inout HTTPOutput) -> Void)
  /// All output of an unfinished stream was sent.
  func bodySent(_ stream: Int32)
  /// The peer has sent or confirmed settings.
  func settingsArrived()
  /// The peer accepts no more streams.
  func goAwayArrived()
}

extension HTTP2SessionOwner {
  func sentEnd(_ stream: Int32) {}
  func settingsArrived() {}
  func goAwayArrived() {}
}

/// The state machine of libnghttp2 for one connection: bytes in, bytes out.
@safe final class HTTP2Session {
  private var session: OpaquePointer?
  private var fields = HTTP2Fields()
  private unowned(unsafe) var owner: (any HTTP2SessionOwner)?

  deinit { if let session = unsafe session { unsafe nghttp2_session_del(session) } }

  /// Flow-control windows of each stream and of the connection, in bytes.
  private static let streamWindow: Int32 = 1 << 18
  private static let connectionWindow: Int32 = 1 << 22

  /// Opens the library, once for the process.
  ///
  /// - Throws: ``NetworkError/missingLibrary(name:package:)``
  static func openLibrary() throws(NetworkError) { try opened.get() }

  /// Starts the session of a server; `owner` must live as long as the session is used.
  ///
  /// - Throws: ``NetworkError/closed`` without memory.
  func start(_ owner: any HTTP2SessionOwner, _ options: HTTPServerOptions) throws(NetworkError) {
    let user = unsafe Unmanaged.passUnretained(self).toOpaque()
    unsafe nghttp2_session_server_new2(&session, Self.callbacks, user, Self.sessionOptions)
    let streams = (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, Int(options.maxConcurrentStreams))
    try start(
      owner,
      [streams, (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, options.headerByteCountMax)]
    )
  }

  /// Starts the session of a client; `owner` must live as long as the session is used.
  ///
  /// - Throws: ``NetworkError/closed`` without memory.
  func startClient(_ owner: any HTTP2SessionOwner) throws(NetworkError) {
    let user = unsafe Unmanaged.passUnretained(self).toOpaque()
    unsafe nghttp2_session_client_new2(&session, Self.callbacks, user, Self.sessionOptions)
    try start(owner, [(NGHTTP2_SETTINGS_ENABLE_PUSH, 0)])
  }

  private func start(_ owner: any HTTP2SessionOwner, _ values: [(Int, Int)]) throws(NetworkError) {
    guard let session = unsafe session else { throw .closed }
    unsafe self.owner = owner
    let settings = (values + [(NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, Int(Self.streamWindow))]).map {
      nghttp2_settings_entry(settings_id: Int32($0), value: UInt32(clamping: $1))
    }
    unsafe nghttp2_submit_settings(session, 0, settings, settings.count)
    unsafe nghttp2_session_set_local_window_size(session, 0, 0, Self.connectionWindow)
  }

  /// Reads frames.
  ///
  /// - Throws: ``NetworkError/invalidMessage(_:)`` if the peer violates the protocol.
  func receive(_ bytes: RawSpan) throws(NetworkError) {
    guard let session = unsafe session else { return }
    let count = unsafe bytes.withUnsafeBytes { bytes in
      unsafe bytes.withMemoryRebound(to: UInt8.self) { bytes in
        unsafe bytes.baseAddress.map { unsafe nghttp2_session_mem_recv(session, $0, bytes.count) }
      }
    }
    if let count, count < 0 { throw .invalidMessage("HTTP/2 error \(count)") }
  }

  /// Writes the next frames; false if there are none for now.
  func writeFrame(to output: inout [UInt8]) -> Bool {
    guard let session = unsafe session else { return false }
    var bytes: UnsafePointer<UInt8>?
    let count = unsafe nghttp2_session_mem_send(session, &bytes)
    guard count > 0 else { return false }
    unsafe output.append(UnsafeRawBufferPointer(start: bytes, count: count).bytes)
    return true
  }

  /// Whether the session is finished.
  var isOver: Bool {
    guard let session = unsafe session else { return true }
    return unsafe nghttp2_session_want_read(session) == 0
      && nghttp2_session_want_write(session) == 0
  }

  /// Sends the status and header fields; `hasBody` tells whether a body or trailers follow.
  func respond(_ stream: Int32, _ head: HTTPResponseHead, hasBody: Bool) {
    guard let session = unsafe session else { return }
    var provider = unsafe nghttp2_data_provider()
    unsafe provider.read_callback = Self.readBody
    unsafe fields.with(status: head.status, head.fields) { list, count in
      if hasBody {
        unsafe nghttp2_submit_response(session, stream, list, count, &provider)
      } else {
        unsafe nghttp2_submit_response(session, stream, list, count, nil)
      }
    }
  }

  /// Begins a request with a body; returns its stream, or nil if no stream numbers are left.
  func request(_ head: [HTTPField]) -> Int32? {
    guard let session = unsafe session else { return nil }
    var provider = unsafe nghttp2_data_provider()
    unsafe provider.read_callback = Self.readBody
    var stream: Int32 = -1
    unsafe fields.with(status: nil, head) { list, count in
      stream = unsafe nghttp2_submit_request(session, nil, list, count, &provider, nil)
    }
    return stream > 0 ? stream : nil
  }

  /// Number of streams that the peer allows at once.
  var streamCountMax: Int {
    guard let session = unsafe session else { return 0 }
    let setting = Int32(NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS)
    return Int(unsafe nghttp2_session_get_remote_settings(session, setting))
  }

  /// Sends a PING frame.
  func ping() { if let session = unsafe session { unsafe nghttp2_submit_ping(session, 0, nil) } }

  /// Updates the flow-control window of the connection alone.
  func consumeConnection(byteCount: Int) {
    guard let session = unsafe session else { return }
    unsafe nghttp2_session_consume_connection(session, byteCount)
  }

  /// Updates the flow-control window of a stream alone.
  func consumeStream(_ stream: Int32, byteCount: Int) {
    guard let session = unsafe session else { return }
    unsafe nghttp2_session_consume_stream(session, stream, byteCount)
  }

  /// Continues with a body that had nothing to send.
  func resume(_ stream: Int32) {
    if let session = unsafe session { unsafe nghttp2_session_resume_data(session, stream) }
  }

  /// Updates the flow-control windows after bytes were read.
  func consume(_ stream: Int32, byteCount: Int) {
    if let session = unsafe session { unsafe nghttp2_session_consume(session, stream, byteCount) }
  }

  /// Ends a stream.
  func reset(_ stream: Int32, _ code: HTTP2ErrorCode) {
    guard let session = unsafe session else { return }
    unsafe nghttp2_submit_rst_stream(session, 0, stream, code.rawValue)
  }

  /// Tells the client to open no more streams (GOAWAY).
  ///
  /// - Returns: The last stream that may be served; the client may send later requests again.
  func goAway() -> Int32 {
    guard let session = unsafe session else { return 0 }
    let last = unsafe nghttp2_session_get_last_proc_stream_id(session)
    unsafe nghttp2_submit_goaway(session, 0, last, HTTP2ErrorCode.noError.rawValue, nil, 0)
    return last
  }

  /// Sends fields after the body.
  private func sendTrailers(_ stream: Int32, _ trailers: [HTTPField]) {
    guard let session = unsafe session else { return }
    unsafe fields.with(status: nil, trailers) { list, count in
      unsafe nghttp2_submit_trailer(session, stream, list, count)
    }
  }
}

// Callbacks of the library.
extension HTTP2Session {
  private static let opened: Result<Void, NetworkError> = {
    guard let missing = unsafe open_nghttp2() else { return .success(()) }
    let name = unsafe String(cString: missing)
    return .failure(.missingLibrary(name: name, package: "libnghttp2-14"))
  }()

  private nonisolated(unsafe) static let sessionOptions: OpaquePointer = {
    var options: OpaquePointer?
    unsafe nghttp2_option_new(&options)
    guard let options = unsafe options else { preconditionFailure("no memory for HTTP/2 options") }
    unsafe nghttp2_option_set_no_auto_window_update(options, 1)
    // Otherwise the library keeps closed streams in memory for priorities, which are not used.
    unsafe nghttp2_option_set_no_closed_streams(options, 1)
    // etcd's clients send a whole URL as `:authority`, which the library would refuse.
    unsafe nghttp2_option_set_no_http_messaging(options, 1)
    // Some clients cancel a stream for each renewal of a lease; the library allows 33 a second.
    unsafe limit_stream_resets(options, 100_000, 100_000)
    return unsafe options
  }()

  private nonisolated(unsafe) static let callbacks: OpaquePointer = {
    var callbacks: OpaquePointer?
    unsafe nghttp2_session_callbacks_new(&callbacks)
    guard let callbacks = unsafe callbacks else { preconditionFailure("no memory for HTTP/2") }
    unsafe nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks) { _, _, user in
      unsafe owner(user)?.headBegan()
      return 0
    }
    unsafe nghttp2_session_callbacks_set_on_header_callback(callbacks) {
      _,
      _,
      name,
      nameCount,
      value,
      valueCount,
      _,
      user in
      let name = unsafe UnsafeRawBufferPointer(start: name, count: nameCount)
      let value = unsafe UnsafeRawBufferPointer(start: value, count: valueCount)
      unsafe owner(user)?.fieldArrived(name.bytes, value.bytes)
      return 0
    }
    unsafe nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, frame, user in
      let frame = unsafe frame.pointee
      let owner = unsafe owner(user)
      switch Int(frame.type) {
      case NGHTTP2_FRAME_HEADERS: owner?.headEnded(frame.stream_id)
      case NGHTTP2_FRAME_SETTINGS: owner?.settingsArrived()
      case NGHTTP2_FRAME_GOAWAY: owner?.goAwayArrived()
      default: break
      }
      if frame.endsStream { owner?.receivedEnd(frame.stream_id) }
      return 0
    }
    unsafe nghttp2_session_callbacks_set_on_frame_send_callback(callbacks) { _, frame, user in
      let frame = unsafe frame.pointee
      if frame.endsStream { unsafe owner(user)?.sentEnd(frame.stream_id) }
      return 0
    }
    unsafe nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) {
      _,
      _,
      stream,
      bytes,
      count,
      user in
      let body = unsafe [UInt8](UnsafeBufferPointer(start: bytes, count: count))
      unsafe owner(user)?.bodyArrived(stream, body)
      return 0
    }
    unsafe nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { _, id, code, user in
      unsafe owner(user)?.streamClosed(id, code: code)
      return 0
    }
    return unsafe callbacks
  }()

  private static func session(_ user: UnsafeMutableRawPointer) -> HTTP2Session {
    unsafe Unmanaged<HTTP2Session>.fromOpaque(user).takeUnretainedValue()
  }

  private static func owner(_ user: UnsafeMutableRawPointer) -> (any HTTP2SessionOwner)? {
    unsafe session(user).owner
  }

  /// Copies the next piece of a body into a frame.
  private static let readBody: nghttp2_data_source_read_callback = {
    _,
    stream,
    buffer,
    count,
    flags,
    _,
    user in
    var read: (Int, [HTTPField]?)?
    unsafe owner(user)?.withOutput(stream) { output in
      let count = min(count, output.body.count)
      unsafe output.body.removeFirst(to: UnsafeMutableRawBufferPointer(start: buffer, count: count))
      read = (count, output.isFinished && output.body.isEmpty ? output.trailers : nil)
    }
    guard let (count, trailers) = read else {
      return Int(NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE)
    }
    if let trailers {
      unsafe flags.pointee |= UInt32(NGHTTP2_DATA_FLAG_EOF)
      if !trailers.isEmpty {
        unsafe flags.pointee |= UInt32(NGHTTP2_DATA_FLAG_NO_END_STREAM)
        unsafe session(user).sendTrailers(stream, trailers)
      }
    } else if count == 0 {
      unsafe owner(user)?.bodySent(stream)
      return Int(NGHTTP2_ERR_DEFERRED)
    }
    return count
  }
}

extension nghttp2_frame_hd {
  fileprivate var endsStream: Bool {
    type <= UInt8(NGHTTP2_FRAME_HEADERS) && flags & UInt8(NGHTTP2_FLAG_END_STREAM) != 0
  }
}
