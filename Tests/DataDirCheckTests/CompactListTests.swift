import ByteCoding
import DataDirCheck
import EtcdMessages
import PropertyTesting
import SchemaFormat
import TestRunning
import Testing

/// The lists and tables for millions of rows, beside plain arrays and dictionaries.
@Suite(.deadline)
struct CompactListTests {
  /// Draws a row from so few that many are equal, or differ in one field.
  private static func row(at main: Int64, _ choices: Choices) -> HashedRow {
    func number() -> Int { choices.chance(1, in: 6) ? 2 : 1 }
    var row = HashedRow(
      RowSum(
        RevisionKey(revision: Revision(main: main)),
        crc: UInt32(number()),
        byteCount: number()
      ),
      WrittenContent(keyHash: UInt64(number()), valueHash: UInt64(number())),
      lease: Int64(number()),
      VersionNumbers(createRevision: Int64(number()), version: Int64(number()))
    )
    (row.isReached, row.isTouched, row.isRefuted) = (number() == 1, number() == 2, number() == 2)
    return row
  }

  private static func rows(_ choices: Choices) -> [HashedRow] {
    (1...12).filter { _ in choices.chance(3, in: 4) }.map { row(at: $0, choices) }
  }

  /// Returns all that the rows say, but for their pages.
  private static func fields(_ rows: some Sequence<HashedRow>) -> [String] {
    rows.map { "\($0.sum) \($0.content) \($0.lease) \($0.numbers) \($0.isReached) \($0.isIntact)" }
  }

  @Test func `a list that shares memory has the rows that it was given`() throws {
    try Law("a list has the rows of an array", cases: 300) { choices in
      let (shared, other) = (Self.rows(choices), Self.rows(choices))
      var plain = choices.chance(1, in: 2) ? [] : shared
      var list = plain.isEmpty ? RowList(sharing: [shared]) : RowList(shared)
      choices.steps(0...12) { _ in
        let main = choices.element(of: Array(1...12 as ClosedRange<Int64>))
        switch choices.element(of: ["append", "append", "append", "keep", "join", "order"]) {
        case "append":
          let equal = choices.chance(2, in: 3) ? shared.first { $0.sum.main == main } : nil
          let row = equal ?? Self.row(at: main, choices)
          list.append(row)
          plain.append(row)
        case "keep":
          list = list.keeping { $0.sum.main != main }
          plain.removeAll { $0.sum.main == main }
        case "join": (list, plain) = (RowList(joining: [list, RowList(other)]), plain + other)
        default:
          list = list.inOrder { $0.revision < $1.revision }
          plain.sort { $0.revision < $1.revision }
        }
      }
      try choices.hold(Self.fields(list) == Self.fields(plain), "\(Self.fields(list))")
    }.check()
  }

  @Test func `a row does not stand for one that differs in any field`() throws {
    try Law("an appended row keeps its fields", cases: 300) { choices in
      let (shared, rows) = (Self.rows(choices), Self.rows(choices))
      var list = RowList(sharing: [shared])
      for row in rows { list.append(row) }
      try choices.hold(Self.fields(list) == Self.fields(rows), "\(Self.fields(list))")
    }.check()
  }

  @Test func `a table of keys and a numbering answer as dictionaries do`() throws {
    try Law("tables agree with dictionaries", cases: 200) { choices in
      let all: [UInt64] = Array(0..<40) + [1 << 32, 1 << 63, .max]
      let keys = (0..<120).map { _ in choices.element(of: all) }
      var (table, plain) = (ContentTable(for: keys.indices, key: { keys[$0] }), [UInt64: Int]())
      var (numbering, numbers) = (Numbering(), [UInt64: Int]())
      for (position, key) in keys.enumerated() {
        numbers[key] = numbers[key] ?? numbers.count
        try choices.hold(numbering.insert(key) == numbers[key], "the number of \(key)")
        if choices.chance(1, in: 4) {
          table.remove(key: key)
          plain[key] = nil
        } else {
          let old = plain.updateValue(position, forKey: key)
          try choices.hold(table.insert(position) == old, "the position before \(position)")
        }
      }
      for key in all {
        try choices.hold(table[key] == plain[key] && numbering[key] == numbers[key], "key \(key)")
      }
    }.check()
  }

  @Test func `the newest row of each key is the last one that counts`() throws {
    try Law("newest rows agree with a dictionary", cases: 200) { choices in
      let rows = Self.rows(choices)
      let plain = Dictionary(rows.filter(\.isReached).map { ($0.content.key, $0) }) { $1 }
      let newest = NewestRows(RowList(rows), where: \.isReached)
      let wanted = Self.fields(plain.values.sorted { $0.revision < $1.revision })
      try choices.hold(Self.fields(newest.all) == wanted, "\(Self.fields(newest.all))")
      for key in 0...2 as ClosedRange<UInt64> {
        try choices.hold(newest[key]?.revision == plain[key]?.revision, "key \(key)")
      }
    }.check()
  }

  @Test func `a row takes 80 bytes, and remembers each of its trees`() {
    #expect(MemoryLayout<HashedRow>.stride == 80)
    var row = HashedRow(RevisionKey(revision: Revision(main: 2)), .init(), in: RawSpan())
    for (isReached, isOld) in [(true, true), (false, true), (false, false), (true, false)] {
      (row.isReached, row.isOfOldTree) = (isReached, isOld)
      #expect((row.isReached, row.isOfOldTree) == (isReached, isOld))
    }
  }
}
