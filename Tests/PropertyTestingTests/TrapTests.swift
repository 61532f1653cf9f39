import PropertyTesting
import TestRunning
import Testing

@Suite(.deadline)
struct TrapTests {
  @Test func `a case that traps is named with its law and its seed`() async throws {
    let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
      try Law("no number is large") { precondition($0.int(in: 0...1_000) < 900) }.check()
    }
    let text = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
    #expect(text.contains("the law traps: no number is large\n  ASSAY_SEED=0x"), "\(text)")
  }
}
