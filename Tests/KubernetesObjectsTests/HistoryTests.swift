import DamageRecipes
import EtcdMessages
import KubernetesObjects
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct LineDiffTests {
  /// Applies a unified diff as `patch` does, and checks its context and line numbers.
  private func apply(_ diff: [String], to old: [String]) -> [String] {
    var (new, place) = ([String](), 0)
    for line in diff {
      if line.hasPrefix("@") {
        let numbers = line.split { !$0.isNumber }.compactMap { Int($0) }
        let start = numbers[0] - min(numbers[1], 1)
        new += old[place..<start]
        place = start
        #expect(new.count == numbers[2] - min(numbers[3], 1))
        continue
      }
      if !line.hasPrefix("-") { new.append(String(line.dropFirst())) }
      if line.hasPrefix("+") { continue }
      #expect(old[place] == line.dropFirst())
      place += 1
    }
    return new + old[place...]
  }

  @Test func `a diff turns the old text into the new one with the fewest changes`() {
    var random = SeededGenerator(seed: 1)
    for _ in 0..<1000 {
      let old = (0..<random.below(14)).map { _ in "\(random.below(3))" }
      let new = (0..<random.below(14)).map { _ in "\(random.below(3))" }
      let diff = LineDiff(from: old, to: new).unified(contextCount: random.below(3))
      #expect(apply(diff, to: old) == new)
      #expect(
        diff.count { $0.hasPrefix("+") || $0.hasPrefix("-") } == new.difference(from: old).count
      )
    }
  }

  @Test func `texts with too many changes are replaced as a whole`() {
    let (old, new) = (["same", "old"], ["same"] + (0..<2100).map { "\($0)" })
    let diff = LineDiff(from: old, to: new).unified(contextCount: .max)
    #expect(diff[1] == "-same" && apply(diff, to: old) == new)
  }
}

@Suite(.deadline)
struct RequestedVersionsTests {
  private let key = "/registry/configmaps/shop/x"

  @Test(arguments: 0..<40 as Range<UInt64>)
  func `conflicts and repeated creations are not taken for versions`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var log: [TxnRequest] = []
    var written: [ObjectVersion] = []
    var uid = 0
    for step in 2..<40 {
      let current = written.last?.value == nil ? 0 : written.last?.revision ?? 0
      let read = [0] + written.filter { $0.value != nil }.compactMap(\.revision)
      let expected = random.chance(1, in: 3) ? read[random.below(read.count)] : current
      let text = #"{"metadata":{"uid":"\#(expected == 0 ? step : uid)"},"step":\#(step)}"#
      let value = expected > 0 && random.chance(1, in: 5) ? nil : text
      log.append(TxnRequest(writing: value, to: key, ifModifiedAt: expected))
      guard expected == current else { continue }
      if expected == 0 { uid = step }
      let bytes = value.map { Array($0.utf8) }
      written.append(
        ObjectVersion(bytes, isCreation: expected == 0, revision: Int64(step), source: .log)
      )
    }
    var requests = RequestedVersions(of: Array(key.utf8))
    for txn in log.reversed() { requests.take(.request(InternalRaftRequest(.txn(txn))), index: 1) }
    #expect(requests.versions(before: nil).map(\.value) == written.map(\.value))
    for (place, known) in written.enumerated() {
      let found = requests.versions(before: known)
      #expect(found.map(\.value) == written[..<place].map(\.value))
      #expect(
        found.map(\.revision) == written[..<place].map { $0.value == nil ? nil : $0.revision }
      )
    }
  }

  @Test func `an object that is older than the log has no versions in it`() {
    var requests = RequestedVersions(of: Array(key.utf8))
    for expected in [0, 3] as [Int64] {
      let txn = TxnRequest(writing: "{}", to: key, ifModifiedAt: expected)
      requests.take(.request(InternalRaftRequest(.txn(txn))), index: 1)
    }
    let known = ObjectVersion([1], isCreation: false, revision: 5, source: .database)
    #expect(requests.versions(before: known) == [])
  }
}
