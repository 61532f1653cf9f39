import ByteCoding
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Databases with the pages of Arm64 kernels, which real etcd has filled.
@Suite(.deadline)
struct LargePageTests {
  /// A fixture, with the HashKV that its server has answered and the numbers of some of its pages.
  struct Member: CustomTestStringConvertible {
    let pageKiB: Int
    let hashKV: UInt32
    /// The root; the branch of bucket `key` is the page before it.
    let root: Int
    /// The free pages, which may hold older roots.
    let free: [Int]
    /// A block of 4 KiB inside the value of `/large/2`, in the first page of its leaf.
    let valueBlock: Int

    var testDescription: String { "etcd-3.5-pages-\(pageKiB)k" }

    /// Unpacks it as `sound`, and as `m` with zeros in some pages.
    func desk(zeroing pages: [Int], then damage: String = "true") throws -> Desk {
      let archive = Repository.path("Fixtures/\(testDescription).tar.gz")
      let zeros = pages.map {
        "dd if=/dev/zero of=m/member/snap/db bs=\(pageKiB)k seek=\($0) count=1 conv=notrunc"
      }
      let unpack = ["tar -xzf '\(archive)'", "mv \(testDescription) m", "cp -R m sound"]
      return try Desk((unpack + zeros + [damage]).joined(separator: " && "))
    }
  }

  static let members = [
    Member(pageKiB: 16, hashKV: 2_611_767_272, root: 49, free: [2, 3, 7], valueBlock: 22),
    Member(pageKiB: 64, hashKV: 3_762_532_092, root: 14, free: [2, 3], valueBlock: 70),
  ]

  @Test(arguments: members)
  func `a sound member is clean, and has the hash that its server had`(member: Member) throws {
    let run = try member.desk(zeroing: []).run("assay verify -v m")
    #expect(run.status == 0 && run.output.hasSuffix("clean\n"), "\(run)")
    #expect(run.output.contains("pages of \(member.pageKiB << 10) bytes"), "\(run)")
    #expect(run.output.contains("hash \(member.hashKV)"), "\(run)")
  }

  @Test(arguments: members)
  func `lost meta pages, a lost leaf and a lost root are repaired without loss`(member: Member)
    throws
  {
    for pages in [[0, 1], [6], [member.root]] {
      let desk = try member.desk(zeroing: pages)
      #expect(try desk.run("assay verify m").status == 4, "\(pages)")
      #expect(try desk.run("assay repair m --output new").status == 1, "\(pages)")
      let hashed = try desk.run("assay backup new new.db && assay mvcc hash new.db")
      #expect(hashed.status == 0 && hashed.output.contains("\(member.hashKV)"), "\(hashed)")
    }
  }

  @Test(arguments: members)
  func `without meta pages, the page size is taken from the leaves`(member: Member) throws {
    let run = try member.desk(zeroing: [0, 1]).run("assay bolt info m")
    #expect(run.output.contains("page size        \(member.pageKiB << 10) "), "\(run)")
  }

  @Test(arguments: members)
  func `without a log, all rows are found behind a lost branch`(member: Member) throws {
    let desk = try member.desk(zeroing: [member.root - 1], then: "mv m/member/snap/db .")
    #expect(try desk.run("assay repair db --output new.db --accept-loss").status == 1)
    #expect(try desk.run("assay diff sound new.db").status == 0)
  }

  @Test(arguments: members)
  func `rows that the log lacks are a loss, also without meta pages and roots`(member: Member)
    throws
  {
    let desk = try member.desk(
      zeroing: [0, 1, member.root] + member.free,
      then: "truncate -s 200000 m/member/wal/*.wal"
    )
    let run = try desk.run("assay repair m --output new")
    #expect(run.status == 4 && run.output.contains("LOSES the changes of revisions 153"), "\(run)")
  }

  @Test(arguments: members)
  func `a value with a stale block inside its page is in doubt`(member: Member) throws {
    let stale = "yes | head -c 4096 | dd of=db bs=4k seek=\(member.valueBlock) conv=notrunc"
    let desk = try member.desk(zeroing: [0, 1], then: "mv m/member/snap/db . && \(stale)")
    let plan = Array(try desk.run("assay repair db -w json").output.utf8)
    let losses = try JSONValue(parsing: plan.rawSpan)["losses"]?.arrayValue ?? []
    let doubted = losses.filter { $0["kind"]?.stringValue == "doubtful" }
      .flatMap { $0["keys"]?.arrayValue ?? [] }
    #expect(doubted.contains { $0["text"]?.stringValue == "/large/2" })
  }
}
