internal import ByteCoding
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// C5: compares bucket `members` and the ConfState with the log.
///
/// > Source: formats.md §6.1, §4.4; problems.md, etcd#19557 and etcd#20793.
extension CrossCheck {
  /// Compares members without names and client URLs, because 3.5.1 to 3.5.19 lose those of the
  /// first members.
  mutating func checkMembers(
    _ backend: BackendFacts,
    _ rows: [MemberRecord],
    _ states: [MembershipState]
  ) {
    guard backend.isWhole, let expected = states.first,
      !states.contains(where: { agrees(rows, with: $0) })
    else { return }
    for member in rows {
      if let other = expected.members[member.id] {
        checkAttributes(
          backend,
          member,
          other,
          wasMoved: expected.movedLearners.contains(member.id)
        )
      } else {
        addExtra(backend, member, wasRemoved: expected.removed.contains(member.id))
      }
    }
    // If 3.4 restored the backup, the database gets its members at the first start, in a later
    // commit.
    guard wal?.restorePoint == nil || backend.schemaVersion?.minor != 4 else { return }
    let known = Set(rows.map(\.id))
    for id in expected.members.keys.sorted() where !known.contains(id) {
      add(
        .membersDiffer,
        at: memberPlace(backend, id),
        observed: "no member \(hexadecimal(id))",
        expected: "member \(hexadecimal(id)), which the WAL added and never removed",
        severity: backend.memberSeverity,
        consequence: backend.memberConsequence
      )
    }
  }

  private func agrees(_ rows: [MemberRecord], with state: MembershipState) -> Bool {
    guard rows.count == state.members.count else { return false }
    return rows.allSatisfy { row in
      guard let member = state.members[row.id] else { return false }
      return row.isLearner == member.isLearner && sameURLs(row, member)
    }
  }

  /// Whether peer URLs are the same where both are known.
  private func sameURLs(_ left: MemberRecord, _ right: MemberRecord) -> Bool {
    guard let one = left.peerURLs, let other = right.peerURLs else { return true }
    return one.sorted() == other.sorted()
  }

  private mutating func addExtra(
    _ backend: BackendFacts,
    _ member: MemberRecord,
    wasRemoved: Bool
  ) {
    add(
      wasRemoved || member.standsForCopy ? .memberZombie : .membersDiffer,
      at: memberPlace(backend, member.id),
      observed: "member \(member.idText)",
      expected: "no such member: the WAL \(wasRemoved ? "removed" : "never added") it",
      // 3.4 does not clear the bucket when it restores a backup, and never reads it.
      severity: backend.schemaVersion?.minor == 4 ? .notice : backend.memberSeverity,
      consequence: backend.memberConsequence
    )
  }

  private mutating func checkAttributes(
    _ backend: BackendFacts,
    _ row: MemberRecord,
    _ expected: MemberRecord,
    wasMoved: Bool
  ) {
    let place = memberPlace(backend, row.id)
    if wasMoved, expected.isLearner, !row.isLearner {
      add(
        .membersDiffer,
        at: place,
        observed: "a voter since `member update`",
        expected: "a learner, as the WAL added it",
        consequence: "a bug of etcd before 3.5.31 and 3.6.12 (etcd#21694): the member is listed as "
          + "a voter, but raft does not count its vote; remove it, and add it again"
      )
    } else if row.isLearner != expected.isLearner {
      let isDemoted = row.isLearner && !backend.isAuthoritative
      add(
        .membersDiffer,
        at: place,
        observed: row.isLearner ? "a learner" : "a voter",
        expected: expected.isLearner
          ? "a learner, as the WAL added it" : "a voter: the WAL added or promoted it",
        severity: backend.memberSeverity,
        consequence: isDemoted
          ? "3.5 uses its v2 store; 3.6 treats the voter as a learner again, or refuses to start"
          : backend.memberConsequence
      )
    }
    if !sameURLs(row, expected) {
      add(
        .membersDiffer,
        at: place,
        observed: "peer URLs \(shown(row.peerURLs ?? []))",
        expected: "peer URLs \(shown(expected.peerURLs ?? []))",
        severity: backend.memberSeverity,
        consequence: backend.memberConsequence
      )
    }
  }

  /// Compares `meta/confState` with the voters and learners in the log.
  mutating func checkConfState(_ backend: BackendFacts, _ states: [MembershipState]) {
    guard let pair = backend.meta(.confState), let expected = states.first else { return }
    let stored: ConfState
    do throws(RecordError) {
      stored = try ConfStateRecord.parse(pair.value.rawSpan)
    } catch {
      return add(
        .confStateDiffers,
        at: backend.place("meta", pair),
        observed: error.message,
        expected: "a ConfState as JSON",
        severity: .error,
        consequence: "etcd panics when it reads the ConfState from the database"
      )
    }
    let ids = MembershipIDs(stored)
    guard !isRestored, !states.contains(where: { $0.ids == ids }) else { return }
    let isRead = (backend.schemaVersion?.minor ?? 0) >= 8
    add(
      .confStateDiffers,
      at: backend.place("meta", pair),
      observed: "\(ids)",
      expected: "\(expected.ids), according to the WAL",
      severity: isRead ? .error : hasAppliedChange(backend) ? .warning : .notice
    )
  }

  /// Whether the log has a membership change that was written to the database.
  ///
  /// The ConfState is written only with such a change. A restored backup keeps the ConfState of its
  /// source, because the entries that add the first members already count as applied.
  private func hasAppliedChange(_ backend: BackendFacts) -> Bool {
    guard let wal else { return false }
    let start = wal.restorePoint ?? 0
    return wal.keptEntries.contains { entry in
      guard entry.index > start, entry.index <= backend.consistentIndex ?? 0 else { return false }
      switch entry.payload {
      case .confChange, .confChangeV2: return true
      case .empty, .request, .v2: return false
      }
    }
  }

  /// Whether the directory is a restored backup that no server has used yet: its entries have term
  /// 1, and the last of them has a snapshot.
  private var isRestored: Bool {
    guard let wal, let loaded = snap?.loaded else { return false }
    return loaded.term == 1 && loaded.index == wal.lastIndex && wal.hardState?.term == 1
  }

  /// Returns the place of findings about a member.
  func memberPlace(_ backend: BackendFacts, _ id: UInt64) -> Place {
    Place(file: backend.file, bucket: "members", key: Place.Key(hexadecimal(id)))
  }
}

extension BackendFacts {
  /// Severity of a wrong member for servers of this version.
  var memberSeverity: Severity { isAuthoritative ? .error : .warning }

  /// What servers of this version do with a wrong member; nil if the catalogue's text applies.
  var memberConsequence: String? {
    isAuthoritative
      ? "etcd since 3.6 uses these members, but raft uses those of the WAL, so the two disagree"
      : nil
  }
}
