internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct linearizability {
  @Test func `a history of a register holds if one of all orders explains it`() throws {
    try LinearizabilityLaws.registers().sample()
  }

  @Test func `a history of a text holds if one of all orders explains it`() throws {
    try LinearizabilityLaws.texts().sample()
  }

  @Test func `a history of a key space holds if one of all orders explains it`() throws {
    try LinearizabilityLaws.keySpaces().sample()
  }

  @Test func `a long history of a correct register is linearizable`() throws {
    try LinearizabilityLaws.longRegisters().sample()
  }

  @Test func `a long history of a correct text is linearizable`() throws {
    try LinearizabilityLaws.longTexts().sample()
  }

  @Test func `a long history of a correct key space is linearizable`() throws {
    try LinearizabilityLaws.longKeySpaces().sample()
  }
}
