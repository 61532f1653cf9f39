import BackendStore
import Environment
import EtcdMessages
import MVCCStore
package import PropertyTesting
import ProtoWire
import SchemaFormat

extension MVCCLaws {
  /// Returns the law that what a store says of its compactions is true of its rows at that moment.
  package static func compactions() -> Law {
    Law(
      "a compaction is finished exactly when its rows are gone, also among several and after a crash",
      cases: 400,
      reaching: ["several compactions wait", "a crash interrupts a compaction"]
    ) { choices in
      let settings = MemberSettings(choices)
      choices.note("\(settings)")
      var run = CompactionRun(choices: choices, member: try StoreMember(rules, settings))
      try choices.steps(1...40) { _ in try run.step() }
      try run.finish(through: .max)
    }
  }
}

/// A store with one change in each revision, beside the list of these changes.
private struct CompactionRun {
  let choices: Choices
  let member: StoreMember
  /// The change of each revision from 2 on.
  var changes: [(key: UInt8, isTombstone: Bool)] = []
  /// The revisions at which it was compacted, in order.
  var compactions: [Int64] = []

  private var store: KVStore { member.store }

  mutating func step() throws {
    switch choices.weighted([(8, 0), (4, 1), (5, 2), (1, 3), (1, 4)]) {
    case 0: try change()
    case 1: try compact()
    case 2:
      choices.note("a batch")
      let goesOn = try store.compactBatch(member.settings.pace)
      try choices.equal(goesOn, !compactions.allSatisfy(store.hasCompacted), "whether work is left")
    case 3: try finish(through: choices.integer(in: 1...store.currentRevision))
    default: try crash()
    }
    try checkRows()
  }

  private mutating func change() throws {
    let key = choices.element(of: [97, 98, 99] as [UInt8])
    let isTombstone =
      changes.last { $0.key == key }?.isTombstone == false && choices.chance(1, in: 3)
    choices.note("\(changes.count + 2): \(isTombstone ? "delete" : "put") \(Unicode.Scalar(key))")
    changes.append((key, isTombstone))
    if isTombstone {
      _ = try store.deleteRange(.with { $0.key = [key] })
    } else {
      _ = try store.put(.with { $0.key = [key] })
    }
  }

  private mutating func compact() throws {
    guard case let first = (compactions.last ?? 0) + 1, first <= store.currentRevision else {
      return
    }
    let revision = choices.integer(in: first...store.currentRevision)
    choices.note("compact \(revision)")
    choices.sometimes("several compactions wait", if: store.isCompacting)
    try store.compact(at: revision)
    compactions.append(revision)
    if choices.chance(1, in: 6) { try crash() }
  }

  func finish(through revision: Int64) throws {
    choices.note("finish the compactions up to \(min(revision, store.currentRevision))")
    let later = compactions.filter { $0 > revision && !store.hasCompacted(at: $0) }
    try store.finishCompactions(through: revision)
    try choices.equal(
      compactions.filter { !store.hasCompacted(at: $0) },
      later,
      "unfinished compactions"
    )
    try checkRows()
  }

  private mutating func crash() throws {
    choices.note("crash")
    try member.crash { $0.answerCount - 1 }
    choices.sometimes("a crash interrupts a compaction", if: store.isCompacting)
    try choices.equal(store.compactRevision, compactions.last ?? -1, "the compact revision")
    changes.removeLast(changes.count + 1 - Int(store.currentRevision))
    // A start resumes only the last compaction, which does the work of all.
    compactions = Array(compactions.suffix(1))
  }

  /// Returns the revisions whose rows a compaction leaves.
  private func survivors(of compaction: Int64) -> Set<Int64> {
    var last: [UInt8: Int64] = [:]
    for (revision, change) in zip(Int64(2)..., changes) where revision <= compaction {
      last[change.key] = change.isTombstone && revision < compaction ? nil : revision
    }
    return Set(last.values).union(
      stride(from: max(compaction + 1, 2), through: Int64(changes.count + 1), by: 1)
    )
  }

  private func checkRows() throws {
    let rows = Set(
      try store.backend.rows(in: .key).map {
        $0.key.prefix(8).reduce(Int64(0)) { $0 << 8 | Int64($1) }
      }
    )
    let lost = survivors(of: compactions.last ?? 0).subtracting(rows)
    try choices.hold(
      lost.isEmpty,
      "the rows of revisions \(lost.sorted()) are gone, but reads need them"
    )
    guard let finished = compactions.last(where: store.hasCompacted) else { return }
    let left = rows.subtracting(survivors(of: finished))
    try choices.hold(
      left.isEmpty,
      "compaction \(finished) is finished, but has left revisions \(left.sorted())"
    )
  }
}
