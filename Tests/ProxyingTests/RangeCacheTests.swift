import ClientEngine
import EtcdMessages
import ProtoWire
import TestRunning
import Testing

@testable import Proxying

@Suite(.deadline)
struct RangeCacheTests {
  private let response = RangeResponse.with { $0.header = ResponseHeader(revision: 5) }

  private func question(_ key: [UInt8], to end: [UInt8] = [], token: String? = nil)
    -> RangeCache.Question
  {
    RangeCache.Question(.with { ($0.key, $0.rangeEnd) = (key, end) }, .token(token))
  }

  @Test func `a write removes exactly the responses whose keys it touches`() {
    let keys: [[UInt8]] = [[1], [2], [3], [4]]
    var ranges: [([UInt8], [UInt8])] = []
    for key in keys { ranges += [(key, []), (key, [0])] + keys[Int(key[0])...].map { (key, $0) } }
    for written in ranges.map(KeyInterval.init) {
      var cache = RangeCache()
      for (key, end) in ranges { cache.add(response, to: question(key, to: end), at: 0) }
      cache.remove(written)
      for (key, end) in ranges {
        let read = KeyInterval(key: key, rangeEnd: end)
        let found = cache.response(to: question(key, to: end), at: 0)
        #expect((found == nil) == keys.contains { written.contains($0) && read.contains($0) })
      }
    }
  }

  @Test func `a response belongs to its token, expires, and is never older than a write`() {
    var cache = RangeCache()
    cache.add(response, to: question([1], token: "a"), at: 0)
    cache.noteWrite(at: 6)
    cache.add(response, to: question([2], token: "a"), at: 0)
    let asked: [(UInt8, String?, Int64)] = [
      (1, "a", 1), (1, "b", 1), (1, nil, 1), (2, "a", 1), (1, "a", RangeCache.lifeMilliseconds),
    ]
    let found = asked.map { cache.response(to: question([$0], token: $1), at: $2) }
    #expect(found == [response, nil, nil, nil, nil])
  }

  @Test func `a full cache drops the responses that were used least recently`() {
    var cache = RangeCache()
    let questions = (0...RangeCache.countMax).map { question(Array("\($0)".utf8)) }
    for question in questions {
      cache.add(response, to: question, at: 0)
      _ = cache.response(to: questions[0], at: 0)
    }
    let found = [0, 1, RangeCache.countMax].map { cache.response(to: questions[$0], at: 0) }
    #expect(found == [response, nil, response] && cache.count <= RangeCache.countMax)
  }
}
