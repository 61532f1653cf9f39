internal import DataDirCheck
internal import DataDirReading

/// Corrects what each further source can give, by what the others show about it.
struct ThirdSources {
  private var related: RelatedSources

  private var own: SourceReader { related.own }

  private var relatives: [RelatedSource] {
    get { related.relatives }
    set { related.relatives = newValue }
  }

  /// Returns the sources with the corrections.
  static func corrected(_ related: RelatedSources) throws -> RelatedSources {
    var third = ThirdSources(related: related)
    try third.followChains()
    try third.trustThroughLogs()
    try third.assumeOtherMembers()
    try third.followForks()
    try third.separateBranches()
    try third.refuteOrigins()
    try third.doubtRivalOrigins()
    return third.related
  }

  /// Marks sources as forked if a third source proves that they have diverged from the first.
  ///
  /// A compaction and a purge can remove every row and entry in which two branches differ.
  private mutating func followForks() throws {
    let all = relatives
    for position in all.indices where all[position].use == .everything && !all[position].sharesEntry
    {
      for third in all where third.source !== all[position].source {
        guard let fork = try all[position].fork(shownBy: third) else { continue }
        let shared = min(fork.sharedRevision ?? 0, all[position].relation.sharedRevision ?? .max)
        (relatives[position].use, relatives[position].relation) = (.rows(through: shared), fork)
      }
    }
  }

  /// Keeps the first branch if other sources fork after the end of the first source.
  private mutating func separateBranches() throws {
    var longest: SourceReader?
    for position in relatives.indices where relatives[position].use == .everything {
      let source = relatives[position].source
      guard try source.lastIndex() > own.lastIndex() else { continue }
      if let longest, case let relation = try SourceRelation(longest, source), relation.isConflict,
        try relation.evidence.isOfEntries || longest.isSound() && source.isSound()
      {
        let shared = relation.sharedRevision ?? relatives[position].relation.sharedRevision
        relatives[position].use = .rows(through: shared ?? 0)
        (relatives[position].relation, relatives[position].rivalPath) = (relation, longest.path)
      } else if try source.lastIndex() > (longest ?? own).lastIndex() {
        longest = source
      }
    }
  }

  /// Rules out a restore source whose rows differ from those of a directory with the same log.
  private mutating func refuteOrigins() throws {
    let copies = try relatives.filter {
      try $0.sharesEntry && $0.use == .everything && $0.source.isSound()
    }
    for position in relatives.indices where relatives[position].use == .origin(isProven: false) {
      let relations = try copies.map { try SourceRelation($0.source, relatives[position].source) }
      guard let conflict = relations.first(where: \.isConflict) else { continue }
      (relatives[position].use, relatives[position].relation) = (.nothing, conflict)
    }
  }

  /// Marks the possible restore sources as unproven if they differ in leases, users or roles.
  private mutating func doubtRivalOrigins() throws {
    let positions = relatives.indices.filter { relatives[$0].use == .origin(isProven: true) }
    let buckets = try positions.map { try OriginBuckets(relatives[$0].source) }
    guard buckets.contains(where: { !$0.isSame(as: buckets[0]) }) else { return }
    for position in positions { relatives[position].use = .origin(isProven: false) }
  }

  /// Uses a member in full if another member's WAL proves all of its rows.
  ///
  /// After a repair or a snapshot, its own WAL may have no entry to compare with the first source.
  private mutating func trustThroughLogs() throws {
    let hasLog = try !own.log().entries.isEmpty
    let links = try relatives.filter {
      try $0.use == .everything && ($0.sharesEntry || !hasLog && !$0.source.log().entries.isEmpty)
    }
    for (position, relative) in relatives.enumerated() where !relative.relation.isConflict {
      let source = relative.source
      var isOpen = relative.use == .origin(isProven: false)
      if case .rows = relative.use { isOpen = true }
      guard isOpen, try source.log().metadata != nil else { continue }
      let relations = try links.map { try SourceRelation($0.source, source) }
      let revision = try source.revision()
      if !relations.contains(where: \.isConflict),
        relations.contains(where: { $0.sharesLog && $0.sharedRevision ?? 0 >= revision })
      {
        relatives[position].use = .everything
      }
    }
  }

  /// Trusts the other members if only a few rows of this one are left, and they have these too.
  private mutating func assumeOtherMembers() throws {
    let proven = relatives.indices.filter {
      relatives[$0].use == .everything && relatives[$0].source.report?.parts?.owner != nil
    }
    guard own.layout.kind == .dataDir, own.isDamaged, own.consistentIndex == nil || !proven.isEmpty,
      try own.log().entries.allSatisfy({ $0.hash == 0 })
    else { return }
    let positions = relatives.indices.filter { position in
      guard case .rows = relatives[position].use,
        let parts = relatives[position].source.report?.parts
      else { return false }
      return relatives[position].relation.kind == .same && parts.owner != nil && parts.needsOthers
    }
    guard try positions.contains(where: { try relatives[$0].hasEveryWrite(of: own) }),
      try (positions.dropFirst() + proven).allSatisfy({
        try SourceRelation(relatives[positions[0]].source, relatives[$0].source).sharesLog
      })
    else { return }
    for position in positions {
      (relatives[position].use, relatives[position].isAssumed) = (.everything, true)
    }
  }

  /// Links a source that does not overlap the first one, by way of a source that overlaps both.
  private mutating func followChains() throws {
    let open = relatives.indices.filter { relatives[$0].use == .unproven }
    // Where nothing can be read, there is nothing to mix.
    if try !open.isEmpty && (own.isBlank() || own.isAloneWithoutKeys()) {
      try related.assumeUnproven()
    }
    var known = relatives.indices.filter { relatives[$0].use == .everything }[...]
    // Two branches of a fork both continue their common ancestor, so a conflict ends a chain.
    var conflicting: Set<Int> = []
    while let next = known.popFirst() {
      for position in open
      where relatives[position].use == .unproven && !conflicting.contains(position) {
        let relation = try SourceRelation(relatives[next].source, relatives[position].source)
        if relation.isConflict { conflicting.insert(position) }
        guard relation.sharesLog, try !EarlierRollback(own).mayHaveLeft(relatives[position].source)
        else { continue }
        relatives[position].use = .everything
        known.append(position)
      }
    }
  }
}
