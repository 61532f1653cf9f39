internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay bolt`: verbs about the pages and buckets of the database file.
  static let bolt = Command(
    group: "bolt",
    "inspects the pages and buckets of the database",
    discussion: """
      All verbs but exec read the file directly: they take no lock and write nothing. They
      also work on a damaged database: they report the damage and show the rest.
      """,
    [boltInfo, boltBuckets, boltPages, boltPage, boltKeys, boltGet, boltStats, boltCheck, boltExec]
  )
}

extension Argument {
  /// The path of a bucket, from the top-level bucket down.
  static let bucket = Argument("BUCKET", "bucket name, a/b for bucket b in a; 0x and hex for bytes")
}

extension Option {
  /// `--meta`, the meta page to use.
  static let meta = Option.choice(
    "meta",
    ["0", "1"],
    "meta page to use, instead of the newest valid one"
  )
}

extension BoltBrowser {
  /// Opens the database of the command line, with the meta page of `--meta`.
  init(_ arguments: ParsedArguments) throws {
    try self.init(opening: arguments.one(.dataDirectory), in: userFiles)
    if let page = arguments.text(.meta) { try follow(meta: page == "0" ? 0 : 1) }
  }
}

/// Runs a verb and converts errors of the browser to ``UnreadableInput``.
func browsing(_ verb: () throws -> ExitStatus) throws -> ExitStatus {
  do {
    return try verb()
  } catch let error as BoltBrowserError {
    switch error {
    case .noSuchPage, .noSuchBucket, .noSuchKey, .notDatabase, .noValidMeta, .invalidMeta:
      throw UnreadableInput(error.message)
    }
  }
}

/// Parses the path of a bucket from the command line.
func bucketPath(_ word: String) -> [[UInt8]] {
  word.split(separator: "/").map { part in
    BackendRow.bytes(ofArgument: String(part))
  }
}

extension Output {
  /// Writes a JSON document and ends its line.
  func document(_ write: (inout JSONWriter) -> Void) {
    var json = JSONWriter(layout: .indented)
    write(&json)
    self.write(json: json.bytes)
    line("")
  }

  /// Writes the first damage of each kind, and returns the exit status.
  func damage(_ damage: [BoltDamage], of count: Int? = nil) -> ExitStatus {
    let lines = BoltDamage.lines(damage, of: count ?? damage.count)
    for met in lines { line(painted(met, .red)) }
    return damage.isEmpty ? .clean : .errorsFound
  }
}

extension JSONWriter {
  /// Writes the damage as an array under the key `damage`.
  mutating func damage(_ damage: [BoltDamage]) {
    objects("damage", damage) { json, met in
      json.field("page", met.page.rawValue)
      if let item = met.item { json.field("item", item) }
      if !met.bucket.isEmpty { json.field("bucket", met.bucket) }
      json.field("field", met.field)
      json.field("observed", met.observed)
      json.field("expected", met.expected)
    }
  }
}
