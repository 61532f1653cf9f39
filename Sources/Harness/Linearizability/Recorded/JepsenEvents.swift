/// An event of a Jepsen history: a client sends a request, or learns what became of it.
struct JepsenEvent {
  /// What a client learns.
  enum Kind: String {
    /// It sends the request.
    case invoke = ":invoke"
    /// The request was carried out.
    case ok = ":ok"
    /// The request had no effect.
    case fail = ":fail"
    /// The outcome is unknown.
    case info = ":info"
  }

  var process: Int
  var kind: Kind
  var function: String
  var key: EDNValue?
  var value: EDNValue
  /// Whether the event names an error.
  var hasError: Bool
  var line: Int

  /// Reads an event from a map; returns nil for events that are not those of a client.
  init?(_ map: EDNValue, line: Int) throws(HistoryError) {
    guard case .map = map else { throw HistoryError(line: line, "expected a map for each event") }
    guard let process = map[":process"], let type = map[":type"], let function = map[":f"] else {
      throw HistoryError(line: line, "an event needs :process, :type and :f")
    }
    guard case .word(let number) = process, let process = Int(number) else {
      guard process != .word(":nemesis"), type != .word(Kind.info.rawValue) else { return nil }
      throw HistoryError(line: line, ":process must be a number or :nemesis")
    }
    guard let kind = Kind(type) else {
      throw HistoryError(line: line, "unknown :type \(type.text ?? "nil")")
    }
    self.process = process
    self.kind = kind
    self.function = function.text ?? "nil"
    key = map[":key"]
    value = map[":value"] ?? .null
    hasError = (map[":error"] ?? .null) != .null
    self.line = line
  }

  /// Reads an event from the columns of a log; returns nil for other lines.
  init?(columns: [EDNValue], line: Int) {
    guard columns.count >= 3, case .word(let number) = columns[0], let process = Int(number),
      let kind = Kind(columns[1])
    else { return nil }
    self.process = process
    self.kind = kind
    function = columns[2].text ?? "nil"
    value = columns.count > 3 ? columns[3] : .null
    hasError = columns.count > 4
    self.line = line
  }
}

extension JepsenEvent.Kind {
  init?(_ value: EDNValue) {
    guard case .word(let text) = value else { return nil }
    self.init(rawValue: text)
  }
}

extension JepsenEvent {
  /// The keys of an event that are read, or that say nothing about its outcome.
  private static let knownKeys = [
    ":process", ":type", ":f", ":key", ":value", ":error", ":time", ":index",
  ]

  /// Reads the events of an EDN file: maps, one after the other or in a vector.
  static func edn(_ bytes: [UInt8], _ unread: inout RecordedHistory.Unread) throws(HistoryError)
    -> [JepsenEvent]
  {
    var reader = EDNReader(bytes, in: bytes.indices, line: 1)
    var events: [JepsenEvent] = []
    while let (value, line) = try reader.next() {
      guard let event = try JepsenEvent(value, line: line), case .map(let items) = value else {
        unread.skippedCount += 1
        continue
      }
      events.append(event)
      for place in stride(from: 0, to: items.count, by: 2) {
        let key = items[place].text ?? "nil"
        guard !knownKeys.contains(key) else { continue }
        guard !knownKeys.contains(key.lowercased()) else {
          throw HistoryError(line: line, "unknown key \(key), expected \(key.lowercased())")
        }
        unread.keys.insert(key)
      }
    }
    return events
  }

  /// Reads the events of a log: columns for process, type, function and value.
  ///
  /// The columns follow `jepsen.util` and a mark, or begin the line. Other lines are counted.
  static func log(_ bytes: [UInt8], _ unread: inout RecordedHistory.Unread) throws(HistoryError)
    -> [JepsenEvent]
  {
    var events: [JepsenEvent] = []
    var start = 0
    var line = 0
    while start < bytes.count {
      line += 1
      let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) ?? bytes.count
      defer { start = end + 1 }
      guard let columns = columnsStart(bytes[start..<end]) else {
        if bytes[start..<end].contains(where: { $0 > 0x20 }) { unread.skippedCount += 1 }
        continue
      }
      var reader = EDNReader(bytes, in: columns..<end, line: line)
      var values: [EDNValue] = []
      while values.count < 6, let value = try reader.value() { values.append(value) }
      guard let event = JepsenEvent(columns: values, line: line),
        values.count < 6 || Kind(values[5]) == nil
      else { throw HistoryError(line: line, "expected one event: process, type, function, value") }
      events.append(event)
    }
    return events
  }

  /// Returns where the columns of a log line begin; nil if it has none.
  private static func columnsStart(_ line: ArraySlice<UInt8>) -> Int? {
    // Every event has its type after a blank, and a number before that.
    for type in line.indices where line[type] == UInt8(ascii: ":") {
      let word = line[type...].prefix { $0 > 0x20 }
      guard Kind(rawValue: String(decoding: word, as: UTF8.self)) != nil else { continue }
      let blanks = line[..<type].reversed().prefix { $0 == 0x20 || $0 == 0x09 }.count
      let number = line[..<(type - blanks)].reversed().prefix { $0 &- 0x30 < 10 }.count
      return blanks > 0 && number > 0 ? type - blanks - number : nil
    }
    return nil
  }
}
