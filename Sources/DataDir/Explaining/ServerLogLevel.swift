/// The level of a log line.
package enum ServerLogLevel: Int, Comparable, Sendable {
  /// Details for debugging etcd itself.
  case debug
  /// Normal events.
  case info
  /// Something is wrong, but the program continues.
  case warning
  /// Something failed.
  case error
  /// The program ends with this line.
  case fatal

  package static func < (left: ServerLogLevel, right: ServerLogLevel) -> Bool {
    left.rawValue < right.rawValue
  }

  /// Number of bytes to search at the beginning of a line, where the level is.
  private static let byteCountMax = 512

  /// Reads the level of a line, and whether it has one of etcd's own formats; nil if it has no level.
  ///
  /// etcd's formats are zap's JSON and console formats, capnslog (`C | `), and `WARNING: ` of its
  /// libraries. Others are klog (`F0312 …`), `level=fatal`, `[INFO]`, and panics of Go programs
  /// (`panic: `, `fatal error: `). Each may follow any prefix of journalctl, kubectl or a container
  /// runtime. If another program quotes a line of zap, that line decides.
  ///
  /// - Complexity: O(1)
  static func read(_ bytes: [UInt8], _ line: Range<Int>) -> (level: Self, isOfEtcd: Bool)? {
    let line = line.lowerBound..<min(line.upperBound, line.lowerBound + byteCountMax)
    var outer: Self?
    var named = false
    var start = line.lowerBound
    while start < line.upperBound {
      guard isLetter(bytes[start]) else {
        start += 1
        continue
      }
      var end = start + 1
      while end < line.upperBound, isLetter(bytes[end]) { end += 1 }
      let word = lowercased(bytes, start..<end)
      let before = start > line.lowerBound ? bytes[start - 1] : 0x20
      if named, let level = names[word] {
        if before == UInt8(ascii: "\"") { return (level, true) }
        outer = outer ?? level
      } else if outer == nil, let level = names[word], standsAlone(bytes, start..<end, line) {
        let isCapitals = bytes[start..<end].allSatisfy { $0 < UInt8(ascii: "a") }
        if before == UInt8(ascii: "\t") && bytes[end] == before { return (level, true) }
        if isCapitals, before != UInt8(ascii: "[") { return (level, true) }
        outer = level
      } else if outer == nil, word.count == 1, before <= 0x20,
        let level = letter(bytes, start, line)
      {
        if bytes[end] == 0x20 { return (level, true) }
        outer = level
      }
      named = word == "level" || word == "severity"
      start = end
    }
    return outer.map { ($0, false) }
  }

  private static let names: [String: ServerLogLevel] = [
    "debug": .debug, "info": .info, "notice": .info, "warn": .warning, "warning": .warning,
    "error": .error, "critical": .fatal, "dpanic": .fatal, "panic": .fatal, "fatal": .fatal,
  ]

  /// Returns whether the name of a level is a column or begins a message, and is no word in a
  /// sentence.
  private static func standsAlone(
    _ bytes: [UInt8],
    _ word: Range<Int>,
    _ line: Range<Int>
  ) -> Bool {
    let before = word.lowerBound > line.lowerBound ? bytes[word.lowerBound - 1] : 0x0a
    let after = word.upperBound < line.upperBound ? bytes[word.upperBound] : 0x0a
    let tab = UInt8(ascii: "\t")
    if before == tab, after == tab { return true }
    if before == UInt8(ascii: "["), after == UInt8(ascii: "]") { return true }
    guard before <= 0x20 else { return false }
    if after == UInt8(ascii: ":") {
      // `panic: ` and `Error: `, but not `http: panic serving`.
      return word.upperBound + 1 < line.upperBound && bytes[word.upperBound + 1] == 0x20
    }
    let rest = word.upperBound..<min(word.upperBound + 7, line.upperBound)
    return lowercased(bytes, word) == "fatal" && lowercased(bytes, rest) == " error:"
  }

  /// Returns the level for a single letter: `C | ` of capnslog, `E0312 ` of klog.
  private static func letter(_ bytes: [UInt8], _ place: Int, _ line: Range<Int>) -> ServerLogLevel?
  {
    let level: ServerLogLevel? =
      switch bytes[place] {
      case UInt8(ascii: "C"), UInt8(ascii: "F"): .fatal
      case UInt8(ascii: "E"): .error
      case UInt8(ascii: "W"): .warning
      case UInt8(ascii: "N"), UInt8(ascii: "I"): .info
      case UInt8(ascii: "D"): .debug
      case _: nil
      }
    let next = place + 1
    if next + 1 < line.upperBound, bytes[next] == 0x20, bytes[next + 1] == UInt8(ascii: "|") {
      return level
    }
    guard next + 4 < line.upperBound, bytes[next + 4] == 0x20 else { return nil }
    return bytes[next..<next + 4].allSatisfy { $0 >= 0x30 && $0 <= 0x39 } ? level : nil
  }

  private static func isLetter(_ byte: UInt8) -> Bool {
    let letter = byte | 0x20
    return letter >= 0x61 && letter <= 0x7a
  }

  private static func lowercased(_ bytes: [UInt8], _ range: Range<Int>) -> String {
    String(decoding: bytes[range].map { $0 >= 0x41 && $0 <= 0x5a ? $0 | 0x20 : $0 }, as: UTF8.self)
  }
}
