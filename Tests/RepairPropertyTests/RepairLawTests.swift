import Foundation
import PropertyTesting
import RepairLaws
import SchemaFormat
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline)
struct `repair under damage` {
  @Test func `a repair names every acknowledged write that it loses`() throws {
    try RepairLaws.alone().sample()
  }

  @Test func `a repair of lost pages names every write that it loses`() throws {
    try RepairLaws.pages().sample()
  }

  @Test func `a repair names the leases, users and roles that it loses`() throws {
    try RepairLaws.buckets().sample()
  }

  @Test func `a repair of a flipped bit names all that it has harmed`() throws {
    try RepairLaws.bits().sample()
  }

  @Test func `a repair of a log that ends early names every write that it loses`() throws {
    try RepairLaws.ends().sample()
  }

  @Test func `a repair of files from different times names every write that it loses`() throws {
    try RepairLaws.mixedFiles().sample()
  }

  @Test func `a repair of a foreign database names every write that it loses`() throws {
    try RepairLaws.foreignDatabase().sample()
  }

  @Test func `a repair keeps the history that is chosen, and names the other`() throws {
    try RepairLaws.keptHistory().sample()
  }

  @Test func `the proof names whatever is taken out of a result`() throws {
    try RepairLaws.tamperedResult().sample()
  }

  @Test func `the proof tells entries by their terms, too`() throws {
    try RepairLaws.overwrittenRun().sample()
  }

  @Test func `the proof lets no member back without a commit that only one other has`() throws {
    try RepairLaws.forgottenCommit().sample()
  }

  @Test func `no member is discarded in silence that alone has a key`() throws {
    try RepairLaws.replacedMember().sample()
  }

  @Test func `the proof links no WAL to the database of a twin`() throws {
    try RepairLaws.foreignBase().sample()
  }

  @Test func `a repair of one damage has the grade that it gives itself`() throws {
    try RepairLaws.singleDamage().sample()
  }

  @Test func `a repair after a long life has the grade that it gives itself`() throws {
    try RepairLaws.longLife().sample()
  }

  @Test func `a repair keeps or names the writes in the file of a defragmentation`() throws {
    try RepairLaws.defragmented().sample()
  }

  @Test func `no write is dropped while an intact chain of entries leads to it`() throws {
    try RepairLaws.blackout().sample()
  }

  @Test func `any member that goes on alone is whole only if it has every write`() throws {
    try RepairLaws.anySurvivor().sample()
  }

  @Test func `a repair after a restore or a forced start names every write that it loses`() throws {
    try RepairLaws.hiddenPast().sample()
  }

  @Test func `a repair after a start on the damage names every key that it loses`() throws {
    try RepairLaws.restarted().sample()
  }

  @Test func `a backup shows every key that etcd has lost and compacted`() throws {
    try RepairLaws.lostRows().sample()
  }

  @Test func `files from before a repair change no key of the next one unnamed`() throws {
    try RepairLaws.repairedTwice().sample()
  }

  @Test func `a database from before a repair undoes no later write unnamed`() throws {
    try RepairLaws.undoneRepair().sample()
  }

  @Test func `an export or a backup without a warning has every acknowledged write`() throws {
    try RepairLaws.copies().sample()
  }

  @Test func `backups from before a rollback change no key of a repair unnamed`() throws {
    try RepairLaws.rolledBack().sample()
  }

  @Test func `a repaired member forgets no entry that a quorum relies on`() throws {
    try RepairLaws.laggingPeer().sample()
  }

  @Test func `a repair keeps no entry that a later leader has overwritten`() throws {
    try RepairLaws.deposedLeader().sample()
  }

  @Test func `a repair takes a damaged user from a whole WAL`() throws {
    try RepairLaws.users().sample()
  }

  @Test func `a member that goes on alone names every write that it loses`() throws {
    try RepairLaws.survivor().sample()
  }

  @Test func `a repair to a revision has its keys, and names all later changes`() throws {
    try RepairLaws.moments().sample()
  }

  @Test func `a repair with the other members loses nothing that they have`() throws {
    try RepairLaws.withPeers().sample()
  }

  @Test func `a further source never makes the result worse`() throws {
    try RepairLaws.furtherSource().sample()
  }

  @Test func `a consistent repair gives a state that existed`() throws {
    try RepairLaws.consistent().sample()
  }

  @Test func `auth, repeated values and larger transactions hide no loss`() throws {
    try RepairLaws.alone(.varied, cases: 10).sample()
  }

  @Test(.enabled(if: triesAllCases, "it takes minutes in a debug build; set ASSAY_ALL_CASES"))
  func `a failing case shrinks to a few writes and one damage, and prints them`() throws {
    let forgetful = LedgerServer([.key]) { _ in [:] }
    let law = RepairLaws.alone(server: forgetful)
    let found = try #require(
      (1...20).lazy.compactMap { law.search(seed: 1, case: $0, shrinkRuns: 200) }.first
    )
    let writes = found.notes.count { $0.contains(/entry \d+:/) }
    let damages = found.notes.count { $0.contains(": m1") }
    #expect((1...4).contains(writes) && damages <= 1 && found.foundChoiceCount > 100, "\(found)")
  }

  @Test(.enabled(if: triesAllCases, "it takes minutes in a debug build; set ASSAY_ALL_CASES"))
  func `ASSAY_KEEP gets the files of the shrunk case`() async {
    await #expect(processExitsWith: .success) {
      let scratch = try Scratch()
      _ = unsafe setenv("ASSAY_KEEP", scratch.path("kept"), 1)
      let law = RepairLaws.alone(server: LedgerServer([.key]) { _ in [:] })
      let found = try #require(
        (1...20).lazy.compactMap { law.search(seed: 1, case: $0, shrinkRuns: 200) }.first
      )
      let keys = { (text: String) in Set(text.matches(of: /\/k\/\d+/).map { String($0.0) }) }
      let paths = try FileManager.default.subpathsOfDirectory(atPath: scratch.path("kept"))
      let bytes = paths.compactMap {
        FileManager.default.contents(atPath: scratch.path("kept/" + $0))
      }
      let stored = keys(String(decoding: bytes.joined(), as: UTF8.self))
      #expect(!stored.isEmpty && stored.isSubset(of: keys(found.notes.joined(separator: " "))))
    }
  }

  @Test(arguments: try RareCase.sample())
  func `the laws hold in cases that a random run seldom draws`(rare: RareCase) {
    let failure = rare.law.search(seed: rare.seed, case: rare.number, shrinkRuns: 0)
    #expect(failure == nil)
  }
}
