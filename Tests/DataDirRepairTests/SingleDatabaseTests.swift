import BoltFormat
import DataDirRepair
import Environment
import FileImages
import SchemaFormat
import TestRunning
import Testing

/// Repairs of a database without a data directory.
@Suite(.deadline)
struct SingleDatabaseTests {
  private func repair(_ files: InMemoryFileSystem, _ path: String) throws -> RepairPlan {
    let before = files.files
    let plan = try RepairPlanner(files, runner: SerialRunner()).plan(path)
    try #require(!plan.steps.isEmpty, "\(plan.verdict)")
    #expect(plan.losesData)
    try Repair(plan, on: files, runner: SerialRunner()).write(to: "/new.db")
    #expect(before.allSatisfy { files.files[$0.key] == $0.value }, "the source changed")
    #expect(files.files.count == before.count + 1)
    return plan
  }

  @Test
  func `a damaged root leads to the state before the last commit`() throws {
    let world = try SalvageWorld(seed: 2)
    var image = BoltImageEditor(world.bytes, pageByteCount: world.pageByteCount)
    let root = try #require(image.activeMeta.flatMap { image.meta($0)?.root })
    image.patch(root, at: 0, [UInt8](repeating: 0, count: world.pageByteCount))
    let files = InMemoryFileSystem(["/backup.db": image.bytes])
    #expect(try repair(files, "/backup.db").steps.map(\.name) == ["older-state"])
    let plan = try RepairPlanner(files, runner: SerialRunner()).plan("/new.db")
    guard case .sound = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return
    }
  }

  @Test
  func `a damaged leaf is left out, and a second repair finds nothing to do`() throws {
    let world = try SalvageWorld(seed: 2)
    var image = BoltImageEditor(world.bytes, pageByteCount: world.pageByteCount)
    let leaves = try world.leaves()
    let leaf = leaves[leaves.count / 2]
    let zeros = [UInt8](repeating: 0, count: world.pageByteCount)
    // Without the free pages, nothing has the rows of the leaf.
    let used = Set(leaves.flatMap(\.pages))
    for page in 2..<world.pageCount where page == leaf.pages.lowerBound || isFreeLeaf(page, used) {
      image.patch(PageID(UInt64(page)), at: 0, zeros)
    }
    func isFreeLeaf(_ page: Int, _ used: Set<Int>) -> Bool {
      guard !used.contains(page), image.header(PageID(UInt64(page)))?.flags == .leaf else {
        return false
      }
      return image.page(PageID(UInt64(page))).contains(UInt8(ascii: "/"))
        && !image.page(PageID(UInt64(page))).contains(UInt8(ascii: "{"))
    }
    let files = InMemoryFileSystem(["/backup.db": image.bytes])
    let plan = try repair(files, "/backup.db")
    #expect(plan.steps.map(\.name) == ["join-rows", "compact"])
    #expect(plan.losses.lostRevisions.first?.lowerBound == leaf.revisions[0].main, "\(plan.losses)")
    let second = try RepairPlanner(files, runner: SerialRunner()).plan("/new.db").verdict
    guard case .sound = second else {
      Issue.record("the second repair has something to do: \(second)")
      return
    }
  }
}
