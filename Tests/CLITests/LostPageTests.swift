import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Repairs of files that real servers have written, and whose log does not begin with entry 1.
@Suite(.deadline)
struct `what repair makes of lost pages` {
  /// Returns the keys of a directory, each with its `mod_revision`.
  private func keys(of arguments: String, _ desk: Desk) throws -> [String: Int] {
    let run = try desk.run("assay export \(arguments)")
    try #require(run.status == 0, "\(run.errors)")
    let pairs = try run.output.split(separator: "\n").map { line in
      let pair = try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
      return (try #require(pair?["text"] as? String), try #require(pair?["mod_revision"] as? Int))
    }
    return Dictionary(uniqueKeysWithValues: pairs)
  }

  /// Writes the consistent result of a directory as `state`, and returns its revision.
  private func writeConsistentState(of path: String, _ desk: Desk) throws -> Int {
    let run = try desk.run("assay repair \(path) --consistent --accept-loss --output state -w json")
    let plan = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
    return try #require((plan?["consistent"] as? [String: Any])?["revision"] as? Int, "\(run)")
  }

  /// Page 6 has revisions 6379 to 6405; the free pages are from before the restore.
  @Test func `a lost leaf changes only what it held, and no free page brings a key back`() throws {
    let restored = Repository.path("Fixtures/etcd-3.5-restored")
    let desk = try Desk(
      large:
        "cp -R '\(restored)' r && dd if=/dev/zero of=r/member/snap/db bs=4096 seek=6 count=1 conv=notrunc"
    )
    #expect(try !desk.run("assay verify -v r").output.contains("D6"))
    #expect(try writeConsistentState(of: "r", desk) == 6378)
    let before = try keys(of: "backup.db --revision 6378", desk)
    #expect(try keys(of: "state", desk) == before)

    #expect(try desk.run("assay repair r --accept-loss --output most").status == 1)
    let last = try keys(of: "backup.db", desk)
    let others = try keys(of: "most", desk).filter { last[$0] != $1 && before[$0] != $1 }
    #expect(others.isEmpty)

    let text = try desk.run("assay repair r -w json").output
    let plan = try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
    let stale = try #require(plan?["staleKeys"] as? [[String: Any]]).compactMap {
      $0["text"] as? String
    }
    let served = try keys(of: "most", desk)
    let wrong = served.filter { last[$0] != $1 }.keys
    #expect(!wrong.isEmpty && Set(stale).isSuperset(of: wrong))
    #expect(Set(stale) == Set(served.filter { $1 < 6405 }.keys))
    #expect(try desk.run("assay verify -v r").output.contains("--consistent"))
  }

  /// Page 102 is a leaf below the compaction, where any revision may be missing; 8 is the branch.
  @Test(arguments: [102, 8], [0, 1])
  func `a count that hides items is an error, and a repair has them all`(page: Int, count: Int)
    throws
  {
    let desk = try Desk(
      large: "cp -R '\(Repository.path("Fixtures/etcd-3.5-restored"))' r && printf '\\00\(count)'"
        + " | dd of=r/member/snap/db bs=1 seek=\(page * 4_096 + 10) conv=notrunc"
    )
    let report = try desk.run("assay verify r -w json")
    #expect(report.status == 4 && report.output.contains("bolt.count-too-low"))
    // Unreachable leaves are also a sign of lost writes, so the plan reports a possible loss.
    let repair = try desk.run("assay repair r --output whole \(page == 8 ? "--accept-loss" : "")")
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.run("assay export whole").output == desk.run("assay export backup.db").output)
  }

  /// The free pages have leaves in which a compaction has stopped, and the member has auth.
  @Test func `a whole tree without meta pages keeps its keys, and gets no deleted one back`() throws
  {
    let desk = try Desk(
      large:
        "cp d/member/snap/db sound.db && \(zeroMetaPages) && truncate -s 1390000 d/member/wal/*.wal"
    )
    let run = try desk.run("assay repair d --accept-loss --output most -w json")
    let plan = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
    let named = try #require(plan?["losses"] as? [[String: Any]])
      .flatMap { $0["keys"] as? [[String: Any]] ?? [] }.compactMap { $0["text"] as? String }
    let right = try keys(of: "sound.db", desk)
    #expect(try keys(of: "most", desk) == right)
    #expect(named.filter { right[$0] != nil } == [])
  }

  /// The last acknowledged entry is 151 in the fixture `row`, and 530 in the fixture `root`.
  ///
  /// In the fixture `version`, the key had version 19 at the revision that `--consistent` writes.
  @Test func `after a real power cut of a restored member, what free pages show is named`() throws {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/restored-cuts.tar.gz"))'")
    for (cut, first) in [("row", "entry 148"), ("root", "entries 522")] {
      let plan = try desk.run("assay repair \(cut)")
      #expect(plan.status == 4 && plan.output.contains("LOSES \(first) "), "\(plan.output)")
    }
    let plan = try desk.run("assay repair version --consistent -w json").output
    #expect(
      plan.contains("/registry/events/ns2/object-2\"") && plan.contains(#""grade":"unproven""#)
    )
  }

  /// The ledger's last write has revision 249, and the tree and the WAL end at revision 217.
  @Test func `a free page that a restored member has written is not taken for the backup's`() throws
  {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/restored-leaf.tar.gz"))'")
    #expect(try desk.run("assay verify leaf").status == 4)
    let plan = try desk.run("assay repair leaf")
    #expect(plan.status == 4 && plan.output.contains("LOSES "), "\(plan.output)")
  }

  @Test func `values that are written again do not hide the state before a real power cut`() throws
  {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/repeated-values.tar.gz"))'")
    let last = try writeConsistentState(of: "cut", desk)
    var told: [String: Int] = [:]
    for line in try desk.run("cat ledger.tsv").output.split(separator: "\n") {
      let fields = line.split(separator: "\t")
      let revision = try #require(Int(fields[0]))
      if revision <= last { told[String(fields[1])] = fields[2] == "put" ? revision : nil }
    }
    #expect(try keys(of: "state", desk) == told && last > 300)
  }

  /// A lease has deleted a key, and a compaction has removed the put that gave it this lease.
  @Test func `after a real power cut, each wrong key is named or lies in a lost range`() throws {
    let desk = try Desk("tar -xzf '\(Repository.path("Fixtures/power-cut.tar.gz"))'")
    let run = try desk.run("assay repair cut --accept-loss --output most -w json")
    let plan = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any]
    let losses = try #require(plan?["losses"] as? [[String: Any]])
    let named = losses.flatMap { $0["keys"] as? [[String: Any]] ?? [] }.map {
      $0["text"] as? String
    }
    let ranges = losses.flatMap { $0["revisions"] as? [[String: Int]] ?? [] }
    var told: [String: (revision: Int, exists: Bool)] = [:]
    for line in try desk.run("cat ledger.tsv").output.split(separator: "\n") {
      let fields = line.split(separator: "\t")
      let revision = try #require(Int(fields[0]))
      // No page and no entry shows the writes after this revision.
      if revision <= 812 { told[String(fields[1])] = (revision, fields[2] == "put") }
    }
    let served = try keys(of: "most", desk)
    let wrong = told.filter { served[$0] != ($1.exists ? $1.revision : nil) }
    let unnamed = wrong.filter { key, last in
      !named.contains(key)
        && !ranges.contains {
          $0["first"] ?? 0 <= last.revision && last.revision <= $0["last"] ?? .max
        }
    }
    #expect(unnamed.isEmpty && served.count > 200)
  }
}
