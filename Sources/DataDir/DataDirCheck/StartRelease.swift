package import SchemaFormat

/// Patch releases of one minor version that start a data directory in the same way.
///
/// Most differences are between minor versions. If the patch releases of a minor version differ, it
/// has several ranges. Forecasts of neighboring ranges are joined again if they are the same.
package struct StartRelease: Equatable, Sendable {
  /// Minor versions with a forecast; 2.3 stands for all of 2.x, and 3.8 for all later ones.
  package enum Line: Int, CaseIterable, Comparable, Sendable {
    /// A minor version.
    case v2_3, v3_4, v3_5, v3_6, v3_7, v3_8

    /// Cluster version of this minor version.
    package var version: SemanticVersion {
      switch self {
      case .v2_3: SemanticVersion(major: 2, minor: 3)
      case .v3_4: SemanticVersion(major: 3, minor: 4)
      case .v3_5: SemanticVersion(major: 3, minor: 5)
      case .v3_6: SemanticVersion(major: 3, minor: 6)
      case .v3_7: SemanticVersion(major: 3, minor: 7)
      case .v3_8: SemanticVersion(major: 3, minor: 8)
      }
    }

    /// Creates the line of a version; 3.0 to 3.3 count as 3.4, and all versions after 3.8 as 3.8.
    package init(major: Int, minor: Int) {
      guard major >= 3 else {
        self = .v2_3
        return
      }
      switch minor {
      case ...4: self = .v3_4
      case 5: self = .v3_5
      case 6: self = .v3_6
      case 7: self = .v3_7
      case _: self = .v3_8
      }
    }

    /// First patch release of each range with the same behavior.
    fileprivate var firstPatches: [Int] {
      switch self {
      case .v3_4: [0, 21, 24, 31]
      case .v3_5: [0, 3, 5, 7, 8, 12, 26]
      case .v2_3, .v3_6, .v3_7, .v3_8: [0]
      }
    }

    package static func < (left: Line, right: Line) -> Bool { left.rawValue < right.rawValue }
  }

  /// Minor version.
  package var line: Line
  /// Patch releases of it.
  package var patches: ClosedRange<Int>

  /// Every range, oldest first.
  package static let all: [StartRelease] = Line.allCases.flatMap { (line: Line) -> [StartRelease] in
    let firsts = line.firstPatches
    return firsts.indices.map { place in
      let last = place + 1 < firsts.count ? firsts[place + 1] - 1 : Int.max
      return StartRelease(line: line, patches: firsts[place]...last)
    }
  }

  /// Whether the release has a change that came to 3.4 and 3.5 with these patch releases; `.max`
  /// means that it never did.
  private func isSince(_ patchOf3_4: Int, _ patchOf3_5: Int) -> Bool {
    switch line {
    case .v2_3: false
    case .v3_4: patches.lowerBound >= patchOf3_4
    case .v3_5: patches.lowerBound >= patchOf3_5
    case .v3_6, .v3_7, .v3_8: true
    }
  }

  /// How servers handle a frame that is longer than the rest of its file.
  ///
  /// > Source: upstream `server/storage/wal/decoder.go`, `decodeRecord`, since 3.5.5 and 3.5.7.
  var longFrames: LongFrames {
    if isSince(.max, 7) { return .areTorn }
    return isSince(.max, 5) ? .areRefused : .areRefusedFrom10MiB
  }

  /// Ways to handle a frame that is longer than the rest of its file.
  enum LongFrames: Equatable, Sendable {
    /// It counts as a torn write, whatever its length is.
    case areTorn
    /// An error.
    case areRefused
    /// An error if the length is 10 MiB or more.
    case areRefusedFrom10MiB
  }

  /// Whether bolt checks page numbers and the order of keys when it opens a database.
  ///
  /// > Source: upstream `go.mod`: bbolt 1.3.7 or later.
  package var checksKeyOrder: Bool { isSince(24, 8) }

  /// Whether the permissions of all users are read at start.
  ///
  /// > Source: upstream `server/auth/store.go`, `NewAuthStore`, `refreshRangePermCache`.
  package var readsUsers: Bool { isSince(21, 5) }

  /// Whether all leases are read, not only those with a positive id.
  ///
  /// > Source: upstream `server/lease/lessor.go`, `unsafeGetAllLeases`.
  package var readsAllLeases: Bool { isSince(20, 3) }

  /// Whether the server hangs instead of panicking about a lease if there is no snapshot.
  ///
  /// It closes the database first, and this waits for a lock that the panicking code still holds.
  ///
  /// > Source: upstream `server/etcdserver/server.go`, `NewServer`, `snapshot, err =`, up to 3.5.
  package var hangsOverLeases: Bool { isSince(0, 12) && line <= .v3_5 }

  /// Whether bucket `members` is read at start, even if only to delete removed members.
  ///
  /// > Source: upstream `server/etcdserver/api/membership/cluster.go`, `UpdateAttributes`.
  package var readsStoredMembers: Bool { isSince(.max, 26) }

  /// Whether the consistent index stays the same while its term is below the stored term.
  ///
  /// > Source: upstream `server/etcdserver/cindex/cindex.go`, `onlyGrow`, 3.5.0 to 3.5.2.
  package var keepsHigherTerm: Bool { line == .v3_5 && patches.lowerBound < 3 }

  /// Whether the server reads `.snap` files at start; since 3.7 it uses the snapshot records of the
  /// log.
  package var readsSnapshotFiles: Bool { line < .v3_7 }

  /// Whether members and cluster version come from the database and not from the v2 store.
  package var trustsDatabase: Bool { line >= .v3_6 }
}
