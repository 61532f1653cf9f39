import AssayKit
import DamageRecipes
import Findings
import Foundation
import SchemaFormat
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Sound files of real etcd that are from different times.
@Suite(.deadline)
struct MixedOriginTests {
  @Test(arguments: MixedOutage.all)
  func `one repair gives back every acknowledged key`(outage: MixedOutage) throws {
    let desk = try Desk(outage.setup)
    let words = outage.arguments.split(separator: " ").filter { $0.first != "-" }
    #expect(try desk.run("assay verify \(words.joined(separator: " "))").status == 4)
    let repair = try desk.run("assay repair \(outage.arguments) --output out")
    try #require(repair.status == 1, "\(repair)")
    #expect(try desk.keys(of: "out") == desk.run("cat \(outage.ledger)").output)
    let second = try desk.run("assay repair out \(words.dropFirst().joined(separator: " "))")
    #expect(second.status == 0, "\(second)")
  }

  @Test(arguments: ["etcd-3.4", "etcd-3.5", "etcd-3.5-three-members/m2"].sampled(oneIn: 2))
  func `a database is not called foreign, wherever its own WAL is truncated`(member: String) throws
  {
    let desk = try Desk("cp -R '\(Repository.path("Fixtures/" + member))' m")
    let verdicts = try desk.run(
      "W=$(ls m/member/wal/*.wal | tail -1); for size in $(seq 90000 -10000 10000); do "
        + "truncate -s $size $W; assay verify m | head -1; done"
    ).output.split(separator: "\n")
    #expect(
      verdicts.count == 9
        && verdicts.allSatisfy { $0.contains("the WAL is truncated") && !$0.contains("any key") },
      "\(verdicts)"
    )
  }

  @Test func `a history cannot be kept if the others rely on the WAL, or there is none`() throws {
    let desk = try Desk("cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members/m2"))' m")
    let ofSeveral = try desk.run("assay repair m --keep database --accept-loss --output new")
    #expect(
      ofSeveral.status == 4 && ofSeveral.output.contains("--keep database --alone"),
      "\(ofSeveral)"
    )
    #expect(try desk.run("assay repair m/member/snap/db --keep wal").status == 16)
    let cut = try desk.run("truncate -s 30000 m/member/wal/*.wal; assay repair m --keep wal")
    #expect(cut.status == 4 && cut.output.contains("the others rely on this member"), "\(cut)")
    let without = try desk.run("rm m/member/wal/*; assay repair m --keep wal")
    #expect(without.status == 4 && without.output.contains("there is no WAL"), "\(without)")
  }

  @Test(arguments: ["--keep wal", "--peer-urls m1=http://10.0.0.1:2380", "--deployment etcd.env"])
  func `the commands that a refusal advises keep the given sources and options`(options: String)
    throws
  {
    let member = Repository.path("Fixtures/etcd-3.5-three-members/m2")
    let desk = try Desk(
      "cp -R '\(member)' m && truncate -s 30000 m/member/wal/*.wal && cp m/member/snap/db b.db"
        + " && echo \"ETCD_DATA_DIR=$PWD/m\" >etcd.env"
    )
    let refusal = try desk.run("assay repair m b.db \(options)")
    let commands = refusal.output.matches(of: /assay repair [^;]*?(?=;|\. |\n)/).map(\.output)
    try #require(refusal.status == 4 && commands.count == 2, "\(refusal)")
    #expect(commands.allSatisfy { $0.contains(" b.db ") && $0.contains(options) }, "\(commands)")
  }

  @Test func `the members and the index of a foreign database say nothing about the cluster`()
    throws
  {
    let desk = try Desk(
      "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? . && "
        + "cp '\(Repository.path("Fixtures/etcd-3.5"))'/member/snap/db m1/member/snap"
    )
    let run = try desk.run("assay verify -v m1 m2 m3")
    #expect(run.status == 4 && run.output.contains("has 3 voters"), "\(run)")
    #expect(
      run.output.contains("Start m2 and m3, then replace m1")
    )
    #expect(try desk.run("assay repair m1 m2 m3 --keep wal --accept-loss --output new").status == 1)
    #expect(try desk.keys(of: "new") == desk.keys(of: "m2"))
  }

  @Test func `a plan names a lease by its id without leading zeros`() {
    let lease = DataLoss(.lost, .bucket(.lease), keys: [[0, 0, 0, 0, 0, 0, 1, 10]])
    #expect(lease.lines.last == "      10a")
  }

  @Test func `members that are older than a backup are not told to start`() throws {
    let desk = try Desk(MixedOutage.unpack("three"))
    let command = "assay repair m1 m2 m3 later.db --alone"
    for verb in ["verify -v", "repair"] {
      let run = try desk.run("assay \(verb) m1 m2 m3 later.db")
      #expect(run.status == 4 && run.output.contains(command), "\(run)")
    }
    #expect(try desk.run(command + " --accept-loss --output out").status == 1)
    #expect(try desk.keys(of: "out") == desk.run("cat later.tsv").output)
  }

  @Test func `one member of three may lag behind a backup, which its way out then names`() throws {
    let run = try Desk(MixedOutage.unpack("three")).run("assay verify m1 later.db")
    #expect(run.status == 0 && run.output.contains("assay repair m1 later.db --alone"), "\(run)")
  }

  @Test func `a newer backup without a common row is offered, and never passed over`() throws {
    let desk = try Desk(MixedOutage.unpack("rolled"))
    let run = try desk.run("assay verify -v old compacted.db")
    #expect(run.status == 4)
    let command = try #require(run.output.firstMatch(of: /`(assay restore[^`]*)`/)).1
    #expect(try desk.run(String(command)).status == 0)
    #expect(try desk.keys(of: "NEW") == desk.run("cat compacted.tsv").output)
    let text = try desk.run("rm -r old/member/wal; assay verify -v old compacted.db").output
    #expect(text.contains("assay repair old compacted.db --in-place"), "\(text)")
  }

  @Test func `a restored member is healthy beside the backups that it has abandoned`() throws {
    let desk = try Desk(MixedOutage.unpack("restored"))
    let run = try desk.run("assay verify aged aged.db backups")
    #expect(run.status == 0 && run.output.contains("have different histories"), "\(run)")
    #expect(try desk.run("assay repair aged backups").output.contains("have different histories"))
    #expect(try desk.run("assay repair aged aged.db").status == 0)
  }

  @Test func `a WAL is not dropped in silence for a database without any of its rows`() throws {
    let desk = try Desk(
      MixedOutage.unpack("restored") + " && cp backups/*-late.db young/member/snap/db"
    )
    let text = try desk.run("assay repair young").output
    #expect(text.contains("LOSES perhaps entries 8 to 52 of the WAL; 25 keys"), "\(text)")
  }

  @Test(arguments: [("copied-origin", "m"), ("copied-twin", "m early.db --keep wal")])
  func `after writes on a wrong database, each key that is not as acknowledged is named`(
    folder: String,
    paths: String
  ) throws {
    let desk = try Desk(MixedOutage.unpack(folder))
    let plan = try desk.run("assay repair \(paths) --accept-loss --output out -w json").output
    let lines = try [desk.keys(of: "out"), desk.run("cat end.tsv").output].map {
      Set($0.split(separator: "\n"))
    }
    let wrong = lines[0].symmetricDifference(lines[1]).map { $0.prefix { $0 != "\t" } }
    #expect(!lines[0].isDisjoint(with: lines[1]))
    #expect(wrong.filter { !plan.contains("\"\($0)\"") } == [])
  }

  @Test(arguments: ["export m", "snap backup m b.db", "snap restore m --data-dir r"])
  func `no command ends with 0 on the database of a twin`(command: String) throws {
    #expect(try Desk(MixedOutage.unpack("copied-twin")).run("assay " + command).status == 4)
  }

  @Test func `a WAL from before a restore is an error beside the restored database`() throws {
    let run = try Desk(MixedOutage.unpack("old-wal")).run("assay verify m --wal-dir w -w json")
    #expect(run.status == 4 && run.output.contains("replay.surplus-revisions"), "\(run)")
  }

  @Test func `a restore beside a purged WAL is recognized without a snapshot file`() throws {
    var image = MemberImage()
    image.purge(before: 9)
    image.snapFiles = []
    for key in [MetaKey.consistentIndex, .term] { image.set("meta", key.rawValue, bigEndian(1)) }
    let scratch = try Scratch()
    let run = try Verb.run("verify", scratch.write(image.files(), below: "m"), "-w", "json")
    #expect(run.status == 4 && run.output.contains("cross.restored-database"), "\(run)")
  }

  /// Only the operator knows that a restore began with a backup, and not with one of equal keys.
  @Test(arguments: [
    ("three-restored", "m1 m2 m3 early.db", " --keep wal"), ("newer-tool", "m later.db", ""),
  ])
  func `a restored member without a database loses nothing beside its backup`(
    folder: String,
    paths: String,
    option: String
  ) throws {
    let desk = try Desk(MixedOutage.unpack(folder))
    let text = try desk.run("assay verify -v \(paths)").output
    #expect(
      text.contains("assay repair m") && !text.contains(/(Plan|Option 1) .*: restore/),
      "\(text)"
    )
    #expect(try desk.run("assay repair \(paths)").output.contains(paths + option))
    #expect(try desk.run("assay repair \(paths)\(option) --output out").status == 1)
    #expect(try desk.keys(of: "out") == desk.run("cat end.tsv").output)
  }

  @Test func `a member that has gone on after a rollback is shown beside its backup`() throws {
    let run = try Desk(MixedOutage.unpack("forked")).run("assay verify m early.db later.db")
    #expect(run.status == 4 && run.output.contains("later.db: backup has writes"), "\(run)")
    #expect(run.output.contains("Decide which history to keep"), "\(run)")
  }

  @Test func `an old backup that equals two databases hides no difference between them`() throws {
    let flip = "LC_ALL=C sed -i s/val00250-/val00250+/ copy.db"
    let desk = try Desk(
      MixedOutage.unpack("rolled") + " && cp old/member/snap/db copy.db && \(flip)"
    )
    let run = try desk.run("assay verify old copy.db early.db")
    #expect(run.status == 4 && run.output.contains("they differ from revision 251"), "\(run)")
  }

  @Test func `members that a forced start has left behind must not start again`() throws {
    let text = try Desk(MixedOutage.unpack("three")).run("assay verify forced m2 m3").output
    #expect(text.contains("Never start etcd on m2 and m3 again"), "\(text)")
  }
}

extension Desk {
  /// Returns the keys of a member with their values, as the lines of a ledger.
  fileprivate func keys(of path: String) throws -> String {
    struct Line: Decodable {
      let text: String
      let value: Data
    }
    return try run("assay export \(path)").output.split(separator: "\n").map {
      let line = try JSONDecoder().decode(Line.self, from: Data($0.utf8))
      return "\(line.text)\t\(String(decoding: line.value, as: UTF8.self))\n"
    }.joined()
  }
}
