internal import ByteCoding
internal import SchemaFormat

/// Findings of one kind that no other finding explains, and all findings that follow from them.
package struct FindingGroup: Sendable {
  /// The causes, in order of their places; at least one.
  package var causes: [Finding]
  /// What follows from them.
  package var consequences: [Finding] = []

  /// Creates a group without consequences.
  package init(causes: [Finding]) { self.causes = causes }

  /// The first of the causes.
  package var first: Finding { causes[0] }
  /// Number of causes, including those that were only counted.
  package var count: Int { causes.reduce(0) { $0 + $1.count } }
}

extension [Finding] {
  /// For each finding, the index of the one that explains it; nil if none does.
  ///
  /// A finding never follows from a notice or from a less severe finding, so a serious problem is
  /// never hidden behind a harmless one.
  ///
  /// - Complexity: O(*n*²); a few findings of each kind are kept
  package var causes: [Int?] {
    let order = indices.ordered {
      self[$0].problem.evidence.stage < self[$1].problem.evidence.stage
    }
    var causes = [Int?](repeating: nil, count: count)
    for (place, index) in order.enumerated() {
      let link = order[..<place].first { self[index].follows(from: self[$0]) }
      causes[index] = link.map { causes[$0] ?? $0 }
    }
    return causes
  }

  /// Findings grouped by cause, the most severe first.
  package var groups: [FindingGroup] {
    let causes = causes
    var groups: [FindingGroup] = []
    var group = [Int](repeating: 0, count: count)
    for index in indices where causes[index] == nil {
      let finding = self[index]
      if let same = groups.firstIndex(where: { $0.first.isAlike(finding) }) {
        groups[same].causes.append(finding)
        group[index] = same
      } else {
        group[index] = groups.count
        groups.append(FindingGroup(causes: [finding]))
      }
    }
    for (index, cause) in causes.enumerated() {
      if let cause { groups[group[cause]].consequences.append(self[index]) }
    }
    return groups.ordered { $0.first.severity > $1.first.severity }
  }
}

extension Finding {
  /// Whether two findings report the same problem at different places.
  fileprivate func isAlike(_ other: Finding) -> Bool {
    problem == other.problem && severity == other.severity
      && consequence == other.consequence
  }

  /// Whether another finding explains this one.
  fileprivate func follows(from cause: Finding) -> Bool {
    let losses = cause.problem.evidence.losses
    guard cause.severity >= severity, cause.severity > .notice else { return false }
    // Each stray must be deleted by itself.
    if has(.deletable), cause.has(.deletable) { return false }
    // Everything on a damaged page is damaged too.
    if cause.problem.layer == .bolt, losses.contains(.pages), let page = place.page,
      page == cause.place.page,
      cause.place.item == nil, place.file == cause.place.file
    {
      return true
    }
    if cause.isOne(of: [.copiedMember]), isOne(of: [.missingBucket, .indexBeyondLog]) {
      return place.bucket == "meta" || place.isInClusterBucket
    }
    if cause.isOne(of: [.revisionKeyFormat, .rowDecode, .modRevision]) {
      // A damaged row has its key out of order, and a free page has an older copy of the row.
      if isOne(of: [.keyOrder]), place.page == cause.place.page, let item = place.item,
        let garbled = cause.place.item
      {
        return item == garbled || item == garbled + 1
      }
      if isOne(of: [.orphanRows]) { return place.revision != nil }
    }
    let shared = problem.evidence.basis.intersection(losses)
    guard shared == .pages, let lost = cause.place.bucket else { return !shared.isEmpty }
    // Findings about pages and free pages concern the file as a whole.
    let judged = place.bucket ?? (problem.layer == .mvcc ? "key" : nil)
    return problem.layer == .bolt || judged == nil || judged == lost
  }
}

extension Place {
  /// Whether the place is in a bucket about the cluster, which `etcdctl backup` of 3.4 does not copy.
  package var isInClusterBucket: Bool {
    [EtcdBucket.cluster, .members, .membersRemoved].contains { $0.rawValue == bucket }
  }
}
