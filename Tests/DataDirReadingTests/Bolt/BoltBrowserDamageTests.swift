import BoltFormat
import ByteCoding
import DataDirReading
import Environment
import FileImages
import TestRunning
import Testing

@Suite(.deadline)
struct BoltBrowserDamageTests {
  /// Fields of the damage that a survey finds after a change.
  private func fields(_ change: (inout BoltImageEditor) -> Void) throws -> [String] {
    var editor = BoltImageEditor(variedImage())
    change(&editor)
    let survey = try browse(editor.bytes).survey(progress: SilentProgress())
    #expect(survey.damage.count == survey.damageCount)
    return survey.damage.map(\.field)
  }

  /// Root of bucket `many`, which is a branch page.
  private func branch(_ editor: BoltImageEditor) -> PageID {
    editor.root(of: [Array("many".utf8)]) ?? .absent
  }

  @Test func `a branch page that refers to itself is read once`() throws {
    let met = try fields { editor in
      let branch = branch(editor)
      editor.patch(branch, at: 24, integer: branch.rawValue)
    }
    #expect(met == ["pgid"])
  }

  @Test(arguments: [UInt64(60), 1 << 40, .max, 1 << 63])
  func `a child past the high-water mark is reported`(child: UInt64) throws {
    #expect(try fields { $0.patch(branch($0), at: 24, integer: child) } == ["pgid"])
  }

  @Test(arguments: [UInt32(50), 1 << 20, .max])
  func `overflow past the last page is cut off there`(overflow: UInt32) throws {
    let met = try fields { editor in
      let page = editor.location(of: "v", in: "wide")?.page ?? .absent
      editor.patch(page, at: 12, integer: overflow)
    }
    #expect(met.first == "overflow")
  }

  @Test(arguments: [UInt32(3), 50, .max])
  func `a freelist with too much overflow takes no other pages`(overflow: UInt32) throws {
    #expect(try fields { $0.patch(2, at: 12, integer: overflow) } == ["overflow"])
  }

  @Test func `a page with too much overflow takes no other pages`() throws {
    let met = try fields { editor in
      let page = editor.location(of: "k120", in: "many")?.page ?? .absent
      editor.patch(page, at: 12, integer: UInt32(2))
    }
    #expect(met == ["overflow"])
  }

  @Test func `leaves that each claim the rest of the file are not all read to its end`() throws {
    let pairs = (0..<120).map { (key: "k\(1000 + $0)", value: [UInt8](repeating: 1, count: 2500)) }
    var editor = BoltImageEditor(BoltImage(pageByteCount: 4096, buckets: [.init("many", pairs)]))
    let root = branch(editor)
    let leaves = try pages(of: try browse(editor.bytes)).filter { $0.header.flags == .leaf }
    #expect(leaves.count > 50)
    // From the last page to the first, so that none of them has been read when its turn comes.
    for (place, leaf) in leaves.reversed().enumerated() {
      editor.patch(root, at: 24 + 16 * place, integer: leaf.id.rawValue)
      editor.patch(leaf.id, at: 12, integer: UInt32.max)
      editor.patch(leaf.id, at: 28, integer: UInt32.max)
    }
    let browser = try browse(editor.bytes)
    let readPageCount = try pages(of: browser).reduce(0) { $0 + $1.pageCount }
    #expect(readPageCount > browser.filePageCount && readPageCount < 4 * browser.filePageCount)
  }

  /// All pages that a walk through bucket `many` reads.
  private func pages(of browser: BoltBrowser) throws -> [BoltPage] {
    var damage: [BoltDamage] = []
    let tree = try #require(try browser.findBucket([Array("many".utf8)], damage: &damage).tree)
    var seen = browser.freshPageSet()
    var pages: [BoltPage] = []
    try browser.walk(tree, bucket: "many", seen: &seen) { event in
      if case .page(let page, _) = event { pages.append(page) }
      return true
    }
    return pages
  }

  @Test func `a page with a wrong number is reported and read`() throws {
    let met = try fields { $0.patch(branch($0), at: 0, integer: UInt64(1)) }
    #expect(met == ["id"])
  }

  @Test func `a page of an unknown type is reported`() throws {
    let met = try fields { $0.patch(branch($0), at: 8, integer: UInt16(0x40)) }
    #expect(met == ["flags"])
  }

  @Test func `a freelist with a count above its ids is reported`() throws {
    #expect(try fields { $0.patch(2, at: 10, integer: UInt16(9999)) } == ["count"])
  }

  @Test func `an item that reaches past its page is reported, and the others are read`() throws {
    var editor = BoltImageEditor(variedImage())
    let element = try #require(editor.location(of: "k120", in: "many")).element
    editor.bytes[element + 15] = 0xff
    let survey = try browse(editor.bytes).survey(progress: SilentProgress())
    #expect(survey.damage.map(\.field) == ["vsize"])
    #expect(survey.buckets[2].keyCount == 39)
  }

  @Test func `deeply nested buckets are read up to a limit`() throws {
    let browser = try browse(BoltImage.bucketChain(depth: 20000))
    let survey = try browser.survey(progress: SilentProgress())
    #expect(survey.buckets.count == BoltBrowser.nestingMax + 1)
    #expect(survey.damage.map(\.field) == ["bucket"])
  }

  @Test func `no truncation of a small file causes a crash`() throws {
    let file = variedImage().encoded()
    for byteCount in stride(from: 0, to: file.count, by: 61) {
      try lookAtEverything(Array(file.prefix(byteCount)))
    }
  }

  @Test func `no flipped bit of a small file causes a crash`() throws {
    let file = variedImage().encoded()
    let used = file.indices.filter { file[$0] != 0 || $0 % 512 < 64 }
    let readCount = try used.enumerated().count { turn, place in
      var damaged = file
      damaged[place] ^= 1 << (turn % 8)
      return try lookAtEverything(damaged)
    }
    #expect(readCount > used.count / 2)
  }

  /// Does what all `bolt` commands do; only the browser's own errors may be thrown.
  ///
  /// - Returns: Whether none was.
  @discardableResult
  private func lookAtEverything(_ file: [UInt8]) throws -> Bool {
    do {
      let browser = try browse(file)
      for page in 0..<min(browser.filePageCount, 4) {
        _ = try browser.dump(PageID(UInt64(page)))
      }
      let survey = try browser.survey(progress: SilentProgress())
      try browser.forEachPage(in: survey) { _ in true }
      var damage: [BoltDamage] = []
      let bucket = try browser.findBucket([Array("many".utf8)], damage: &damage)
      _ = try browser.findItem(Array("k120".utf8), in: bucket, damage: &damage)
      return true
    } catch let error as BoltBrowserError {
      #expect(!error.message.isEmpty)
      return false
    }
  }
}
