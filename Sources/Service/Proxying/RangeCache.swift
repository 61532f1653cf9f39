internal import ClientAPI
internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

/// The responses to the most recently used reads.
///
/// > Source: features.md GP-4.
/// >
/// > Deviation: etcd's proxy gives a response to any user, for ever. Here it belongs to one token and
/// > expires, so that permissions hold, and writes that bypass the proxy show in the end.
struct RangeCache {
  /// A read and its sender; it does not matter whether the read is serializable.
  struct Question: Hashable {
    fileprivate let key: [UInt8]
    fileprivate let rangeEnd: [UInt8]
    fileprivate let encoded: [UInt8]
    private let caller: CallOptions.Caller

    init(_ request: RangeRequest, _ caller: CallOptions.Caller) {
      var plain = request
      plain.serializable = false
      (key, rangeEnd, encoded) = (request.key, request.rangeEnd, plain.encoded(as: .google))
      self.caller = caller
    }

    /// Reads of single keys are filed under the key, and all ranges under nil.
    fileprivate var group: [UInt8]? { rangeEnd.isEmpty ? key : nil }
  }

  private struct Item {
    let response: RangeResponse
    let keys: KeyInterval
    let byteCount: Int
    let expiry: Int64
    var lastUse: Int
  }

  static let countMax = 2_048
  static let byteCountMax = 64 << 20
  static let lifeMilliseconds: Int64 = 10_000

  private(set) var count = 0
  private(set) var hitCount = 0
  private(set) var missCount = 0
  /// How often everything was removed; do not add a response that was asked for before that.
  private(set) var clearCount = 0
  private var groups: [[UInt8]?: [Question: Item]] = [:]
  private var byteCount = 0
  private var useCount = 0
  private var writtenRevision: Int64 = 0

  mutating func response(to question: Question, at now: Int64) -> RangeResponse? {
    guard let item = groups[question.group]?[question], now < item.expiry else {
      missCount += 1
      return nil
    }
    hitCount += 1
    useCount += 1
    groups[question.group]?[question]?.lastUse = useCount
    return item.response
  }

  /// Keeps a response, unless it may be older than a write that went through the proxy.
  mutating func add(_ response: RangeResponse, to question: Question, at now: Int64) {
    remove(question)
    let size = response.kvs.reduce(3 * question.encoded.count) {
      $0 + $1.key.count + $1.value.count + MemoryLayout<KeyValue>.stride
    }
    guard response.revision >= writtenRevision, size <= Self.byteCountMax / 8 else { return }
    if count == Self.countMax || byteCount + size > Self.byteCountMax { makeRoom() }
    useCount += 1
    groups[question.group, default: [:]][question] = Item(
      response: response,
      keys: KeyInterval(key: question.key, rangeEnd: question.rangeEnd),
      byteCount: size,
      expiry: now + Self.lifeMilliseconds,
      lastUse: useCount
    )
    count += 1
    byteCount += size
  }

  mutating func noteWrite(at revision: Int64) { writtenRevision = max(writtenRevision, revision) }

  /// Starts over if the cluster has gone back to an earlier revision.
  mutating func forgetWrites(after revision: Int64) {
    guard revision < writtenRevision else { return }
    writtenRevision = revision
    remove(.all)
  }

  /// Removes the responses that depend on some keys.
  ///
  /// - Complexity: O(cached ranges) for one key, else O(``count``)
  mutating func remove(_ keys: KeyInterval) {
    if keys == .all { clearCount += 1 }
    let names = if case .key(let key) = keys { [key, nil] } else { Array(groups.keys) }
    for name in names {
      for (question, item) in groups[name] ?? [:] where keys == .all || item.keys.overlaps(keys) {
        remove(question)
      }
    }
  }

  private mutating func remove(_ question: Question) {
    guard let item = groups[question.group]?.removeValue(forKey: question) else { return }
    if groups[question.group]?.isEmpty == true { groups[question.group] = nil }
    count -= 1
    byteCount -= item.byteCount
  }

  /// Frees an eighth of the cache at once, so that sorting costs little for each response.
  private mutating func makeRoom() {
    for (question, _) in groups.values.joined().sorted(by: { $0.value.lastUse < $1.value.lastUse })
    where count > Self.countMax / 8 * 7 || byteCount > Self.byteCountMax / 8 * 7 {
      remove(question)
    }
  }
}
