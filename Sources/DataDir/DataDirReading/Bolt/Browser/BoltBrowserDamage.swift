package import BoltFormat

/// Damage on a page: its place, the observed value and the expected one.
///
/// The `bolt` commands print these lines and continue. `verify` has findings instead.
package struct BoltDamage: Equatable, Sendable {
  /// The damaged page; for an inline bucket, the page that holds the bucket.
  package var page: PageID
  /// Position in the page's element table; nil if it concerns the whole page.
  package var item: Int?
  /// Printable path of the bucket; empty for the root bucket, or if the bucket is not known.
  package var bucket: String
  /// Name of the field, as in the diagrams of `BoltFormat`.
  package var field: String
  /// The observed value.
  package var observed: String
  /// The expected value.
  package var expected: String
  /// Whether the field was corrected in memory, so that all items are still read.
  package var isMended = false

  /// Creates damage of a page.
  package init(
    page: PageID,
    item: Int? = nil,
    bucket: String = "",
    field: String,
    observed: String,
    expected: String
  ) {
    self.page = page
    self.item = item
    self.bucket = bucket
    self.field = field
    self.observed = observed
    self.expected = expected
  }

  /// Creates damage from an error of a decoder.
  package init(_ error: BoltError, page: PageID, item: Int? = nil, bucket: String = "") {
    self.init(
      page: page,
      item: item,
      bucket: bucket,
      field: error.field,
      observed: error.observed,
      expected: error.expected
    )
  }

  /// The damage with its place in one line of text.
  package var line: String {
    var place = "page \(page)"
    if let item { place += " item \(item)" }
    if !bucket.isEmpty { place += " (bucket \(bucket))" }
    return "damaged: \(place): \(field): found \(observed), expected \(expected)"
  }
}

extension BoltDamage {
  /// Highest number of lines for each field; the rest is only counted.
  package static let listedCountMax = 10

  /// Lines of text: the first ones for each field, then the number of the others.
  ///
  /// - Parameters:
  ///   - damage: The damage, in the order in which it was found.
  ///   - count: Total number of damaged places, which can be higher than that of `damage`.
  /// - Returns: The lines; none without damage.
  package static func lines(_ damage: [BoltDamage], of count: Int) -> [String] {
    var counts: [(field: String, count: Int)] = []
    var lines: [String] = []
    for met in damage {
      let place = counts.firstIndex { $0.field == met.field } ?? counts.count
      if place == counts.count { counts.append((met.field, 0)) }
      counts[place].count += 1
      if counts[place].count <= listedCountMax { lines.append(met.line) }
    }
    for (field, count) in counts where count > listedCountMax {
      lines.append("damaged: \(count - listedCountMax) more of \(field)")
    }
    if count > damage.count { lines.append("damaged: \(count - damage.count) more") }
    return lines
  }
}

/// Errors of reading a database or a part of it.
package enum BoltBrowserError: Error, Equatable, Sendable {
  /// The file has no meta page.
  case notDatabase(path: String)
  /// Neither meta page is valid, so the root is not known.
  case noValidMeta(path: String, reasons: [String])
  /// The requested meta page is not valid.
  case invalidMeta(path: String, page: Int, reasons: [String])
  /// The page is after the end of the file.
  case noSuchPage(PageID, path: String, pageCount: Int)
  /// There is no bucket with this path.
  case noSuchBucket(String, path: String, known: [String])
  /// The bucket does not have the key.
  case noSuchKey(String, bucket: String)

  /// The error in one line of text.
  package var message: String {
    switch self {
    case .notDatabase(let path):
      "\(path): not a bolt database: no meta page found"
    case .noValidMeta(let path, let reasons):
      "\(path): neither meta page is valid (\(reasons.joined(separator: "; ")))"
    case .invalidMeta(let path, let page, let reasons):
      "\(path): meta page \(page) is not valid (\(reasons.joined(separator: "; ")))"
    case .noSuchPage(let page, let path, let pageCount):
      "page \(page.rawValue) is out of range: \(path) has pages 0 to \(pageCount - 1)"
    case .noSuchBucket(let bucket, let path, let known):
      "no bucket \(bucket) in \(path); there are: "
        + (known.isEmpty ? "none that can be read" : known.joined(separator: ", "))
    case .noSuchKey(let key, let bucket):
      "no key \(key) in bucket \(bucket)"
    }
  }
}
