import Foundation
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct DeadlineTests {
  @Test func `every suite has a deadline`() throws {
    let paths = try Repository.files(below: "Tests").filter { $0.hasSuffix(".swift") }
    let wrong = try paths.filter { path in
      try String(contentsOfFile: Repository.path(path), encoding: .utf8)
        .components(separatedBy: "\n@Suite").dropFirst()
        .contains { !$0.prefix { $0 != "{" }.contains(".deadline") }
    }
    expectNone(wrong, "write @Suite(.deadline) in:")
  }

  @Test func `a test that hangs ends the run with its name`() async {
    let result = await #expect(processExitsWith: .exitCode(1), observing: [\.standardErrorContent])
    {
      unsafe setenv("ASSAY_HANG_SECONDS", "0", 1)
      await Deadline.watch("a quick one") {}
      await Deadline.watch("the sleeper") { sleep(600) }
    }
    let text = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
    #expect(text == "this test has not ended: the sleeper\n")
  }
}
