package import EtcdMessages
internal import ProtoWire

extension WatchableStore {
  /// Removes the next response from a stream, and returns its messages; nil if there is none.
  ///
  /// This adds the previous key-value pairs, if the client requested them and they are not
  /// compacted. It also splits large responses, if the client supports fragments. `header`
  /// identifies the member; its revision is filled in.
  ///
  /// - Complexity: O(*bytes*)
  package mutating func next<History: WatchHistory>(
    from stream: StreamID,
    header: @autoclosure () -> ResponseHeader = ResponseHeader(),
    _ history: @autoclosure () -> History
  ) throws(History.Failure) -> [WatchResponse]? {
    guard case (var response, let delivery)? = take(from: stream, header: header()) else {
      return nil
    }
    if delivery.prevKV { try addPreviousPairs(to: &response, history()) }
    guard delivery.allowsFragments else { return [response] }
    return response.fragments(byteCountMax: options.fragmentByteCount)
  }

  /// Number of events in the next response of a stream, if it needs previous pairs or fragments.
  ///
  /// Otherwise 0: ``next(from:header:_:)`` then takes constant time, and does not read the history.
  package mutating func unpreparedEventCount(on stream: StreamID) -> Int {
    streams[stream]?.unpreparedEventCount() ?? 0
  }

  /// Removes the next response from a stream; the caller must add previous pairs and split it.
  package mutating func take(
    from stream: StreamID,
    header: @autoclosure () -> ResponseHeader
  ) -> (WatchResponse, Delivery)? {
    guard let waiting = streams[stream]?.next(sentCountMax: options.sentCountMax) else {
      return nil
    }
    var response = waiting.response
    let revision = response.header?.revision ?? 0
    response.header = header()
    response.header?.revision = revision
    let delivery = waiting.delivery
    if delivery.reportsProgress, !response.events.isEmpty { noteEvents(waiting.id, stream) }
    return (response, delivery)
  }

  /// Skips the next progress notification, because the watcher received events.
  private mutating func noteEvents(_ id: WatchID, _ stream: StreamID) {
    guard let serial = streams[stream]?.watchers[id],
      watchers[serial]?.isProgressDue != nil
    else { return }
    watchers[serial]?.isProgressDue = false
  }

  private func addPreviousPairs<History: WatchHistory>(
    to response: inout WatchResponse,
    _ history: History
  ) throws(History.Failure) {
    for index in response.events.indices {
      let event = response.events[index]
      response.events[index].prevKV = try history.previousPair(of: event)
    }
  }
}

extension WatchResponse {
  /// Splits the response into fragments smaller than `byteCountMax`.
  ///
  /// A single larger event is not split.
  ///
  /// > Source: wire.md §5; upstream `server/etcdserver/api/v3rpc/watch.go`, `sendFragments`.
  package func fragments(byteCountMax: Int) -> [WatchResponse] {
    var empty = self
    empty.events = []
    empty.fragment = true
    let emptyByteCount = empty.encoded(as: .google).count
    let sizes = events.map { Self.fieldByteCount($0.encoded(as: .google).count) }
    // Without the field `fragment`, which takes two bytes.
    let total = emptyByteCount - 2 + sizes.reduce(0, +)
    guard total >= byteCountMax, events.count > 1 else { return [self] }
    var pieces: [WatchResponse] = []
    var piece = empty
    var byteCount = emptyByteCount
    for (event, size) in zip(events, sizes) {
      if !piece.events.isEmpty, byteCount + size >= byteCountMax {
        pieces.append(piece)
        piece = empty
        byteCount = emptyByteCount
      }
      piece.events.append(event)
      byteCount += size
    }
    piece.fragment = false
    return pieces + [piece]
  }

  /// Size of a nested message, including its tag and length.
  private static func fieldByteCount(_ byteCount: Int) -> Int {
    var lengthByteCount = 1
    var rest = byteCount >> 7
    while rest > 0 {
      lengthByteCount += 1
      rest >>= 7
    }
    return 1 + lengthByteCount + byteCount
  }
}
