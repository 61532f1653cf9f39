import Environment
import SystemIO
import TestRunning
import Testing

/// Starts a script in a folder, behind a gate.
private func start(_ script: String, in scratch: ScratchDirectory) throws -> ChildProcess {
  let words = ["/bin/sh", "-c", "cd '\(scratch.path)' && \(script)"]
  return try ChildProcess(words, log: scratch("log"), isGated: true)
}

/// Whether the kernel gives gates to this process; some sandboxes do not.
private func hasGates() throws -> Bool {
  let scratch = try ScratchDirectory()
  return try withExtendedLifetime(scratch) { try start(":", in: scratch).gate != nil }
}

extension ChildProcess {
  /// Waits for the next call at its gate; nil if it ends first.
  fileprivate func nextCall() -> CallGate.Call? {
    while ending == nil {
      if let call = gate?.take() { return call }
      SystemThread.sleep(milliseconds: 1)
    }
    return nil
  }
}

@Suite(.deadline, .enabled(if: try hasGates(), "needs the notifications of seccomp"))
struct CallGateTests {
  @Test func `a gate shows the syncs, renames and output of a program and of its children`() throws
  {
    let scratch = try ScratchDirectory()
    let process = try start(": > a && sync a && mv a b && echo done >&2", in: scratch)
    var calls: [String] = []
    while let call = process.nextCall() {
      calls.append("\(call.kind) \(call.text.split(separator: "/").last ?? "")")
      process.gate?.pass(call)
    }
    #expect(calls == ["sync a", "rename b", "output done\n"])
    #expect(process.ending == .status(0))
    #expect(try DiskFileSystem().status(scratch("log")).byteCount == 5)
  }

  @Test func `a call has no effect until it is passed`() throws {
    let (scratch, files) = (try ScratchDirectory(), DiskFileSystem())
    let process = try start(": > a && mv a b", in: scratch)
    let call = try #require(process.nextCall())
    SystemThread.sleep(milliseconds: 50)
    #expect(try !files.exists(scratch("b")))
    process.gate?.pass(call)
    #expect(process.nextCall() == nil)
    #expect(try files.exists(scratch("b")))
  }

  @Test func `a program that is killed at its gate never makes the call`() throws {
    let scratch = try ScratchDirectory()
    let process = try start(": > a && exec mv a b", in: scratch)
    let call = try #require(process.nextCall())
    process.kill()
    process.gate?.pass(call)
    #expect(process.ending == .signal(9))
    #expect(try !DiskFileSystem().exists(scratch("b")))
  }
}
