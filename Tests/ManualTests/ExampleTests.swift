import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The examples of the README, the manual and `verify.md`, up to the first that needs a server.
///
/// With `REWRITE=1` in the environment, an output that differs is replaced by the current one: then
/// read the diff.
@Suite(.deadline)
struct ExampleTests {
  @Test(arguments: try Document.withExamples().filter { !$0.offlineBlocks.isEmpty })
  func `the examples print what the document shows`(document: Document) throws {
    try document.expectOutputs(of: document.offlineBlocks, in: ExampleShell())
  }

  @Test(arguments: try Document.withExamples())
  func `a block is run, or says why it is not`(document: Document) throws {
    for block in document.blocks {
      let place = "\(document.path):\(block.body.lowerBound)"
      guard let reason = block.reasonNotRun else {
        #expect(block.isSession, "\(place): write `console` and `$ `, or <!-- not run: WHY -->")
        continue
      }
      print("\(place): example not run: \(reason)")
      for example in block.examples {
        let run = try Tool.run("/usr/bin/env", ["bash", "-n", "-c", example.command])
        #expect(run.status == 0, "\(place): \(run.errors)")
      }
    }
  }

  @Test func `pages with servers are told from those without`() throws {
    let withPeers = try Document.withExamples().filter(\.needsPeers).map(\.path)
    #expect(withPeers.contains("Tools/Manual/lost-quorum.md"))
    #expect(!withPeers.contains("README.md"))
  }

  @Test(arguments: [
    (["a", "b"], true), (["a"], false), (["a", "b", "c"], false), (["a", "c"], false), ([], false),
    (["[...]"], true), (["[...]", "b"], true), (["a", "[...]", "b"], true),
    (["[...]", "a"], false),
    (["a[...]", "[...]b"], true), (["a[...]"], false), (["a", "b[...]b"], false),
  ])
  func `an output matches only if all that differs is marked as left out`(
    shown: [String],
    isMatch: Bool
  ) {
    #expect(Example(command: "", outputStart: 0, output: shown).shows(["a", "b"]) == isMatch)
  }

  @Test func `a stale output is replaced, and the rest of the document stays`() throws {
    func page(_ output: String) -> String {
      """
      1. A step.
         ```console
         $ word=new; printf '%s\\n\\n' \\
             $word >&2; false
      \(output)
         $ echo $? $word
         1 [...]
         ```
      """
    }
    let stale = Document(path: "page", text: page("   old"))
    let current = try stale.withOutputs(of: stale.blocks, in: ExampleShell())
    #expect(current.text == page("   new\n"))
  }

  @Test(arguments: ["assay verify --no-such-option", "no-such-program", "exit"])
  func `a broken command is never recorded as an example`(command: String) {
    let document = Document(path: "page", text: "```console\n$ \(command)\n```")
    #expect(throws: ExampleShell.Failure.self) {
      try document.withOutputs(of: document.blocks, in: ExampleShell())
    }
  }
}

/// The documents whose examples start servers, one after the other because they share their ports.
@Suite(
  .deadline,
  .serialized,
  .enabled(
    if: ProcessInfo.processInfo.environment["ASSAY_PEERS"] != nil,
    "needs real etcd: run Tools/check peers"
  )
)
struct ExampleParityTests {
  @Test(arguments: try Document.withExamples().filter(\.needsPeers))
  func `with real etcd, the examples print what the document shows`(document: Document) throws {
    let peers = try #require(ProcessInfo.processInfo.environment["ASSAY_ETCD_3_5"])
    // `ExampleTests` may have rewritten the file meanwhile.
    let current = try Document(document.path)
    try current.expectOutputs(of: current.runBlocks, in: ExampleShell(peers: peers))
  }
}

extension Document {
  fileprivate var runBlocks: [CodeBlock] { blocks.filter { $0.reasonNotRun == nil } }
  fileprivate var needsPeers: Bool { runBlocks.contains(where: \.needsPeers) }
  fileprivate var offlineBlocks: [CodeBlock] { Array(runBlocks.prefix { !$0.needsPeers }) }

  fileprivate func expectOutputs(of blocks: [CodeBlock], in shell: ExampleShell) throws {
    try expect(becoming: withOutputs(of: blocks, in: shell))
  }

  /// Returns the document with the current output in place of each that differs from it.
  fileprivate func withOutputs(of blocks: [CodeBlock], in shell: ExampleShell) throws -> Document {
    let examples = blocks.flatMap { block in block.examples.map { ($0, block.indentation) } }
    let outcomes = try shell.run(examples.map(\.0.command))
    var document = self
    for ((example, indentation), outcome) in zip(examples, outcomes).reversed() {
      guard !outcome.isBroken else {
        throw ExampleShell.Failure(
          description: "\(path):\(example.outputStart): status \(outcome.status): \(outcome.lines)"
        )
      }
      guard !example.shows(outcome.lines) else { continue }
      document.lines.replaceSubrange(
        example.outputStart..<example.outputStart + example.output.count,
        with: outcome.lines.map { $0.isEmpty ? "" : indentation + $0 }
      )
    }
    return document
  }

  /// Fails with the lines that differ from the current form, or writes that if `REWRITE=1`.
  func expect(becoming current: Document) throws {
    guard current.lines != lines else { return }
    guard !Self.isRewriting else { return try current.write() }
    let changes = current.lines.difference(from: lines).map { change in
      switch change {
      case .remove(let number, let line, _): "\(number + 1) - \(line)"
      case .insert(let number, let line, _): "\(number + 1) + \(line)"
      }
    }
    let advice = "\(path) is stale; REWRITE=1 swift test --filter ManualTests writes it anew"
    Issue.record("\(([advice] + changes).joined(separator: "\n"))")
  }
}
