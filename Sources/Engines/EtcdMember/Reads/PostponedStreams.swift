internal import EtcdMessages
internal import WatchCore

/// Watch streams whose next response waits for the store or a reader, or is made by a reader.
struct PostponedStreams {
  private var waiting: Set<StreamID> = []
  /// `waiting` in first-in, first-out order; may contain streams that stopped waiting.
  private var queue: [StreamID] = []
  /// Streams taken from `queue` when the store or a reader became free.
  private var resumed: [StreamID] = []
  /// The next response of the streams that have a reader, in fragments; empty until it has finished.
  private var responses: [StreamID: [WatchResponse]] = [:]

  /// Whether the next response of a stream waits for another thread, or was made by one.
  func contains(_ stream: StreamID) -> Bool { waiting.contains(stream) || hasReader(stream) }

  /// Whether the next response of a stream comes from a reader.
  func hasReader(_ stream: StreamID) -> Bool { !responses.isEmpty && responses[stream] != nil }

  /// Lets a stream wait; one that waits already keeps its place.
  mutating func wait(_ stream: StreamID) {
    if waiting.insert(stream).inserted { queue.append(stream) }
  }

  /// Notes that a stream needs neither the store nor a reader.
  mutating func stopWaiting(_ stream: StreamID) {
    if !waiting.isEmpty { waiting.remove(stream) }
  }

  /// Lets all waiting streams try again.
  mutating func resume() {
    resumed += exchange(&queue, with: [])
    waiting = []
  }

  /// Returns the streams to serve in order: those that have waited, then those that are `ready`.
  mutating func takeResumed(before ready: [StreamID]) -> [StreamID] {
    resumed.isEmpty ? ready : exchange(&resumed, with: []) + ready
  }

  /// Notes that a reader makes the next response of a stream.
  mutating func readerBegan(for stream: StreamID) { responses[stream] = [] }

  /// Keeps the response that a reader has made, unless its stream was closed meanwhile.
  mutating func readerEnded(for stream: StreamID, with fragments: [WatchResponse]) {
    responses[stream]? = fragments
  }

  /// Removes and returns the response of a reader; nil until it has finished.
  mutating func takeResponse(of stream: StreamID) -> [WatchResponse]? {
    responses[stream]?.isEmpty == false ? responses.removeValue(forKey: stream) : nil
  }

  /// Drops the response of a stream that is closed.
  mutating func close(_ stream: StreamID) { responses[stream] = nil }
}
