internal import PropertyTesting
internal import StateLaws
import TestRunning
internal import Testing

@Suite(.deadline)
struct `v2 store` {
  @Test func `requests do what they do on a map of paths`() throws {
    try StoreV2Laws.requests().sample()
  }

  @Test func `a watcher sees the events since its index`() throws {
    try StoreV2Laws.watchers().sample()
  }

  @Test func `members with one log hold the same nodes`() throws {
    try StoreV2Laws.members().sample()
  }
}
