internal import ByteCoding
internal import DataDirReading
internal import Linearizability
internal import Unpacking

extension Command {
  /// `assay history`: recorded histories of clients.
  static let recordedHistories = Command(
    group: "history",
    "checks what clients saw of a cluster",
    [historyCheck]
  )

  private static let historyCheck = Command(
    "check",
    "finds out whether a recorded history is linearizable",
    discussion: """
      A history is linearizable if its operations can be put in one order that explains every
      answer, and in which an operation comes after all those that were answered before it was
      sent. An operation without an answer may have taken effect at any later time, or never.

      Exits with 4 if a history is not linearizable, and shows answers that contradict each
      other; with 8 if a file cannot be read, or a history is undecided after --limit steps.

      A file has the format of Jepsen, as EDN or as lines of its log, or one JSON object per
      operation. Without "end" the answer is unknown. Times are whole numbers of any unit.
      An unknown field of JSON is an error. The verdict counts what it does not rest on:
      operations without an answer, skipped lines, and unknown keys of EDN.

        {:process 0, :type :invoke, :f :write, :value 3}
        0  :ok  :write  3
        {"process":0,"start":10,"end":14,"f":"write","key":"x","value":"3"}

      A register has the operations read, write and cas; "value" of cas is [expected, new], and
      "ok" is false if another value was found. A text has get, put and append. Each key is an
      object of its own.

      Operations on etcd have a range, put, delete_range or txn, and a response, with the field
      names of etcd's API and text for bytes. They must begin with an empty etcd and include
      every write. {"revoke":ID} stands for the end of a lease.

        {"process":0,"start":10,"end":14,"put":{"key":"a","value":"3"},
         "response":{"header":{"revision":2}}}   (in one line)
      """,
    arguments: [files],
    options: [initialValue, limit, .writeOut],
    examples: [
      Example("history check register.edn", "a register that lost a write"),
      Example("history check etcd.jsonl register.edn -w json", "the same facts for programs"),
    ],
    run: checkHistories
  )
}

private let files = Argument("FILE", "recorded history; - for standard input", count: .oneOrMore)
private let initialValue = Option.text(
  "initial",
  "VALUE",
  "value of each register at the start (default: none)"
)
private let limit = Option.number(
  "limit",
  "STEPS",
  "steps of the search for each key (default: 50000000)"
)

private func checkHistories(
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  let workMax = arguments.number(limit).map { Int(clamping: $0) }
  let clock = ContinuousClock()
  var reports: [HistoryReport] = []
  var duration = Duration.zero
  var isUnreadable = false
  for path in arguments.all(files) {
    if output.isClosed { break }
    var input = try TextInput(path)
    let bytes = try input.contents(byteCountMax: 1 << 30)
    let start = clock.now
    do throws(HistoryError) {
      let history = try RecordedHistory(parsing: bytes)
      let report = HistoryReport(
        path: path,
        history: history,
        verdicts: history.verdicts(
          initialValue: arguments.text(initialValue),
          workMax: workMax ?? HistoryCheck<Register>.defaultWorkMax
        )
      )
      duration += start.duration(to: clock.now)
      reports.append(report)
      if arguments.writeOut != .json { report.show(on: output) }
    } catch {
      output.remark("\(path): \(error)")
      isUnreadable = true
    }
  }
  if arguments.writeOut == .json {
    output.json { writer in
      writer.beginObject()
      writer.field("schema", 1)
      writer.objects("histories", reports) { json, report in report.write(to: &json) }
      writer.endObject()
    }
  }
  let count = reports.reduce(0) { $0 + $1.history.operations.count }
  output.remark(speed(of: count, over: duration))
  if isUnreadable || reports.contains(where: { $0.verdict == .undecided }) { return .unreadable }
  return reports.allSatisfy { $0.verdict == .linearizable } ? .clean : .errorsFound
}

/// Returns a remark with the time taken; it is no part of the result, as it always differs.
private func speed(of count: Int, over duration: Duration) -> String {
  let microseconds = max(Int(duration / .microseconds(1)), 1)
  let (whole, part) = (microseconds / 1000, microseconds % 1000)
  let zeros = String(repeating: "0", count: 3 - "\(part)".count)
  return "\(grouped(count)) operations in \(grouped(whole)).\(zeros)\(part) ms, "
    + "\(grouped(count * 1_000_000 / microseconds)) a second"
}
