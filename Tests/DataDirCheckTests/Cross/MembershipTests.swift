import DamageRecipes
import DataDirAdvice
import DataDirCheck
import Environment
import EtcdMessages
import Findings
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct MembershipTests {
  private static let joined = MemberRecord(
    id: 0x4d,
    peerURLs: ["http://10.0.0.77:2380"],
    isPromote: false
  )
  private static let stored = MemberRecord(id: joined.id, peerURLs: joined.peerURLs)
  private static let promotion = MemberRecord(id: joined.id, isPromote: true)

  /// The observed values of all C5 findings for an image.
  private func findings(_ change: (inout MemberImage) -> Void) throws -> [String] {
    var image = MemberImage()
    change(&image)
    return try Inspection(InMemoryFileSystem(image.files())).findings
      .filter { $0.problem.id == "C5" }.map(\.observed)
  }

  /// A new member that waits for the leader's snapshot has only its term in the WAL.
  @Test(arguments: [(UInt64(1), Severity.error), (2, .warning)])
  func `a WAL without entries is no error once the member has heard of an election`(
    term: UInt64,
    severity: Severity
  ) throws {
    var image = MemberImage()
    (image.records, image.snapFiles) = ([.state(HardState(term: term, vote: 0, commit: 0))], [])
    image.buckets = image.buckets.mapValues { _ in [:] }
    let found = try Verifier(InMemoryFileSystem(image.files()), runner: SerialRunner()).verify("")
      .findings
    #expect(found.filter { $0.problem == .noVoter }.map(\.severity) == [severity])
  }

  @Test func `a new member that was killed while it got a snapshot has no error`() throws {
    var image = MemberImage()
    let snapshots = image.records.filter { if case .snapshot = $0 { true } else { false } }
    try #require(!snapshots.isEmpty)
    image.records = [.state(HardState(term: 2, vote: 0, commit: 0))] + snapshots
    image.buckets = image.buckets.mapValues { _ in [:] }
    let found = try Verifier(InMemoryFileSystem(image.files()), runner: SerialRunner()).verify("")
      .findings
    #expect(found.filter { $0.problem == .noVoter }.map(\.severity) == [.warning])
  }

  @Test func `a member that joined is in the database`() throws {
    let found = try findings { image in
      image.append(.addNode, 0x4d, Self.joined)
      image.set(Self.stored)
      image.setVoters([0x1a, 0x2b, 0x3c, 0x4d])
    }
    #expect(found == [])
  }

  @Test func `a member that joined but is not in the database is reported`() throws {
    let found = try findings { image in
      image.append(.addNode, 0x4d, Self.joined)
      image.setVoters([0x1a, 0x2b, 0x3c, 0x4d])
    }
    #expect(found == ["no member 4d"])
  }

  @Test func `a learner that was promoted is a voter`() throws {
    let found = try findings { image in
      image.append(.addLearnerNode, 0x4d, Self.joined)
      image.append(.addNode, 0x4d, Self.promotion)
      image.set(Self.stored)
      image.setVoters([0x1a, 0x2b, 0x3c, 0x4d])
    }
    #expect(found == [])
  }

  /// etcd#19557: 3.5.1 to 3.5.19 do not write the promotion to the database.
  @Test func `a learner whose promotion was lost is reported`() throws {
    let found = try findings { image in
      image.append(.addLearnerNode, 0x4d, Self.joined)
      image.append(.addNode, 0x4d, Self.promotion)
      var learner = Self.stored
      learner.isLearner = true
      image.set(learner)
      image.setVoters([0x1a, 0x2b, 0x3c, 0x4d])
    }
    #expect(found == ["a learner"])
  }

  @Test func `a removed member is not in the database`() throws {
    let gone = try findings { image in
      image.append(.removeNode, 0x3c)
      image.remove("members", "3c")
      image.set("members_removed", "3c", Array("removed".utf8))
      image.setVoters([0x1a, 0x2b])
    }
    #expect(gone == [])
    let kept = try findings { image in
      image.append(.removeNode, 0x3c)
      image.setVoters([0x1a, 0x2b])
    }
    #expect(kept == ["member 3c"])
  }

  private static let refused: [(ConfChangeType, UInt64, MemberRecord?)] = [
    (.addNode, 0x1a, MemberRecord(id: 0x1a, peerURLs: ["http://x"])),
    (.addNode, 0x5e, MemberRecord(id: 0x5e, peerURLs: ["http://10.0.0.26:2380"])),
    (.addNode, 0x1a, MemberRecord(id: 0x1a, isPromote: true)),
    (.removeNode, 0x99, nil),
    (.updateNode, 0x99, MemberRecord(id: 0x99)),
    (.removeNode, 0, nil),
  ]

  @Test(arguments: refused)
  func `a change that etcd refuses changes nothing`(
    type: ConfChangeType,
    id: UInt64,
    context: MemberRecord?
  ) throws {
    let found = try findings { $0.append(type, id, context) }
    #expect(found == [])
  }

  @Test func `a removed id cannot join again`() throws {
    let found = try findings { image in
      image.append(.removeNode, 0x3c)
      image.append(.addNode, 0x3c, MemberImage.members[2])
      image.remove("members", "3c")
      image.set("members_removed", "3c", Array("removed".utf8))
      image.setVoters([0x1a, 0x2b])
    }
    #expect(found == [])
  }

  @Test func `peer URLs follow an update`() throws {
    let moved = MemberRecord(id: 0x2b, peerURLs: ["http://moved:2380"])
    let followed = try findings { image in
      image.append(.updateNode, 0x2b, moved)
      image.set(moved)
    }
    #expect(followed == [])
    let stale = try findings { $0.append(.updateNode, 0x2b, moved) }
    #expect(stale == ["peer URLs http://10.0.0.43:2380"])
  }

  @Test func `names and client URLs may be missing`() throws {
    let found = try findings { image in
      for member in MemberImage.members {
        image.set(MemberRecord(id: member.id, peerURLs: member.peerURLs))
      }
    }
    #expect(found == [])
  }

  @Test func `members that were written before the consistent index are not reported`() throws {
    let found = try findings { image in
      image.append(.addNode, 0x4d, Self.joined)
      image.set(Self.stored)
      image.setVoters([0x1a, 0x2b, 0x3c, 0x4d])
      image.set("meta", MetaKey.consistentIndex.rawValue, bigEndian(MemberImage.lastIndex))
    }
    #expect(found == [])
  }
}
