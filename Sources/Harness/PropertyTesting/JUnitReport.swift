internal import ByteCoding
package import Environment

/// The verdicts of a run, as the XML that CI servers read.
package struct JUnitReport: Sendable {
  /// What came of a law.
  package enum Verdict: Sendable {
    /// It held, was broken, or was not tried to its end.
    case held, broken, unfinished
  }

  private var cases: [(name: String, verdict: Verdict, text: String)] = []
  private let name: String

  /// Begins the report of a program.
  package init(_ name: String) { self.name = name }

  /// Adds a law with what was printed about it.
  package mutating func add(_ name: String, _ verdict: Verdict, _ lines: [String]) {
    cases.append((name, verdict, lines.joined(separator: "\n")))
  }

  /// Whether a law was added.
  package func has(_ name: String) -> Bool { cases.contains { $0.name == name } }

  /// Writes the file, or replaces its content.
  package func write(to path: String, on files: any WritableFileSystem) throws(FileError) {
    // XML has no way to write most control characters.
    func escaped(_ text: String) -> String { escapedHTML(harmless(text)) }
    let (suite, broken, unfinished) = (
      escaped(name), cases.count { $0.verdict == .broken },
      cases.count { $0.verdict == .unfinished }
    )
    var xml = """
      <?xml version="1.0" encoding="UTF-8"?>
      <testsuite name="\(suite)" tests="\(cases.count)" failures="\(broken)" errors="0" \
      skipped="\(unfinished)">

      """
    for (name, verdict, text) in cases {
      let tag = verdict == .held ? "system-out" : verdict == .broken ? "failure" : "skipped"
      xml += "  <testcase classname=\"\(suite)\" name=\"\(escaped(name))\">"
      xml += "<\(tag)>\(escaped(text))</\(tag)></testcase>\n"
    }
    try files.replace(path, Array((xml + "</testsuite>\n").utf8))
  }
}
