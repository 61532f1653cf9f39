internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SystemIO
internal import Unpacking
internal import WALFormat

extension Command {
  /// `assay wal dump`: prints the records, one per line.
  static let walDump = Command(
    "dump",
    "prints the records of a WAL, one per line",
    discussion: """
      The columns are the sequence number of the segment, the offset and length of the frame,
      the type, term and index, the result of the checksum test, and the content. Damage is
      printed where it is, with the number of bytes that were skipped. The last line is
      `end`; a dump without it is incomplete.

      Passwords, password hashes and tokens are not printed. With -w json, every line is a
      JSON object.

      --values adds each put in full, also those in both branches of a transaction. With
      -w json, keys and values are in Base64.
      """,
    arguments: [dumpedPath],
    options: [
      .writeOut, indexOption, termOption, typeOption, kindOption, keyOption, prefixOption,
      valuesOption, .redact,
    ],
    examples: [
      Example("wal dump demo.etcd --index 100..120", "a few entries"),
      Example("wal dump demo.etcd --kind put,txn --prefix /registry/pods/", "who wrote pods"),
      Example("wal dump demo.etcd --kind delete --prefix /registry/pods/", "who deleted pods"),
      Example("wal dump --kind list", "all words that --kind accepts"),
    ],
    run: dump
  )
}

private let dumpedPath = Argument(
  "PATH",
  "data directory, member directory, wal directory or one segment",
  count: .optional
)
private let indexOption = Option.text("index", "A..B", "raft indexes to show; also A.. or ..B")
private let termOption = Option.number("term", "N", "term to show")
private let typeOption = Option.choice(
  "type",
  RecordKind.allCases.map(\.name),
  "record type to show",
  isRepeatable: true
)
private let kindOption = Option.text(
  "kind",
  "WORD,...",
  "kinds of requests to show; `list` prints the words",
  isRepeatable: true
)
/// The word of `--kind` for all requests that delete keys.
private let deletions = "delete"
private let keyOption = Option.text("key", "KEY", "show requests with this key")
private let prefixOption = Option.text(
  "prefix",
  "KEY",
  "show requests with keys that have this prefix"
)

private let valuesOption = Option.flag("values", "show the whole key and value of each put")

private func dump(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  if arguments.texts(kindOption) == ["list"] {
    for kind in RequestKind.allCases { output.line(kind.rawValue) }
    output.line("\(deletions): delete_range, and v2 requests and transactions that delete")
    return .clean
  }
  var path = arguments.one(dumpedPath)
  guard !path.isEmpty else { throw UsageError("missing argument PATH") }
  path = try arguments.located(dumpedPath)
  let filter = try RecordFilter(arguments)
  let showsValues = arguments.has(valuesOption)
  if showsValues { try arguments.refuse([.redact], with: "--values") }
  let disk = userFiles
  let directory = try WALDirectory.find(disk, at: path)
  let printer = DumpPrinter(output, arguments.writeOut)
  printer.begin()
  let coverage = try WALWalk(disk, directory).forEach(progress: output.progress) {
    segment,
    step,
    window in
    switch step {
    case .record(let record):
      let decoded = LogRecord(record, in: window, redaction: output.redaction)
      if filter.matches(decoded) {
        printer.show(decoded, of: segment, puts: showsValues ? decoded.puts : nil)
      }
    case .damage(let damage): printer.show(damage, of: segment)
    case .skipped(let range): printer.show(skipped: range, of: segment)
    case .end, .needs: break
    }
    return !output.isClosed
  }
  printer.end(coverage)
  return coverage.damageCount > 0 ? .errorsFound : .clean
}

extension RecordFilter {
  /// Reads the filter options.
  fileprivate init(_ arguments: ParsedArguments) throws {
    self.init()
    if let text = arguments.text(indexOption) { indexes = try Self.range(text) }
    term = arguments.number(termOption)
    recordKinds = arguments.texts(typeOption).compactMap { word in
      RecordKind.allCases.first { $0.name == word }
    }
    for word in arguments.texts(kindOption).flatMap({ $0.split(separator: ",") }) {
      if let kind = RequestKind(rawValue: String(word)) {
        requestKinds.append(kind)
      } else if word == deletions {
        wantsDeletions = true
      } else {
        let nearest = nearestSpelling(
          of: String(word),
          in: RequestKind.allCases.map(\.rawValue) + [deletions]
        )
        throw UsageError(
          "unknown kind '\(word)'; `--kind list` prints all kinds\(didYouMean(nearest))"
        )
      }
    }
    if arguments.has(keyOption), arguments.has(prefixOption) {
      throw UsageError("--key and --prefix cannot be used together")
    }
    if let text = arguments.text(keyOption) { keys = .key(text.systemBytes) }
    if let text = arguments.text(prefixOption) { keys = .prefix(text.systemBytes) }
  }

  private static func range(_ text: String) throws -> ClosedRange<UInt64> {
    let dots = text.firstRange(of: "..")
    let low = dots.map { text[..<$0.lowerBound] } ?? text[...]
    let high = dots.map { text[$0.upperBound...] } ?? text[...]
    guard let first = low.isEmpty ? 0 : UInt64(commandLine: String(low)),
      let last = high.isEmpty ? UInt64.max : UInt64(commandLine: String(high)), first <= last
    else { throw UsageError("option '--index' takes a range such as 100..120, not '\(text)'") }
    return first...last
  }
}
