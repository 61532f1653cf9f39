import BoltFormat
import DataDirRepair
import Environment
import FileImages
import SchemaFormat
import Testing

/// Repairs of a database without a data directory.
@Suite
struct SingleDatabaseTests {
  private func repair(_ files: InMemoryFileSystem, _ path: String) throws -> [RepairStep] {
    let before = files.files
    let plan = try RepairPlanner(files, runner: SerialRunner()).plan(path)
    guard case .repair(let steps, _) = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return []
    }
    #expect(plan.losesData)
    try Repair(plan, on: files, runner: SerialRunner()).write(to: "/new.db")
    #expect(before.allSatisfy { files.files[$0.key] == $0.value }, "the source changed")
    #expect(files.files.count == before.count + 1)
    return steps
  }

  @Test
  func `a damaged root leads to the state before the last commit`() throws {
    let world = try SalvageWorld(seed: 2)
    var image = BoltImageEditor(world.bytes, pageByteCount: world.pageByteCount)
    let root = try #require(image.activeMeta.flatMap { image.meta($0)?.root })
    image.patch(root, at: 0, [UInt8](repeating: 0, count: world.pageByteCount))
    let files = InMemoryFileSystem(["/backup.db": image.bytes])
    let steps = try repair(files, "/backup.db")
    #expect(steps.map(\.action.localizedPrefix) == ["takes the database back"])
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
    let steps = try repair(files, "/backup.db")
    #expect(steps.count == 1 && steps[0].action.contains("from what can be read"))
    #expect(steps[0].loss?.contains("revisions \(leaf.revisions[0].main)") == true, "\(steps)")
    guard
      case .refused(let refusal) = try RepairPlanner(files, runner: SerialRunner())
        .plan("/new.db").verdict
    else {
      Issue.record("the second repair is not refused")
      return
    }
    #expect(refusal.reason.contains("lacks rows"))
  }
}

extension String {
  fileprivate var localizedPrefix: String { split(separator: " ").prefix(4).joined(separator: " ") }
}
