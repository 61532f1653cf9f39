import BoltFormat
import DamageRecipes
import DataDirCheck
import DataDirComparison
import FileImages
import SchemaFormat
import TestRunning
import Testing

/// Number of transactions in a database, and its compaction.
struct DatabaseState: Sendable, CustomTestStringConvertible {
  /// Number of transactions.
  var stepCount: Int
  /// Revision of its last compaction; nil without one.
  var compaction: Int64?
  /// Whether the compaction is scheduled but not finished.
  var isPending = false

  var testDescription: String {
    "\(stepCount) steps, compacted at \(compaction ?? 0)\(isPending ? ", pending" : "")"
  }

  /// States of a history of 60 transactions.
  static let all: [DatabaseState] = {
    var states: [DatabaseState] = []
    for count in [20, 41, 60] {
      states.append(DatabaseState(stepCount: count))
      for compaction: Int64 in [5, 19, 40, 61] where compaction <= Int64(count) + 1 {
        for isPending in [false, true] {
          states.append(
            DatabaseState(stepCount: count, compaction: compaction, isPending: isPending)
          )
        }
      }
    }
    return states
  }()

  /// The database file; the transaction `changedStep` has another value.
  func database(changedStep: Int? = nil) -> [UInt8] {
    var history = StoreHistory()
    for step in 0..<stepCount {
      let key = "key-\(step % 7)"
      if step % 10 == 8, step != changedStep {
        history.run([.delete(key), .put("other-\(step % 3)")])
      } else {
        history.put(key, step == changedStep ? "changed" : "value \(step)")
      }
    }
    if let compaction { isPending ? history.schedule(compaction) : history.compact(compaction) }
    return EtcdImage(history).bolt.encoded()
  }
}

@Suite(.deadline)
struct RowComparisonTests {
  /// This is independent of compactions and of the last revision.
  @Test(arguments: DatabaseState.all)
  func `databases of one history are equal`(state: DatabaseState) throws {
    for other in DatabaseState.all {
      let files = ["a.db": state.database(), "b.db": other.database()]
      let report = try compared(files, ["a.db", "b.db"])
      #expect(report.lines.isEmpty, "\(other.testDescription)")
      #expect(report.commonRevision == Int64(min(state.stepCount, other.stepCount)) + 1)
    }
  }

  /// A difference is found at its revision if that is above both compactions.
  @Test(arguments: DatabaseState.all)
  func `a changed transaction is found at its revision`(state: DatabaseState) throws {
    for other in DatabaseState.all {
      let end = min(state.stepCount, other.stepCount)
      let compacted = Int(max(state.compaction ?? 0, other.compaction ?? 0))
      for step in [0, 8, 17, 18, 39, 58] where step < end && step + 2 > compacted {
        let files = ["a.db": state.database(), "b.db": other.database(changedStep: step)]
        let report = try compared(files, ["a.db", "b.db"])
        #expect(
          report.firstDivergence?.revision == "\(step + 2).0",
          "step \(step), \(other.testDescription)"
        )
      }
    }
  }
}
