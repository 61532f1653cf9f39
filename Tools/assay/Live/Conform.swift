internal import AssayKit
internal import ByteCoding
internal import ClientTransport
internal import Conformance

extension Command {
  /// `assay conform`: checks that a running server keeps the laws of the API.
  static let conform = Command(
    "conform",
    "checks that a running server keeps the laws of etcd's API",
    discussion: """
      Sends random requests to the server and to the reference implementation, and compares every
      answer and event. Then checks concurrent clients, leases, errors, limits, locks and users.
      A broken law comes with the etcdctl commands that show it, for bash; the filters by revision
      need etcdctl 3.6. Bugs of the etcd release that the server reports are listed as known.

      Only keys, users and roles below a new prefix are touched, and leases of its own. All are
      removed afterwards, also after Ctrl-C. A cluster that holds keys or leases is refused without
      --allow-other-data. A compaction concerns all keys, so its laws are checked only on a
      cluster that was never written to, or with --compact.

      Exits with 4 if a law is broken, and with 8 if the run cannot begin or end, or checks nothing.
      Needs libnghttp2, and OpenSSL 3 for TLS.
      """,
    arguments: [.endpoints],
    options: [otherData, compact, law, seed, scripts, operationsMax, bytesMax, .ownPrefix]
      + Option.connection + [.writeOut],
    examples: [
      Example("conform 127.0.0.1:2379", "all laws"),
      Example("conform 127.0.0.1:2379 --law watch -w json", "the laws of watches, for programs"),
    ],
    run: checkConformance
  )
}

private let otherData = Option.flag("allow-other-data", "go on although others use the cluster")
private let compact = Option.flag("compact", "allow compactions of the whole cluster")
private let law = Option.text(
  "law",
  "NAME",
  "only the laws whose names begin with NAME",
  isRepeatable: true
)
private let seed = Option.number("seed", "N", "seed of the random requests (default: 1)")
private let scripts = Option.number("scripts", "N", "scripts of 30 random requests (default: 60)")
private let operationsMax = Option.number("max-txn-ops", "N", "the server's limit (default: 128)")
private let bytesMax = Option.number(
  "max-request-bytes",
  "N",
  "the server's limit (default: 1572864)"
)

extension ConformanceError: DescribedError {}

private func checkConformance(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  var options = ConformanceOptions(prefix: arguments.ownPrefix("assay-conform"))
  options.allowsOtherData = arguments.has(otherData)
  options.allowsCompaction = arguments.has(compact)
  options.seed = arguments.number(seed) ?? options.seed
  options.scriptCount = try arguments.integer(scripts, in: 1...1_000_000) ?? options.scriptCount
  if let count = try arguments.integer(operationsMax, in: 8...100_000) {
    options.operationCountMax = count
  }
  if let count = try arguments.integer(bytesMax, in: 16_384...1 << 26) {
    options.requestByteCountMax = count
  }
  options.waitMillisecondsMax = try arguments.timeoutMilliseconds()
  let names = arguments.texts(law)
  for name in names where !APILaw.allCases.contains(where: { $0.rawValue.hasPrefix(name) }) {
    throw UsageError("no law begins with '\(name)'; a run without --law lists them")
  }
  if !names.isEmpty { options.laws.removeAll { !names.contains(where: $0.rawValue.hasPrefix) } }

  let runner = try arguments.clientRunner()
  let report = try ConformanceRun(runner, options).run(output.progress)
  if arguments.writeOut == .json {
    output.json { report.write(runner.endpoints, seed: options.seed, to: &$0) }
  } else {
    report.show(runner.endpoints, on: output)
  }
  if !report.brokenLaws.isEmpty { return .errorsFound }
  let hasVerdict = report.outcomes.values.contains { $0.label.word != "skipped" }
  return hasVerdict && report.interruption == nil && report.leftovers.isEmpty ? .clean : .unreadable
}

extension ConformanceReport {
  private var rows: [(law: APILaw, outcome: Outcome)] {
    APILaw.allCases.compactMap { law in outcomes[law].map { (law, $0) } }
  }

  fileprivate func show(_ endpoints: [String], on output: Output) {
    // What a server says must not reach the terminal as control characters.
    func line(_ text: String) {
      output.line(
        String(
          text.unicodeScalars.map {
            $0.properties.generalCategory == .control ? "?" : Character($0)
          }
        )
      )
    }
    func padded(_ text: String, _ width: Int) -> String {
      text + repeatElement(" ", count: width - text.count)
    }
    for (endpoint, version) in zip(endpoints, versions) { line("\(endpoint), version \(version)") }
    for (law, outcome) in rows {
      let word = output.painted(padded(outcome.label.word, 9), outcome.label.color)
      output.line(word + padded(law.rawValue, 20) + law.statement)
      let indent = padded("", 9)
      switch outcome {
      case .holds: break
      case .skipped(let reason): line(padded("", 29) + "(\(reason))")
      case .known(_, let bug): line(padded("", 29) + "(broken in this release of etcd: \(bug))")
      case .broken(let violation):
        line(indent + "observed  " + violation.observed)
        line(indent + "expected  " + violation.expected)
        for command in violation.commands { line(indent + "  " + command) }
      }
    }
    let counts = ["holds", "broken", "known", "skipped"].compactMap { word in
      let count = rows.count { $0.outcome.label.word == word }
      return count == 0 ? nil : "\(count) \(word == "holds" && count > 1 ? "hold" : word)"
    }
    if let interruption { line("the run ended early: \(interruption)") }
    for thing in leftovers.prefix(10) { line("not removed: \(thing)") }
    if leftovers.count > 10 {
      line("not removed: \(leftovers.count - 10) more; -w json lists them")
    }
    line(counts.joined(separator: ", ") + (leftovers.isEmpty ? "; nothing was left behind" : ""))
  }

  fileprivate func write(_ endpoints: [String], seed: UInt64, to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("schema", 1)
    writer.field("seed", seed)
    writer.objects("endpoints", zip(endpoints, versions)) { json, server in
      json.field("endpoint", server.0)
      json.field("version", server.1)
    }
    writer.objects("laws", rows) { json, row in
      json.field("name", row.law.rawValue)
      json.field("statement", row.law.statement)
      json.field("verdict", row.outcome.label.word)
      if case .known(_, let bug) = row.outcome { json.field("reason", bug) }
      switch row.outcome {
      case .holds(let count): json.field("checks", count)
      case .skipped(let reason): json.field("reason", reason)
      case .broken(let violation), .known(let violation, _):
        json.field("observed", violation.observed)
        json.field("expected", violation.expected)
        json.strings("commands", violation.commands)
      }
    }
    writer.field("interruption", interruption)
    writer.strings("leftovers", leftovers)
    writer.endObject()
  }
}

extension ConformanceReport.Outcome {
  fileprivate var label: (word: String, color: Output.Color) {
    switch self {
    case .holds: ("holds", .green)
    case .broken: ("broken", .red)
    case .known: ("known", .yellow)
    case .skipped: ("skipped", .cyan)
    }
  }
}
