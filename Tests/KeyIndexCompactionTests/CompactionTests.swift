internal import CoreLaws
internal import KeyIndexing
internal import PropertyTesting
import TestRunning
internal import Testing

/// The index is held to `KeyModel`, which keeps every change of a key in a list and never compacts.
///
/// The model and the checks are in `Tests/CoreLaws/KeyIndex`. `Tools/mutants index` shows that each law
/// catches the bug that is named above it.
@Suite(.deadline)
struct `keyIndex compaction` {
  /// `KeyRun.compact(at:)` holds the index to `KeyModel.survivors`; it catches `etcd22376`.
  @Test func `a compaction changes no read from its revision on, and leaves what reads can find`()
    throws
  { try KeyIndexLaws.compaction().sample() }

  /// `KeyRun.checkSteps`; it catches `versionCountsFromLastCompaction`.
  @Test func `compacting in steps leaves what compacting once does`() throws {
    try KeyIndexLaws.steps().sample()
  }

  /// `KeyRun.checkRebuilt`; it catches `etcd19179`.
  @Test func `an index rebuilt from the surviving rows answers as the live one`() throws {
    try KeyIndexLaws.rebuilding().sample()
  }

  /// `KeyIndexLaws.hashKV`; it catches `etcd18274`.
  @Test func `HashKV is equal for any two compaction histories and releases`() throws {
    try KeyIndexLaws.hashKV().sample()
  }

  /// `KeyIndexLaws.crashes`; it catches `etcd17780`.
  @Test func `a crash in a compaction takes no revision back`() throws {
    try KeyIndexLaws.crashes().sample()
  }

  /// `KeyIndexLaws.watching`; it catches `etcd18089`.
  @Test func `a watcher from the compact revision on misses nothing`() throws {
    try KeyIndexLaws.watching().sample()
  }

  /// `KeyIndexLaws.checker`; it catches `hashCountsDroppedRowAtCompactRevision`.
  @Test func `the checker finds nothing wrong with what compactions leave, and hashes it alike`()
    throws
  { try KeyIndexLaws.checker().sample() }

  /// `KeyIndexLaws.marks`; it catches `finishMarksLaterCompaction`.
  @Test func `marks of compaction only rise, and say what is to be gone on with`() throws {
    try KeyIndexLaws.marks().sample()
  }
}

@Suite(.deadline)
struct `treeIndex` {
  @Test func `an index of a few keys answers as a model that keeps everything`() throws {
    try KeyIndexLaws.store().sample()
  }

  @Test func `an index of many keys holds them in order, whatever is put in and taken out`() throws
  {
    try KeyIndexLaws.tree().sample()
  }
}

@Suite(.deadline)
struct SmallHistoryTests {
  private static let rules: [KeyIndexRules] = [
    KeyIndexRules(.v3_5_0), KeyIndexRules(.v3_5_16), .latest,
  ]

  /// Tries up to two changes in each of three main revisions, and every pair of compactions.
  @Test(arguments: rules)
  func `every small history survives every two compactions and a restart`(
    rules: KeyIndexRules
  ) throws {
    let histories = SmallHistories.all(mainCount: 3, subCount: 2)
    for history in histories {
      let run = try KeyRun(rules, history)
      try run.checkReads()
      try run.checkGenerations()
      for first in Int64(1)...5 {
        try run.checkKeep(at: first)
        var compacted = run
        try compacted.compact(at: first)
        try compacted.checkRebuilt()
        for second in first...5 {
          try run.checkSteps([first, second])
          var again = compacted
          try again.compact(at: second)
          try again.checkRebuilt()
        }
      }
    }
  }

  /// Tries up to three changes in each of four main revisions, and every compaction.
  @Test func `every history of up to twelve changes survives every compaction`() throws {
    let histories = SmallHistories.all(mainCount: 4, subCount: 3)
    #expect(histories.count == 5_825)
    for history in histories {
      let run = try KeyRun(.latest, history)
      for main in Int64(2)...5 {
        var compacted = run
        try compacted.compact(at: main)
      }
    }
  }
}
