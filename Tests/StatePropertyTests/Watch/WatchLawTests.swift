internal import PropertyTesting
internal import StateLaws
internal import Testing

@Suite
struct `watch` {
  @Test func `watchers are told what happened, once, in order and whole`() throws {
    try WatchLaws.guarantees().check()
  }

  @Test func `what watchers are told from rows is what transactions did`() throws {
    try WatchLaws.store().check()
  }

  @Test func `the watchers of a stream have different ids`() throws {
    try WatchLaws.ids().check()
  }

  @Test func `a key is found in the ranges it lies in`() throws {
    try WatchLaws.tree().check()
  }
}
