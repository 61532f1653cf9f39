import DamageRecipes
import EtcdMessages
import ProtoWire
import SchemaFormat
import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(.deadline)
struct KubeHistoryTests {
  /// Runs the verb on a member whose log creates, changes and deletes a ConfigMap.
  private func history(isPurged: Bool, _ words: String...) throws -> Run {
    var image = MemberImage(aloneUnder: "3.5")
    let writes: [(color: String?, expected: Int64)] = [
      ("red", 0), ("blue", 2), ("late", 2), (nil, 3),
    ]
    for (color, expected) in writes {
      let value = color.map { #"{"data":{"color":"\#($0)"},"metadata":{"uid":"u"}}"# }
      let txn = TxnRequest(
        writing: value,
        to: "/registry/configmaps/shop/x",
        ifModifiedAt: expected
      )
      image.commit(.txn(txn), isApplied: isPurged)
    }
    if isPurged {
      image.commit(.compaction(CompactionRequest.with { $0.revision = 4 }), isApplied: true)
      let mark = RevisionKey(revision: Revision(main: 4)).encoded
      for key in ["scheduledCompactRev", "finishedCompactRev"] { image.set("meta", key, mark) }
      image.purge(before: 3)
    }
    let scratch = try Scratch()
    return try Verb.run(
      ["kube", "history", "cm/x", scratch.write(image.files(), below: "m")] + words
    )
  }

  @Test(arguments: [false, true])
  func `a deleted object has its history in the log, also in a purged one`(isPurged: Bool) throws {
    let source = isPurged ? "from a request" : "from the WAL"
    let expected = """
      # revision 2: created (\(source), entry 3)
      @@ -0,0 +1,4 @@
      +data:
      +  color: red
      +metadata:
      +  uid: u

      # revision 3: changed (\(source), entry 4)
      @@ -1,3 +1,3 @@
       data:
      -  color: red
      +  color: blue
       metadata:

      # revision \(isPurged ? "unknown" : "4"): deleted (\(source), entry 6)
      @@ -1,4 +0,0 @@
      -data:
      -  color: blue
      -metadata:
      -  uid: u

      """
    let run = try history(isPurged: isPurged, "-n", "shop", "-U", "1")
    #expect(run == Run(status: 0, output: expected, errors: ""))
  }

  @Test func `a deleted object is not found without its namespace`() throws {
    let run = try history(isPurged: false)
    #expect(run.status == 8 && run.errors.contains("--namespace"))
  }

  @Test(arguments: ["deploy/web", "ns/shop"])
  func `the newest version is the object that kube get prints`(object: String) {
    let words = [object, Repository.path("Fixtures/kubernetes/cluster.db"), "-o", "yaml"]
    let options = ["--limit", "1", "-n", "shop", "--show-status"]
    let newest = Verb.run(["kube", "history"] + options + words).output
    let lines = Verb.run(["kube", "get"] + words).output.split(separator: "\n")
    #expect(lines.count > 5)
    #expect(
      Array(newest.split(separator: "\n").dropFirst())
        == lines.filter { !$0.hasPrefix("  resourceVersion") }
    )
  }
}
