package import ByteCoding
internal import Glibc
internal import Synchronization

/// The log of a server: one JSON object on each line of standard error.
///
///     {"level":"info","ts":"2026-12-17T16:58:53.948123Z","caller":"ServerProgram/Server.swift:12","msg":"…"}
///
/// It can be used from every thread.
///
/// > Source: drop-in.md §3; `client/pkg/logutil/zap.go`, in etcd.
package struct ServerLog: Sendable {
  /// Severity of a log line.
  package enum Level: Int, Comparable, Sendable, CaseIterable {
    /// Details for those who look for a fault in the server.
    case debug
    /// What the server does.
    case info
    /// Something went wrong, and the server goes on.
    case warn
    /// An error that needs the attention of an operator.
    case error
    /// A fault of the server itself, at which a build for developers would end.
    case dpanic
    /// A fault of the server itself.
    case panic
    /// The server ends.
    case fatal

    /// Finds the level of a name; nil if there is none.
    package init?(name: String) {
      guard let level = Self.allCases.first(where: { $0.name == name }) else { return nil }
      self = level
    }

    /// The name, as in the log and on the command line.
    package var name: String { "\(self)" }

    package static func < (left: Level, right: Level) -> Bool { left.rawValue < right.rawValue }
  }

  /// Lines below this level are left out.
  package var level: Level
  /// Whether lines are columns with tabs between them, instead of JSON.
  package var isConsoleFormat = false
  /// Files that get each line, besides the streams.
  package var files: [LogFile] = []
  private let streams: [StandardStream]
  private let sampler = LogSampler()

  /// A log that writes nothing.
  package static var none: ServerLog { ServerLog(.fatal, to: []) }

  /// Creates a log.
  package init(_ level: Level = .info, to streams: [StandardStream] = [.error]) {
    (self.level, self.streams) = (level, streams)
  }

  /// Writes a line.
  ///
  /// - Parameters:
  ///   - level: The severity.
  ///   - message: What happened.
  ///   - fields: Details, in order.
  ///   - file: The source file of the caller, with its module.
  ///   - line: The line in it.
  package func callAsFunction(
    _ level: Level,
    _ message: String,
    _ fields: KeyValuePairs<String, JSONValue> = [:],
    file: String = #fileID,
    line: Int = #line
  ) {
    write(level, message, Array(fields), file: file, line: line)
  }

  /// Writes a line whose fields were put together.
  package func write(
    _ level: Level,
    _ message: String,
    _ fields: [(key: String, value: JSONValue)],
    file: String = #fileID,
    line: Int = #line
  ) {
    let second = ThisProcess.timeOfDayMilliseconds / 1_000
    guard level >= self.level, sampler.admits(message, in: second) else { return }
    var writer = JSONWriter()
    writer.beginObject()
    var bytes: [UInt8] = []
    if isConsoleFormat {
      bytes += "\(Self.time())\t\(level.name)\t\(file):\(line)\t\(message)\t".utf8
    } else {
      writer.field("level", level.name)
      writer.field("ts", Self.time())
      writer.field("caller", "\(file):\(line)")
      writer.field("msg", message)
    }
    for (name, value) in fields {
      writer.key(name)
      writer.value(value)
    }
    writer.endObject()
    bytes += writer.bytes + [UInt8(ascii: "\n")]
    // A log that nobody can read any more must not stop the server.
    for stream in streams { _ = stream.write(bytes) }
    for file in files { file.append(bytes) }
  }

  /// The current time in UTC, with microseconds.
  package static func time() -> String {
    var time = timespec()
    var date = unsafe tm()
    _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
    _ = unsafe gmtime_r(&time.tv_sec, &date)
    func padded(_ number: some BinaryInteger, _ width: Int) -> String {
      let digits = String(number)
      return String(repeating: "0", count: max(0, width - digits.count)) + digits
    }
    let day = unsafe [date.tm_year + 1900, date.tm_mon + 1, date.tm_mday].map { padded($0, 2) }
    let clock = unsafe [date.tm_hour, date.tm_min, date.tm_sec].map { padded($0, 2) }
    let fraction = padded(time.tv_nsec / 1_000, 6)
    return "\(day.joined(separator: "-"))T\(clock.joined(separator: ":")).\(fraction)Z"
  }
}

/// Thins out repeated messages, so that clients cannot flood the log.
///
/// > Source: `DefaultZapLoggerConfig` in `client/pkg/logutil/zap.go`, in etcd.
final class LogSampler: Sendable {
  private let counts = Mutex<(second: Int64, byMessage: [String: Int])>((0, [:]))

  /// Whether a message is written: in each second, the first 100 times and then every 100th time.
  func admits(_ message: String, in second: Int64) -> Bool {
    counts.withLock { counts in
      if counts.second != second { counts = (second, [:]) }
      let count = counts.byMessage[message, default: 0] + 1
      counts.byMessage[message] = count
      return count <= 100 || count % 100 == 0
    }
  }
}

// The values of fields, as etcd writes them.
extension JSONValue {
  /// An integer.
  package static func integer(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }

  /// The id of a member or cluster.
  package static func id(_ id: UInt64) -> JSONValue { .string(String(id, radix: 16)) }

  /// A duration, in a form that Go can parse.
  package static func milliseconds(_ count: Int64) -> JSONValue { .string("\(count)ms") }

  /// The time since a stopwatch was started, in a form that Go can parse.
  package static func time(since watch: Stopwatch) -> JSONValue {
    .string("\((watch.seconds * 1_000_000).rounded() / 1_000)ms")
  }

  /// An array of strings.
  package static func strings(_ texts: [String]) -> JSONValue { .array(texts.map(string)) }
}
