internal import DataDirCheck
internal import EtcdMessages
package import Findings
internal import ProtoWire
internal import SchemaFormat
internal import SnapFormat

/// Damage to a cluster of three members that only a comparison shows.
package struct MembersRecipe: Sendable {
  /// A directory of the cluster.
  package struct Directory: Sendable {
    /// Its path.
    package var path: String
    /// Its contents.
    package var image: MemberImage
    /// Whether it has only the database, as a backup does.
    var isBackup = false
  }

  /// The problem that must be found.
  package let problem: Problem
  /// Description of the damage.
  package let name: String
  /// The directory that the finding must name.
  package let place: String
  private let damage: @Sendable (inout [Directory]) -> Void

  /// Describes damage to the directories `m1`, `m2` and `m3`.
  package init(
    _ problem: Problem,
    _ name: String,
    at place: String,
    damage: @escaping @Sendable (inout [Directory]) -> Void
  ) {
    self.problem = problem
    self.name = name
    self.place = place
    self.damage = damage
  }

  /// Three members that have applied the whole log.
  package static var healthy: [Directory] {
    MemberImage.members.enumerated().map { place, member in
      var image = MemberImage()
      image.metadata = MemberMetadata(nodeID: member.id, clusterID: 0xc1)
      return Directory(path: "m\(place + 1)", image: image)
    }
  }

  /// The directories after the damage.
  package var directories: [Directory] {
    var directories = Self.healthy
    damage(&directories)
    return directories
  }

  /// Files of some directories, by path.
  package static func files(of directories: [Directory]) -> [String: [UInt8]] {
    var files: [String: [UInt8]] = [:]
    for directory in directories {
      guard !directory.isBackup else {
        files[directory.path] = directory.image.database()
        continue
      }
      for (path, bytes) in directory.image.files() { files["\(directory.path)/\(path)"] = bytes }
    }
    return files
  }

  /// The files after the damage, by path.
  package func files() -> [String: [UInt8]] { Self.files(of: directories) }
}

extension MembersRecipe {
  /// Every recipe.
  package static let all: [MembersRecipe] = logs + rows + quorums + copies + strangers

  private static let logs = [
    MembersRecipe(.logsDiffer, "a committed entry differs in one log", at: "m3") {
      $0[2].image.replacePut(at: 11, value: "another")
    }
  ]

  private static let rows = [
    MembersRecipe(.rowsDiffer, "a value differs in one database", at: "m3") {
      $0[2].image.changeValue(of: 6)
    },
    MembersRecipe(.rowsDiffer, "a row of the first database is missing", at: "m1") {
      $0[0].image.removeRow(5)
    },
    MembersRecipe(.revisionsDiffer, "the last entries were applied twice", at: "m3") {
      for revision: Int64 in 9...11 { $0[2].image.addRow(revision) }
    },
    MembersRecipe(.bucketsDiffer, "a lease is only in one database", at: "m2") {
      let lease = Lease.with {
        $0.id = 6
        $0.ttl = 60
      }
      $0[1].image.buckets["lease"]?[bigEndian(6)] = lease.encoded(as: .gogo)
    },
  ]

  private static let quorums = [
    MembersRecipe(.commitOnMinority, "two members lost their last entries", at: "m1") {
      for place in 1...2 { $0[place].image.rollBack(to: 9) }
    },
    MembersRecipe(.behindBackup, "all members were rolled back", at: "m1.db") {
      $0.append(Directory(path: "m1.db", image: $0[0].image, isBackup: true))
      for place in 0...2 { $0[place].image.rollBack(to: 9) }
    },
    MembersRecipe(.voteMissing, "two members lost their votes", at: "m2") {
      for place in 1...2 { $0[place].image.setVotes(0) }
    },
  ]

  private static let copies = [
    MembersRecipe(.olderCopy, "there is an older copy of a member", at: "m1-old") {
      var copy = $0[0]
      copy.path = "m1-old"
      copy.image.rollBack(to: 9)
      $0.append(copy)
    },
    MembersRecipe(.sameCopy, "there are two equal copies of a member", at: "m2-copy") {
      var copy = $0[1]
      copy.path = "m2-copy"
      $0.append(copy)
    },
    MembersRecipe(.secondHistory, "a copy of a member ran and wrote other entries", at: "m2-copy") {
      var copy = $0[1]
      copy.path = "m2-copy"
      copy.image.replacePut(at: 12, value: "another")
      $0.append(copy)
    },
  ]

  private static let strangers = [
    MembersRecipe(.foreignCluster, "a member has another cluster id", at: "m3") {
      $0[2].image.metadata = MemberMetadata(nodeID: 0x3c, clusterID: 0xc2)
    },
    MembersRecipe(.restoredAlone, "a member was restored, and the others continued", at: "m3") {
      $0[2].image.restore()
    },
    MembersRecipe(.removedMember, "a member was removed", at: "m3") {
      for place in 0...1 {
        $0[place].image.append(.removeNode, 0x3c)
        $0[place].image.records.append(.state(HardState(term: 2, vote: 0x1a, commit: 13)))
        $0[place].image.remove("members", "3c")
        $0[place].image.set("members_removed", "3c", Array("removed".utf8))
        $0[place].image.setVoters([0x1a, 0x2b])
      }
    },
  ]
}

extension MemberImage {
  /// Replaces log and database by their state at an earlier entry, like a disk that lost synced
  /// writes.
  package mutating func rollBack(to index: UInt64) {
    rollBackDatabase(to: index)
    records = records.compactMap { record in
      switch record {
      case .entry(let entry): return entry.index <= index ? record : nil
      case .snapshot(let snapshot): return snapshot.index <= index ? record : nil
      case .state(let state):
        return .state(
          HardState(term: state.term, vote: state.vote, commit: min(state.commit, index))
        )
      }
    }
    for snapshot in Self.snapshotIndexes where snapshot > index {
      removeFile(Self.snapshotName(index: snapshot))
    }
  }

  /// Changes the value that an entry puts, in the log and in the database.
  package mutating func replacePut(at index: UInt64, value: String) {
    replacePut(at: index, value: Array(value.utf8))
  }

  /// Changes the bytes that an entry puts, in the log and in the database.
  package mutating func replacePut(at index: UInt64, value: [UInt8]) {
    let revision = Int64(index) - Self.revisionOffset
    let key = Array("key-\(revision)".utf8)
    let row = KeyValue.with {
      $0.key = key
      $0.value = value
      $0.createRevision = revision
      $0.modRevision = revision
      $0.version = 1
    }
    buckets["key"]?[RevisionKey(revision: Revision(main: revision)).encoded] =
      row.encoded(as: .gogo)
    records = records.map { record in
      guard case .entry(let entry) = record, entry.index == index else { return record }
      let put = PutRequest.with {
        $0.key = key
        $0.value = value
      }
      let data = InternalRaftRequest(.put(put)).encoded(as: .gogo)
      return .entry(Entry(type: .normal, term: entry.term, index: index, data: data))
    }
  }

  /// Changes a byte of the value that a revision wrote.
  package mutating func changeValue(of revision: Int64) {
    let key = RevisionKey(revision: Revision(main: revision)).encoded
    guard let count = buckets["key"]?[key]?.count else { return }
    buckets["key"]?[key]?[count - 1] ^= 1
  }

  /// Adds a row that no entry of the log made.
  package mutating func addRow(_ revision: Int64) {
    let row = KeyValue.with {
      $0.key = Array("again-\(revision)".utf8)
      $0.createRevision = revision
      $0.modRevision = revision
      $0.version = 1
    }
    buckets["key"]?[RevisionKey(revision: Revision(main: revision)).encoded] =
      row.encoded(as: .gogo)
  }

  /// Changes the image to the result of `etcdutl snapshot restore`: the log has only the entries
  /// that add the members.
  package mutating func restore() {
    let index = UInt64(Self.members.count)
    records = Array(records.prefix(Self.members.count))
    records.append(.state(HardState(term: 1, vote: 0x1a, commit: index)))
    records.append(.snapshot(WALSnapshot(index: index, term: 1, confState: Self.confState)))
    snapFiles = [
      (SnapName.snapshotFile(term: 1, index: index), Self.snapshot(index: index, term: 1))
    ]
    set("meta", MetaKey.consistentIndex.rawValue, bigEndian(index))
    set("meta", MetaKey.term.rawValue, bigEndian(1))
  }

  /// Removes the row that a revision wrote.
  package mutating func removeRow(_ revision: Int64) {
    buckets["key"]?[RevisionKey(revision: Revision(main: revision)).encoded] = nil
  }
}
