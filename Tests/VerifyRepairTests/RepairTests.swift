import Foundation
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline)
struct `what repair says and writes` {
  @Test(arguments: ["repair", "wal repair"])
  func `a log that was cut short is repaired only if its loss is accepted`(verb: String) throws {
    let desk = try Desk(large: "truncate -s 1390000 d/member/wal/*.wal")
    let asked = try desk.run("assay \(verb) d --output new")
    #expect(asked.status == 4)
    #expect(asked.output.contains("LOSES perhaps later writes"))
    #expect(try desk.names() == ["backup.db", "d"])

    let accepted = try desk.run("assay \(verb) d --output new --accept-loss -w json")
    #expect(accepted.status == 1)
    let json = try JSONSerialization.jsonObject(with: Data(accepted.output.utf8)) as? [String: Any]
    let losses = try #require(json?["losses"] as? [[String: Any]])
    #expect(losses.map { $0["firstIndex"] as? Int } == [7061])
    #expect(json?["written"] as? String == "new")
    #expect(try desk.run("assay verify new").status == 0)
  }

  @Test func `a backup that reaches into the log loses nothing`() throws {
    let desk = try Desk("cp -R d whole && " + zeroMetaPages)
    let repair = try desk.run("assay repair d backup.db --output new")
    #expect(repair.status == 1)
    #expect(repair.output.contains("copies the database of backup.db"))
    let backups = "assay backup whole whole.db && assay backup new new.db"
    #expect(try desk.run(backups + " && assay diff whole.db new.db").status == 0)
  }

  @Test(arguments: ["member", "member/wal", "member/snap"])
  func `a repair in place leaves a link and its files on their disk`(part: String) throws {
    let desk = try Desk(
      #"mkdir disk && mv d/\#(part) disk/part && ln -s "$PWD/disk/part" d/\#(part) && "#
        + zeroMetaPages
    )
    let repair = try desk.run("assay repair d --in-place")
    #expect(repair.status == 1, "\(repair.errors)")
    let link = try desk.run("test -L d/\(part) && readlink -f d/\(part)")
    #expect(link.output.contains("/disk/part"))
    #expect(try desk.run("assay verify d").status == 0)
  }

  @Test func `a source with the name of the staged output stays as it is`() throws {
    let desk = try Desk(zeroMetaPages + " && mv d new.assay-partial")
    let before = try TreeFingerprint(desk.scratch.path("new.assay-partial"))
    #expect(try desk.run("assay repair new.assay-partial --output new").status == 1)
    #expect(try TreeFingerprint(desk.scratch.path("new.assay-partial")) == before)
    #expect(try desk.names() == ["backup.db", "new", "new.assay-partial"])
  }

  @Test func `the next run removes what a killed one has staged`() throws {
    let left = "mkdir -p new.assay-partial/output/member && touch new.assay-partial/assay.lock"
    let desk = try Desk(zeroMetaPages + " && " + left)
    #expect(try desk.run("assay repair d --output new").status == 1)
    #expect(try desk.names() == ["backup.db", "d", "new"])
  }

  @Test(arguments: ["d/new", "./d/member/../new", "link/new"])
  func `no spelling of a path writes into the source`(target: String) throws {
    let desk = try Desk(zeroMetaPages + " && ln -s d link")
    let before = try TreeFingerprint(desk.scratch.path("d"))
    let repair = try desk.run("assay repair d --output \(target)")
    #expect(repair.status == 8)
    #expect(repair.errors.contains("lies inside d"))
    #expect(try TreeFingerprint(desk.scratch.path("d")) == before)
  }
}
