internal import EtcdSimulation
import TestRunning
internal import Testing

private func grant(_ start: Int, _ success: Int = .max) -> Guest.PermissionChange {
  .init(isGrant: true, start: start, success: success)
}

private func revocation(_ start: Int, _ success: Int = .max) -> Guest.PermissionChange {
  .init(isGrant: false, start: start, success: success)
}

/// Returns whether a request that is sent at 10 may be permitted, denied, or both.
private func answers(after changes: Guest.PermissionChange...) -> [Bool] {
  [true, false].filter { Guest.isExplained(isPermitted: $0, sentAt: 10, by: changes) }
}

@Suite(.deadline)
struct GuestTests {
  @Test func `the last confirmed change decides what the guest is permitted`() {
    #expect(answers() == [false])
    #expect(answers(after: grant(1, 2)) == [true])
    #expect(answers(after: grant(1, 2), revocation(3, 4)) == [false])
    #expect(answers(after: grant(1, 2), revocation(3, 4), grant(5, 6)) == [true])
  }

  @Test func `a change that overlaps the request or its opposite allows both answers`() {
    #expect(answers(after: grant(1, 2), revocation(9, 11)) == [true, false])
    #expect(answers(after: grant(1, 4), revocation(2, 3)) == [true, false])
  }

  @Test func `a change without an answer may take effect at any later time, or never`() {
    #expect(answers(after: grant(1), revocation(3, 4)) == [true, false])
    #expect(answers(after: revocation(1), grant(3, 4)) == [true, false])
  }
}
