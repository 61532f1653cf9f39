/// A kind of damage that a check can name, with all that is known of it in general.
///
/// A check gives only the problem, the place, and what was observed and expected. The records are
/// in `Problems/`. Each exists once, so problems are compared by identity.
package final class Problem: Sendable, Hashable {
  /// What `--redact` hides of a finding.
  package enum Redacted: Sendable {
    /// The key of its place; the rest has only indexes, revisions, ids and URLs.
    case key
    /// What was observed and expected, too, if the place has a key.
    case detailsOfKey
    /// The key, and what was observed and expected, which may quote keys and values.
    case details
  }

  /// What forecasts, advice and repairs need to know about a problem.
  package struct Traits: OptionSet, Sendable {
    /// The bits.
    package let rawValue: Int

    /// Creates traits from their bits.
    package init(rawValue: Int) { self.rawValue = rawValue }

    /// It matters only at a start, so it is a warning if the release starts nevertheless.
    package static let decidesStart = Traits(rawValue: 1 << 0)
    /// The log ends before the consistent index.
    package static let logEndsEarly = Traits(rawValue: 1 << 1)
    /// A server can stop reading the log there.
    package static let stopsReading = Traits(rawValue: 1 << 2)
    /// A server panics when it reads the record.
    package static let panicsWhenRead = Traits(rawValue: 1 << 3)
    /// A server panics when it applies the entry.
    package static let panicsWhenApplied = Traits(rawValue: 1 << 4)
    /// Where it is a warning, a server deals with it by itself.
    package static let harmlessAsWarning = Traits(rawValue: 1 << 5)
    /// It is about a file as such, so the check that finds it knows the commands that help.
    package static let hasOwnSteps = Traits(rawValue: 1 << 6)
    /// The database has more revisions than the entries of the log can make.
    package static let rowsBeyondLog = Traits(rawValue: 1 << 7)
    /// The members in the database are not those of the log.
    package static let memberRows = Traits(rawValue: 1 << 8)
    /// No server writes such a thing, so it can simply be deleted.
    package static let deletable = Traits(rawValue: 1 << 9)
    /// It is an alarm, which a server raised on purpose.
    package static let isAlarm = Traits(rawValue: 1 << 10)
    /// The database differs from a replay of the log.
    package static let foundByReplay = Traits(rawValue: 1 << 11)
    /// Where it is an error, the database cannot be used as it is.
    package static let spoilsDatabase = Traits(rawValue: 1 << 20)
    /// Where it is an error, the log and its snapshots cannot be used as they are.
    package static let spoilsLog = Traits(rawValue: 1 << 21)
    /// A server starts where it is a warning, but the damage is still in the files.
    package static let mendedAsWarning = Traits(rawValue: 1 << 22)
    /// Nothing that the member has stored is wrong or missing.
    package static let leavesDataIntact = Traits(rawValue: 1 << 23)
  }

  /// Stable name of this problem alone, such as `wal.torn-tail`; never reused.
  package let name: String
  /// Stable id of its family, such as `W8`; several problems share one.
  package let id: String
  /// The problem in a few words.
  package let title: String
  /// How much it matters unless the finding says otherwise.
  package let severity: Severity
  /// The part of the directory it is about.
  package let layer: Layer
  /// What etcd does when it meets this problem.
  package let consequence: String
  /// Threads that report it, such as `etcd#13766`.
  package let references: [String]
  /// Which other findings it explains, and which explain it.
  package let evidence: Evidence
  /// What else is true of it.
  package let traits: Traits
  /// What `--redact` hides.
  package let redacts: Redacted

  init(
    _ name: String,
    _ id: String,
    _ title: String,
    _ severity: Severity,
    _ layer: Layer,
    consequence: String,
    references: [String] = [],
    evidence: Evidence = .independent,
    traits: Traits = [],
    redacts: Redacted
  ) {
    self.name = name
    self.id = id
    self.title = title
    self.severity = severity
    self.layer = layer
    self.consequence = consequence
    self.references = references
    self.evidence = evidence
    self.traits = traits
    self.redacts = redacts
  }

  package static func == (left: Problem, right: Problem) -> Bool { left === right }

  package func hash(into hasher: inout Hasher) { hasher.combine(name) }
}

extension Problem: CustomStringConvertible {
  package var description: String { name }
}
