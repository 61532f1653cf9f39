import BoltFormat
import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import FileImages
import Findings
import SnapFormat
import TestRunning
import Testing

@Suite(.deadline)
struct FileFindingTests {
  private func report(_ files: InMemoryFileSystem, _ path: String = "") throws -> TargetReport {
    try Verifier(files, runner: SerialRunner()).verify(path)
  }

  private func files() -> InMemoryFileSystem { InMemoryFileSystem(MemberImage().files()) }

  /// Gives every file and directory of a member to a user.
  private func give(_ files: InMemoryFileSystem, to owner: UInt32) {
    let paths = files.files.keys.sorted()
    for path in ["", "member", "member/wal", "member/snap"] + paths {
      files.setOwner(of: path, owner, owner, permissions: path.contains(".") ? 0o600 : 0o700)
    }
    files.setOwner(of: "member/snap/db", owner, owner, permissions: 0o600)
  }

  @Test(arguments: FileRecipe.all)
  func `problems with files are found, and nothing else`(recipe: FileRecipe) throws {
    let files = files()
    let locks = try recipe.prepare(files)
    #expect(Set(try report(files).findings.map(\.problem.id)) == [recipe.id], "\(recipe.name)")
    for lock in locks { lock.unlock() }
  }

  @Test(arguments: [0, 998] as [UInt32])
  func `files of one owner are not reported`(owner: UInt32) throws {
    let files = files()
    give(files, to: owner)
    #expect(try report(files).findings.isEmpty)
  }

  @Test func `a file of root among those of the server's user is found`() throws {
    let files = files()
    give(files, to: 998)
    files.setOwner(of: "member/snap/db", 0, 0, permissions: 0o600)
    let finding = try #require(try report(files).findings.first)
    #expect(finding.problem.id == "D1" && finding.place.file == "member/snap/db")
    #expect(finding.observed == "owner 0, mode 600")
    #expect(finding.steps.map(\.command.text) == ["chown -R 998:998 ''"])
    // The permissions of the group are sufficient.
    files.setOwner(of: "member/snap/db", 0, 998, permissions: 0o660)
    #expect(try report(files).findings.isEmpty)
  }

  @Test func `missing permissions of the owner are found`() throws {
    let files = files()
    give(files, to: 998)
    files.setOwner(of: "member/wal", 998, 998, permissions: 0o500)
    let finding = try #require(try report(files).findings.first)
    #expect(finding.problem.id == "D1" && finding.place.file == "member/wal")
    #expect(finding.steps.map(\.command.text) == ["chmod -R u+rwX ''"])
  }

  @Test func `a lock on the database is reported, and none is taken`() throws {
    let files = files()
    let lock = try files.lock("member/snap/db")
    let found = try report(files).findings
    #expect(found.map(\.problem.id) == ["D2"] && found[0].severity == .notice)
    lock.unlock()
    #expect(try report(files).findings.isEmpty)
  }

  @Test func `a directory that changes while it is read is reported`() throws {
    let inner = files()
    let changing = ChangingFileSystem(inner) { (_) throws(FileError) in
      try inner.openForWriting("member/snap/db").write([0], at: 8191)
    }
    let found = try Verifier(changing, runner: SerialRunner()).verify("").findings
    #expect(found.map(\.problem.id) == ["D3"])
    #expect(found.first?.steps.first?.command.text.contains("etcdctl snapshot save") == true)
  }

  @Test func `permanent damage is found in a changing directory, too`() throws {
    let inner = files()
    try inner.openForWriting("member/snap/db").write([9], at: 8192)
    let changing = ChangingFileSystem(inner) { (openCount) throws(FileError) in
      let segment = "member/wal/\(MemberImage().segmentName)"
      try inner.openForWriting(segment).write([0], at: 8191 - openCount)
    }
    let found = try Verifier(changing, runner: SerialRunner()).verify("").findings
    #expect(found.contains { $0.severity == .error && $0.problem.id == "B7" })
  }

  @Test func `the database of another program instead of etcd's is an error`() throws {
    let files = files()
    let image = BoltImage(buckets: [.init("logs", [("a", [1])]), .init("conf", [("a", [1])])])
    files.set("member/snap/db", image.encoded())
    let found = try report(files).findings
    #expect(found.contains { $0.problem.id == "D5" && $0.observed.contains("conf, logs") })
  }

  @Test func `a compressed database is reported with the commands to unpack it`() throws {
    let files = files()
    files.set("member/snap/db", [0x28, 0xB5, 0x2F, 0xFD] + [UInt8](repeating: 9, count: 9000))
    let finding = try #require(try report(files).findings.first { $0.problem.id == "D7" })
    #expect(finding.observed == "zstd data")
    #expect(
      finding.steps.map(\.command.text) == [
        "zstd -dc < /member/snap/db > /member/snap/db.unpacked",
        "mv /member/snap/db /member/snap/db.found",
        "mv /member/snap/db.unpacked /member/snap/db",
        "chown --reference=/member/snap/db.found /member/snap/db",
      ]
    )
  }
}

extension FileRecipe: CustomTestStringConvertible {
  package var testDescription: String { "\(id): \(name)" }
}
