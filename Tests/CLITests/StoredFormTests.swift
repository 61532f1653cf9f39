import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Backups and members as they are stored, made by the real programs.
@Suite(.deadline)
struct StoredFormTests {
  private let scratch: Scratch

  init() throws {
    scratch = try Scratch()
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5-snapshot.db"), as: "backup.db")
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "etcd")
    #expect(try shell("mkdir plain stored space").status == 0)
  }

  private func shell(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && export TMPDIR=$PWD/space && \(line)")
  }

  /// Checks that verbs print the same for `stored/x` as for `plain/x`, and leave nothing behind.
  private func expectSame(_ verbs: [String]) throws {
    for verb in verbs {
      let plain = try shell("cd plain && \"$ASSAY\" \(verb) x")
      let stored = try shell("cd stored && \"$ASSAY\" \(verb) x")
      #expect(plain.status == 0 && !plain.output.isEmpty, "\(verb): \(plain.errors)")
      #expect(stored.status == 0 && stored.output == plain.output, "\(verb): \(stored.errors)")
      #expect(stored.errors.contains("x: read as "))
    }
    #expect(try shell("find stored space -mindepth 1").output == "stored/x\n")
  }

  @Test(arguments: [
    "gzip -c backup.db", "zip -q - backup.db", "zip -q - backup.db | cat", "zip -q0 - backup.db",
    "zip -q -fz x.zip backup.db && cat x.zip", "tar -c backup.db", "tar -cz backup.db",
    "echo 'Defaulted container \"etcd\"'; cat backup.db; echo 'Snapshot saved at /dev/stdout'",
  ])
  func `a stored backup gives the report of the plain file`(maker: String) throws {
    try requireProgram(maker.hasPrefix("zip") ? "zip" : "gzip")
    #expect(try shell("cp backup.db plain/x && (\(maker)) > stored/x").status == 0)
    try expectSame(["verify", "snap status", "export --prefix /registry/pods/ns1/"])
  }

  @Test(arguments: [
    "zip -q x.zip backup.db && cat x.zip", "zip -q - backup.db | cat",
    "zip -q0 -fz- - backup.db | cat",
  ])
  func `a zip without the end of its directory is read, and never left to unzip`(maker: String)
    throws
  {
    try requireProgram("zip")
    #expect(
      try shell("cp backup.db plain/x && (\(maker)) > whole && head -c -30 whole > stored/x").status
        == 0
    )
    try expectSame(["verify"])
    #expect(try !shell("\"$ASSAY\" verify stored/x").errors.contains("unzip"))
    let cut = try shell("head -c 3000 whole > cut && \"$ASSAY\" verify cut")
    #expect(
      cut.status == 8 && cut.errors.contains("ends inside backup.db")
        && !cut.errors.contains("unzip"),
      "\(cut)"
    )
  }

  @Test(arguments: [
    "tar -c etcd", "tar -cz -C etcd .", "tar -c -C etcd member", "zip -qr - etcd",
    "mkdir -p $LONG && mv etcd $LONG && tar -c --format=gnu $LONG/etcd",
    "mkdir -p $LONG && mv etcd $LONG && tar -c --format=pax $LONG/etcd",
    "mkdir -p $LONG && mv etcd $LONG && tar -c --format=ustar $LONG/etcd",
  ])
  func `a stored member gives the report of its directory`(maker: String) throws {
    try requireProgram(maker.hasPrefix("zip") ? "zip" : "gzip")
    let long = String(repeating: "long/", count: 25) + "name"
    #expect(try shell("LONG=\(long); cp -a etcd plain/x && (\(maker)) > stored/x").status == 0)
    try expectSame(["verify --no-replay", "wal list"])
  }

  @Test(
    arguments: ["zstd", "xz"],
    [
      "$P -c backup.db", "tar -c backup.db | $P -c",
      "head -c 5000 backup.db | $P -c; tail -c +5001 backup.db | $P -c",
    ]
  )
  func `a backup in zstd or xz gives the report of the plain file`(program: String, maker: String)
    throws
  {
    try requireProgram(program)
    #expect(
      try shell("P='\(program) -1'; cp backup.db plain/x && (\(maker)) > stored/x").status == 0
    )
    try expectSame(["verify"])
    let remark = try shell("mv stored/x x && \"$ASSAY\" snap status x").errors
    let command = try #require(remark.firstMatch(of: /plain files: (.*)/)).output.1
    #expect(try shell("\(command) && cmp backup.db \"$(find x.unpacked -type f)\"").status == 0)
  }

  @Test(
    arguments: ["zstd", "xz"],
    [
      ("head -c 3000 b > c", "truncated: it ends after "),
      ("cp b c && printf abcd | dd of=c bs=1 seek=9000 conv=notrunc status=none", "damaged: "),
      ("(cat b; echo more) > c", "damaged: other data follows it"),
    ]
  )
  func `zstd or xz data that is cut or changed is refused`(
    program: String,
    damage: (command: String, message: String)
  ) throws {
    try requireProgram(program)
    let run = try shell(
      "\(program) -1 -c backup.db > b && \(damage.command) && \"$ASSAY\" verify c"
    )
    #expect(
      run.status == 8 && run.errors.contains("c: \(program) data: \(damage.message)"),
      "\(run)"
    )
  }

  @Test(arguments: ["cat backup.db", "gzip -c backup.db"])
  func `a backup is read from standard input`(source: String) throws {
    try requireProgram("gzip")
    let plain = try shell("cp backup.db ./- && \"$ASSAY\" snap status -w json ./- && rm ./-")
    let piped = try shell("\(source) | \"$ASSAY\" snap status -w json -")
    #expect(piped.status == 0 && piped.output == plain.output.replacing("./-", with: "-"))
    #expect(try shell("\(source) | \"$ASSAY\" verify -").output.hasSuffix("clean\n"))
    #expect(try shell("\(source) | \"$ASSAY\" snap restore - --data-dir new").status == 0)
    #expect(try shell("\"$ASSAY\" verify new").status == 0)
  }

  @Test(arguments: [
    "gzip -c backup.db", "tar -cz backup.db", "tar -c backup.db", "zip -q - backup.db",
    "echo before; cat backup.db; echo after",
  ])
  func `the command in the remark makes the plain file`(maker: String) throws {
    for program in maker.hasPrefix("zip") ? ["zip", "unzip"] : ["gzip"] {
      try requireProgram(program)
    }
    let remark = try shell("(\(maker)) > 'my file' && \"$ASSAY\" snap status 'my file'").errors
    let command = try #require(remark.firstMatch(of: /plain files: (.*)/)).output.1
    #expect(try shell(String(command)).status == 0)
    #expect(try shell("cmp backup.db \"$(find 'my file.unpacked' -type f)\"").status == 0)
  }

  @Test func `a truncated backup is named, and other paths are still verified`() throws {
    try requireProgram("gzip")
    let run = try shell("gzip -c backup.db | head -c 3000 > b.gz; \"$ASSAY\" verify b.gz backup.db")
    #expect(run.status == 8 && run.output.hasSuffix("clean\n"))
    #expect(run.errors.contains("b.gz: gzip data: truncated: it ends after "))
  }

  @Test func `a member in an archive is repaired into a new directory, never in place`() throws {
    let damage = "dd if=/dev/zero of=etcd/member/snap/db bs=4096 count=2 conv=notrunc"
    #expect(try shell("\(damage) && tar -cf m.tar etcd && cp m.tar before").status == 0)
    let inPlace = try shell("\"$ASSAY\" repair m.tar --in-place")
    #expect(inPlace.status == 8 && inPlace.errors.contains("is only read"), "\(inPlace)")
    #expect(try shell("\"$ASSAY\" repair m.tar --output new").status == 1)
    #expect(try shell("\"$ASSAY\" verify new && cmp m.tar before").status == 0)
  }

  @Test func `a path into an archive can be spelled as tar lists it`() throws {
    let moves = "mkdir -p var/lib && mv etcd/member/wal var/lib/etcd-wal && mv etcd var/lib"
    #expect(try shell("\(moves) && tar -cf m.tar var").status == 0)
    let run = try shell("\"$ASSAY\" verify m.tar/var/lib/etcd --wal-dir m.tar/var/lib/etcd-wal")
    #expect(run.status == 0 && run.output.contains("checked WAL"), "\(run)")
  }

  @Test func `a path in Latin-1 opens, and control bytes are shown as escapes`() throws {
    let name = #"N=$(printf 'caf\351\033[2J\nx'); mkdir "$N" && mv etcd "$N/$N" && "#
    let run = try shell(name + #""$ASSAY" verify "$N" backup.db; s=$?; rm -r "$N"; exit $s"#)
    #expect(run.status == 0, "\(run)")
    #expect(run.output.contains(#"caf\xe9\x1b[2J\x0ax/caf\xe9\x1b[2J\x0ax:"#))
    #expect(!(run.output + run.errors).utf8.contains(0x1B))
  }

  @Test func `a path that begins with a dash is printed so that it can be pasted`() throws {
    let damage = "dd if=/dev/zero of=etcd/member/snap/db bs=4096 count=2 conv=notrunc"
    let report = try shell("\(damage) && mv etcd ./-d && \"$ASSAY\" verify -v -- -d").output
    let words = try #require(report.firstMatch(of: /\n +assay (repair [^|\n]*)/)).output.1
    #expect(try shell("\"$ASSAY\" \(words)").status == 1)
  }

  @Test(arguments: ["wal member/snap", "snap member/wal"])
  func `an archive with a segment of real length is as clean as its directory`(order: String) throws
  {
    let made = try shell(
      "truncate -s 64000000 \"$(ls etcd/member/wal/*.wal | tail -n 1)\""
        + " && tar -C etcd -czf x.tar.gz member/\(order)"
    )
    #expect(made.status == 0)
    #expect(try shell("\"$ASSAY\" verify x.tar.gz").status == 0)
  }

  @Test func `a report on a pipe prints no command that would read it again`() throws {
    let backup = Repository.path("Fixtures/etcd-3.5-snapshot.db")
    let run = try Tool.shell("head -c 400000 '\(backup)' | \"$ASSAY\" verify -")
    #expect(run.status == 4 && !run.output.contains("assay recover"), "\(run)")
    let empty = try Tool.shell(": | \"$ASSAY\" verify -")
    #expect(empty.status == 8 && empty.errors.contains("the pipe is empty"), "\(empty)")
  }

  @Test(arguments: [("verify -", "are untouched."), ("bolt exec etcd/member/snap/db", "use them.")])
  func `a trap ends with a line that owns the bug, and says what became of the files`(
    verb: String,
    end: String
  ) throws {
    // The program waits for its input. To it, a signal from `sigqueue` is like a trap.
    let run = try shell(
      "mkfifo in; SWIFT_BACKTRACE=enable=no \"$ASSAY\" \(verb) <in & exec 3>in; sleep 1;"
        + " env kill -q 0 -s ILL $!; wait $! 2>/dev/null"
    )
    #expect(run.status == 128 + 4)
    #expect(run.errors.contains("is a bug in assay") && run.errors.hasSuffix(end + "\n"))
  }
}
