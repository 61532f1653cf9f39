import Applying
import EtcdMember
import Foundation
import MemberDriver
import SchemaFormat
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// Real etcd goes on where our `Member` has stopped, and the other way round.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RunningMemberTests {
  private let disk = DiskFileSystem()

  private func member(_ release: Release, _ path: String) throws -> LoneMember {
    try LoneMember(in: disk, path) {
      $0.release = SemanticVersion(release.rawValue) ?? $0.release
      $0.snapshotCount = 20
      $0.catchUpEntryCount = 5
    }
  }

  @Test(arguments: Release.allCases)
  func `a server and our member take turns on one data directory`(release: Release) throws {
    let scratch = try Scratch()
    let path = scratch.path("data")
    try disk.createDirectory(path)
    for round in 1...2 {
      let ours = try member(release, path)
      for number in 0..<50 { try ours.put("ours/\(round)/\(number % 9)", "\(number)") }
      let (revision, hash) = (ours.member.machine.revision, try ours.member.machine.hashKV())
      try ours.member.stop()
      let theirs = try Peer(release, data: path, options: ["--snapshot-count", "20"])
      var facts = try theirs.facts()
      #expect(facts.revision == revision)
      #expect(facts.hashKV == hash)
      for number in 0..<30 { try theirs.control("put", "theirs/\(number % 9)", "\(number)") }
      // It commits within 100 ms.
      Thread.sleep(forTimeInterval: 0.5)
      facts = try theirs.facts()
      theirs.kill()
      let again = try member(release, path)
      #expect(again.member.machine.revision == facts.revision)
      #expect(try again.member.machine.hashKV() == facts.hashKV)
      try again.member.stop()
    }
  }
}
