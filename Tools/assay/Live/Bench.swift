internal import AssayKit
internal import ByteCoding
internal import ClientEngine
internal import ClientTransport
internal import DataDirReading
internal import GRPCFormat
internal import LoadGeneration

extension Command {
  /// `assay bench`: throughput and latencies of a running server.
  static let bench = Command(
    "bench",
    "measures the throughput and the latencies of a running server",
    discussion: """
      Each client waits for its answer before it asks again, and stops at its first error.

        put           puts of --keys keys in turn
        range         linearizable reads of these keys
        serializable  the same reads, answered by one member alone
        txn           transactions that compare a key and put it
        watch         all clients watch one key; the time from a put to each of its events
        lease         each client renews a lease

      The keys lie below a new prefix and are deleted afterwards. Their history stays until the
      next compaction and counts against the quota, so do not run this on a cluster that matters.

      Exits with 4 if a request failed. Needs libnghttp2, and OpenSSL 3 for TLS.
      """,
    arguments: [.endpoints],
    options: [workload, seconds] + sizes.map(\.option) + [keep, .ownPrefix] + Option.connection + [
      .writeOut
    ],
    examples: [
      Example("bench 127.0.0.1:2379 --total 1000 -w table", "all workloads, a line each"),
      Example("bench 127.0.0.1:2379 --workload put --clients 1 --seconds 1", "the latency of puts"),
    ],
    run: measure
  )
}

private let workload = Option.text(
  "workload",
  "NAME",
  "one of the loads above (default: all)",
  isRepeatable: true
)
private let seconds = Option.number(
  "seconds",
  "N",
  "time for each workload (default: 3, unless --total)"
)
private let keep = Option.flag("keep-keys", "leave the keys in the cluster")

private let sizes:
  [(
    option: Option, range: ClosedRange<Int>, field: any WritableKeyPath<LoadOptions, Int> & Sendable
  )] = [
    (.number("total", "N", "requests or events of each workload"), 1...1 << 40, \.total),
    (.number("clients", "N", "number of clients (default: 100)"), 1...100_000, \.clientCount),
    (
      .number("conns", "N", "connections that they share (default: 10)"), 1...10_000,
      \.connectionCount
    ),
    (.number("keys", "N", "number of keys (default: 1000)"), 1...100_000_000, \.keyCount),
    (
      .number("key-size", "BYTES", "size of a key without the prefix (default: 8)"), 8...1 << 16,
      \.keyByteCount
    ),
    (.number("val-size", "BYTES", "size of a value (default: 256)"), 0...1 << 24, \.valueByteCount),
    (
      .number("limit", "N", "keys that each read returns (default: 1)"), 1...100_000_000,
      \.rangeKeyCount
    ),
  ]

extension CallFailure: DescribedError {
  var message: String { error.message }
}

private func measure(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  var options = LoadOptions(prefix: arguments.ownPrefix("assay-bench") + "/")
  for (option, range, field) in sizes {
    if let number = try arguments.integer(option, in: range) { options[keyPath: field] = number }
  }
  let time = try arguments.integer(seconds, in: 1...86_400) ?? (options.total == .max ? 3 : nil)
  (options.milliseconds, options.keepsKeys) = (time.map { $0 * 1_000 }, arguments.has(keep))
  let chosen = try arguments.texts(workload).map { name in
    guard let workload = Workload(rawValue: name) else {
      throw UsageError("unknown workload '\(name)'")
    }
    return workload
  }

  let runner = try arguments.clientRunner()
  let generator = try LoadGenerator(runner, options, output.progress)
  var results: [LoadResult] = []
  let run = Result {
    for workload in chosen.isEmpty ? Workload.allCases : chosen where !runner.isInterrupted {
      results.append(try generator.run(workload))
      if arguments.writeOut == .simple { results.last?.show(on: output) }
    }
    if runner.isInterrupted { throw UnreadableInput("interrupted") }
  }
  switch arguments.writeOut {
  case .simple: break
  case .table: table(of: results).write(to: output)
  case .json: output.json { write(results, options, to: &$0) }
  }
  do { try generator.cleanUp() } catch {
    throw UnreadableInput("leases, or keys below \(options.prefix), are left: \(error.message)")
  }
  if options.keepsKeys { output.remark("the keys stay below \(options.prefix)") }
  try run.get()
  return results.allSatisfy(\.errors.isEmpty) ? .clean : .errorsFound
}

private let quantiles = [("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999), ("max", 1_000)]

/// Writes thousandths as a decimal number.
private func decimal(_ thousandths: Int) -> String {
  "\(grouped(thousandths / 1_000)).\(String(1_000 + thousandths % 1_000).dropFirst())"
}

private func table(of results: [LoadResult]) -> TextTable {
  let times = quantiles.map { TextTable.Column.right($0.0.uppercased() + " MS") }
  var table = TextTable([.left("WORKLOAD"), .right("PER SECOND")] + times + [.right("ERRORS")])
  for result in results {
    let times = quantiles.map { decimal(result.latencies.quantile(perMille: $0.1)) }
    let errorCount = result.errors.values.reduce(0, +)
    table.append([result.workload.rawValue, grouped(result.rate)] + times + [grouped(errorCount)])
  }
  return table
}

private func write(_ results: [LoadResult], _ options: LoadOptions, to writer: inout JSONWriter) {
  writer.beginObject()
  writer.field("schema", 1)
  writer.field("clients", options.clientCount)
  writer.objects("workloads", results) { json, result in
    json.field("name", result.workload.rawValue)
    json.field("count", result.latencies.count)
    json.field("microseconds", result.microseconds)
    json.field("perSecond", result.rate)
    json.key("latencyMicroseconds")
    json.beginObject()
    json.field("mean", result.latencies.mean)
    for (name, share) in quantiles { json.field(name, result.latencies.quantile(perMille: share)) }
    json.endObject()
    json.objects("histogram", result.latencies.octaves) { json, row in
      json.field("belowMicroseconds", row.below)
      json.field("count", row.count)
    }
    json.objects("errors", result.errors.keys.sorted()) { json, text in
      json.field("error", text)
      json.field("count", result.errors[text])
    }
  }
  writer.endObject()
}

extension LoadResult {
  fileprivate func show(on output: Output) {
    func right(_ text: String) -> String {
      String(repeating: " ", count: max(0, 10 - text.count)) + text
    }
    output.line(
      "\(workload): \(grouped(rate)) a second; \(grouped(latencies.count)) "
        + "\(workload == .watch ? "events" : "requests") in \(decimal(microseconds / 1_000)) s"
    )
    let times = quantiles.map { "\($0) \(decimal(latencies.quantile(perMille: $1)))" }
    output.line("  mean \(decimal(latencies.mean)), " + times.joined(separator: ", ") + " ms")
    for (below, count) in latencies.octaves {
      let bar = String(repeating: "∎", count: (count * 60 + latencies.count - 1) / latencies.count)
      output.line(
        "  below\(right(decimal(below))) ms\(right(grouped(count)))" + (count == 0 ? "" : " " + bar)
      )
    }
    for text in errors.keys.sorted() {
      output.line("  \(errors[text, default: 0]) failed: \(printable(Array(text.utf8)))")
    }
    output.flush()
  }
}
