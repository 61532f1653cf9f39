internal import PropertyTesting

/// What happens to a member during a chore.
enum Trouble {
  /// At a moment, the process is killed, loses power or is paused.
  case blow(LiveFault, at: Moment, skipping: Int)
  /// At a moment, one thread stands still, while the member is given another chore.
  case stall(at: Moment, skipping: Int, meanwhile: Chore)
  /// Each sync and rename of a file takes so long, and the member gets its chore twice.
  case slowDisk(Moment.File, milliseconds: Int)

  /// Draws trouble for a chore.
  init(during chore: Chore, _ dice: Dice) {
    let call = dice.element(of: chore.calls)
    let skipCount = dice.int(in: 0...call.count - 1)
    let blow = dice.element(of: [LiveFault.kill, .kill, .powerCut, .powerCut, .powerCut, .pause])
    // Most that can overlap with another chore happens while a snapshot replaces the database.
    let shares = chore == .snapshot ? (blows: 4, stalls: 5) : (blows: 8, stalls: 1)
    switch dice.int(in: 1...10) {
    case ...shares.blows where dice.oneIn(chore == .requests ? 8 : 2):
      self = .blow(blow, at: .message(dice.element(of: chore.messages)), skipping: 0)
    case ...shares.blows: self = .blow(blow, at: call.moment, skipping: skipCount)
    case ...(shares.blows + shares.stalls):
      // Never at a message, because that would stop every other thread that logs.
      let other = dice.element(of: [chore, .compaction, .defragmentation, .defragmentation])
      self = .stall(at: call.moment, skipping: skipCount, meanwhile: other)
    default:
      let file = dice.element(of: [Moment.File.log, .database, .database])
      self = .slowDisk(file, milliseconds: dice.element(of: [50, 5_000]))
    }
  }
}
