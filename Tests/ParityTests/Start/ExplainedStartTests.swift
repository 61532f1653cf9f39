import Explaining
import Findings
import Foundation
import TestRunning
import Testing
import ToolDriver

/// `assay explain` on the logs of real servers, with its commands run in the state that they left.
///
/// `ASSAY_ETCD_OTHERS` adds the folders of further releases, such as 3.6 and 3.7.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ExplainedStartTests {
  /// A folder with the programs of a release.
  struct Programs: Sendable, CustomTestStringConvertible {
    let folder: String
    let testDescription: String
    let minor: Int

    static let all: [Programs] = {
      guard Release.isWanted else { return [] }
      let others = ProcessInfo.processInfo.environment["ASSAY_ETCD_OTHERS"] ?? ""
      let folders =
        Release.allCases.map { $0.program("") } + others.split(separator: ":").map(String.init)
      return folders.map { folder in
        let answer = try? Tool.run(folder + "/etcd", ["--version"]).output
        guard let version = answer?.firstMatch(of: /etcd Version: (3\.(\d+)\S*)/),
          let minor = Int(version.2)
        else { preconditionFailure("no etcd in \(folder)") }
        return Programs(folder: folder, testDescription: String(version.1), minor: minor)
      }
    }()
  }

  private static let mayMount =
    (try? Tool.shell("unshare --mount mount -t tmpfs small /mnt").status) == 0

  private static let trials: [(FailedStart, Programs)] = FailedStart.all.flatMap { start in
    Programs.all.filter { start.minors.contains($0.minor) }.map { (start, $0) }
  }.filter { start, _ in
    (mayMount || !start.traits.contains(.needsRoot))
      && (Lab.isWhole || !start.traits.contains(.isSlow))
  }

  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  @Test(arguments: Programs.all, ["lived", "trio; stop"])
  func `a start and a normal stop need no attention`(programs: Programs, script: String) throws {
    try run(script + "; cp a.log seen.log", programs)
    let (reading, tail) = try explained()
    // On a loaded machine, a healthy member warns of slow requests and of members that are late.
    let errors = reading.answers.filter { $0.subject.severity == .error }.map(\.subject.id)
    #expect(
      Set(errors).isSubset(of: script == "lived" ? [] : ["request-timeout", "quorum-lost"]),
      "\(tail)"
    )
    #expect(reading.isUnderstood, "\(tail)")
    #expect(reading.answers.contains { $0.subject.id == "server-stopped" })
  }

  @Test(arguments: Lab.sample(24, of: trials, caller: "failed starts"))
  func `a failed start is explained, and the commands work in that state`(
    start: FailedStart,
    programs: Programs
  ) throws {
    let explanations = Catalogue.explanations.filter { start.ids.contains($0.id) }
    let commands = explanations.map { explanation in
      let verify = explanation.findings.isEmpty ? ":" : "assay verify DIR"
      let check = start.traits.contains(.asksResolver) ? ":" : explanation.check ?? verify
      let advice = start.traits.contains(.isCured) ? explanation.advice.flatMap(\.commands) : []
      let lines = ["{ \(check); } >\(explanation.id).txt 2>&1"] + advice
      return lines.joined(separator: "\n").replacing(/\b[A-Z]{2,}\b/) { "${\($0.output):?}" }
    }
    // Each explanation confirms the cause before any advice takes it away.
    let lines = commands.map { $0.split(separator: "\n").map(String.init) }
    let restart =
      start.traits.contains(.isCured)
      ? [#"a "${FLAGS[@]}"; soon grep -q 'ready to serve' a.log"#] : []
    let steps =
      [start.script, "cp a.log seen.log"] + lines.map { $0[0] } + lines.flatMap { $0.dropFirst() }
      + restart
    try run(steps.joined(separator: "\n"), programs, isPrivate: start.traits.contains(.needsRoot))

    let (reading, tail) = try explained()
    let id = reading.answers.first?.subject.id
    let found = try #require(explanations.first { $0.id == id }, "\(id ?? "nothing"): \(tail)")
    #expect(reading.isUnderstood, "\(tail)")
    if !start.traits.contains(.hasServers) {
      #expect(
        !found.advice.flatMap(\.commands).contains { $0.contains("ENDPOINT") },
        "no server runs"
      )
    }
    guard found.check != nil || !found.findings.isEmpty, !start.traits.contains(.asksResolver)
    else { return }
    let pattern = start.shows ?? "(?m)^(\(found.findings.joined(separator: "|"))) +(error|warning)"
    let shown = try scratch.text(found.id + ".txt")
    #expect(shown.contains(try Regex(pattern)), "\(shown)")
  }

  private func run(_ script: String, _ programs: Programs, isPrivate: Bool = false) throws {
    let head =
      "export PATH='\(programs.folder)':$PATH:/usr/sbin E35='\(Release.v3_5.program(""))'\n"
    try (head + FailedStart.functions + "\n" + script + "\ntrue\n")
      .write(toFile: scratch.path("script"), atomically: false, encoding: .utf8)
    let ports = (0..<3).map { _ in "\(Ports.takeTwo())" }.joined(separator: " ")
    let shell = isPrivate ? "unshare --mount bash" : "bash"
    let run = try Tool.shell("cd '\(scratch.path)' && \(shell) script \(ports)")
    try #require(
      run.status == 0,
      "\(run.errors) \((try? scratch.text("a.log"))?.suffix(1500) ?? "")"
    )
  }

  private func explained() throws -> (reading: Reading, report: String) {
    var explainer = LogExplainer()
    explainer.take(Array(try scratch.text("seen.log").utf8))
    let reading = explainer.finish()
    let lines = reading.answers.map {
      "\($0.subject.id): \(String(decoding: $0.line, as: UTF8.self))"
    }
    let unknown = reading.unknownEnd?.text ?? reading.unknownErrors?.text ?? []
    return (reading, (lines + [String(decoding: unknown, as: UTF8.self)]).joined(separator: "\n"))
  }
}
