internal import BoltFormat
internal import ByteCoding
internal import Findings

extension LeafScan {
  /// B6: keys ascend, and the first is not below the page's separator.
  mutating func checkOrder(_ key: RawSpan, _ previous: RawSpan, item: Int, _ ref: LeafRef) {
    if item == 0 {
      if wants.contains(.rows), separators.isAbove(key, ref.lower) { return addLateStart(key, ref) }
      guard !separators.isAtOrAbove(key, ref.lower) else { return }
      return add(
        .keyBounds,
        item: item,
        observed: keyText(key),
        expected: "at or above \(separators.text(ref.lower)), the page's separator"
      )
    }
    guard previous.compare(key) >= 0 else { return }
    add(
      .keyOrder,
      item: item,
      observed: keyText(key),
      expected: "above \(keyText(previous))"
    )
  }

  /// B6: each commit that writes a leaf gives its branch the first key; bolt's own check allows more.
  ///
  /// > Source: formats.md §5; bbolt, `node.spill`.
  private mutating func addLateStart(_ key: RawSpan, _ ref: LeafRef) {
    result.findings.add(
      Finding(
        .keyBounds,
        at: Place(file: database, page: page, item: 0, bucket: bucket),
        observed: "first key \(keyText(key))",
        expected: "\(separators.text(ref.lower)), the page's separator",
        severity: .warning,
        consequence:
          "the page or its branch is of another commit; etcd serves without the rows before it"
      )
    )
  }

  /// Reports B7: the page or one of its elements cannot be read.
  mutating func damage(_ error: BoltError, item: Int? = nil) {
    result.isDamaged = true
    if case .wrongKind(_, _, let found) = error {
      if found == .branch {
        result.hasMisfit = true
        return
      }
      return add(.pageKind, item: item, observed: error.observed, expected: "a leaf page")
    }
    add(
      .pageLayout,
      item: item,
      observed: "\(error.field): \(error.observed)",
      expected: error.expected
    )
  }

  /// B7: the item count in the header of a leaf is not too low.
  mutating func checkCount(_ count: Int, in bytes: RawSpan) {
    guard let written = ElementTable.higherCount(in: bytes) else { return }
    result.isDamaged = true
    add(.countTooLow, item: nil, observed: "count \(count)", expected: "\(written)")
  }

  /// Reports B7: a pair does not begin where the previous one ends, so a size or a position is wrong.
  ///
  /// > Source: formats.md §5; bbolt, `WriteInodeToPage`.
  mutating func misplace(_ start: Int, _ end: Int, item: Int) {
    result.isDamaged = true
    add(
      .pageLayout,
      item: item,
      observed: "pos: a key at byte \(start)",
      expected: "a key at byte \(end), where the previous item ends"
    )
  }

  /// Adds a finding about the current page.
  mutating func add(
    _ problem: Problem,
    item: Int?,
    revision: Place.Row? = nil,
    observed: String,
    expected: String
  ) {
    let place = Place(
      file: database,
      page: page,
      item: item,
      bucket: bucket.isEmpty ? nil : bucket,
      revision: revision
    )
    result.findings.add(Finding(problem, at: place, observed: observed, expected: expected))
  }
}
