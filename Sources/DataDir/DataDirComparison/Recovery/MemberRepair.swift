internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Commands after which a voter can continue with its own log, with no server running.
///
/// Raft needs only the log. The database is what the log's entries make, so it can be made again
/// from the first entry, or be taken from any member that has not applied more than the log holds.
/// The leader sends its database to a member that is far behind in the same way.
struct MemberRepair: Equatable, Sendable {
  /// The commands, in the order to run them.
  var steps: [RecoveryStep]
  /// Position of the directory whose database is copied; nil if no other directory is needed.
  var donor: Int?
}

extension Comparison {
  /// Finds repairs of voters that cannot continue as they are.
  ///
  /// A member whose log conflicts with the others cannot be repaired.
  mutating func findRepairs() {
    let places = grouping.places.filter { place in
      guard grouping.standings[place] == .voter, members[place].log != nil else { return false }
      return faults[place] == nil ? !members[place].isSound : wrongRowPlaces.contains(place)
    }
    let version = members.lazy.compactMap(\.facts.forecastVersion).first
    for place in places {
      let member = members[place]
      var repair = member.repairByItself(version) ?? copyDatabase(to: place, version)
      let steps = repair?.steps.map { $0.on(member.site.root) } ?? []
      repair?.steps = steps
      repairs[place] = repair
    }
    for place in repairs.keys { faults[place] = nil }
  }

  /// Replaces the database of a member by the newest one that its log can continue.
  private func copyDatabase(to place: Int, _ version: String?) -> MemberRepair? {
    let donors = grouping.places.filter { donor in
      donor != place && faults[donor] == nil && members[donor].hasSoundDatabase
        && members[donor].appliedIndex > 0
    }.ordered {
      (members[$1].appliedIndex, $0) < (members[$0].appliedIndex, $1)
    }
    for donor in donors {
      guard let steps = members[place].steps(copying: members[donor], version) else { continue }
      return MemberRepair(steps: steps, donor: donor)
    }
    return nil
  }
}

extension ComparedMember {
  /// The repair that needs only the files of this directory; nil if there is none.
  fileprivate func repairByItself(_ version: String?) -> MemberRepair? {
    let errors = findings.filter { $0.severity == .error }
    let removed = errors.map(\.place.file)
    if !errors.isEmpty, errors.allSatisfy({ $0.procedures.contains(.setSnapshotAside) }) {
      var steps: [RecoveryStep] = []
      for error in errors {
        guard let own = site.setAside(error.place) else { return nil }
        steps += own.filter { !steps.contains($0) }
      }
      var rest = parts
      rest.snap?.files.removeAll { file in
        parts.snap.map { removed.contains($0.path(file.name)) } ?? false
      }
      return canStart(rest, version) ? MemberRepair(steps: steps) : nil
    }
    let isAboutDatabase = errors.allSatisfy { error in
      error.procedures.contains(.rebuildDatabase) || error.procedures.contains(.setSnapshotAside)
    }
    guard isAboutDatabase, let steps = site.rebuildDatabase else { return nil }
    var rest = parts
    rest.database = .absent
    rest.snap = nil
    return canStart(rest, version) ? MemberRepair(steps: steps) : nil
  }

  /// The commands that replace the database by that of another member; nil if a server could not
  /// continue with it.
  fileprivate func steps(copying donor: ComparedMember, _ version: String?) -> [RecoveryStep]? {
    let errors = findings.filter { $0.severity == .error }
    guard site.isLogSound, let root = site.root,
      errors.allSatisfy({ $0.procedures.contains(.rebuildDatabase) })
    else { return nil }
    var joined = parts
    joined.database = donor.parts.database
    guard !joined.isCopy, canStart(joined, version) else { return nil }
    let command = ShellCommand(["assay", "repair", root, donor.path])
      .adding(parts.layout.logOption + ["--in-place"])
    let action = "takes what the database lacks from \(shown(donor.path))"
    return [RecoveryStep(command, .repair(.planned(action), isInPlace: true))]
  }

  /// Whether a server of the release that wrote the directory serves everything with other parts.
  private func canStart(_ parts: DirectoryParts, _ version: String?) -> Bool {
    let version = facts.forecastVersion ?? version
    let rest = findings.filter { $0.problem.layer == .wal && $0.severity != .error }
    return TargetReport.forecasts(parts, rest, writer: version)
      .written(by: version).allSatisfy { $0.outcome.fault == nil }
  }
}
