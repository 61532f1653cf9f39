internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `watch` {
  @Test func `watchers are told what happened, once, in order and whole`() throws {
    try WatchLaws.guarantees().sample()
  }

  @Test func `what watchers are told from rows is what transactions did`() throws {
    try WatchLaws.store().sample()
  }

  @Test func `the watchers of a stream have different ids`() throws {
    try WatchLaws.ids().sample()
  }

  @Test func `a key is found in the ranges it lies in`() throws {
    try WatchLaws.tree().sample()
  }
}
