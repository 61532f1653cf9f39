internal import ByteCoding
internal import StoreV2

/// Ages of objects, as `kubectl get` shows them.
///
/// A directory has no clock, but its Lease objects are renewed every few seconds. So ages are those
/// at the last renewal, which is when the cluster stopped or the backup was made.
package struct ObjectAge: Sendable {
  /// The last renewal; nil if no lease was found.
  private let now: V2Time?

  /// Number of leases that are read, from the last one that changed.
  private static let leaseCountMax = 32

  /// Finds the last renewal.
  ///
  /// - Parameters:
  ///   - catalog: The objects.
  ///   - modified: Returns the revision of the last change of the key at a position.
  /// - Throws: What reading a value throws.
  /// - Complexity: O(*n*) in the keys
  package init(in catalog: ObjectCatalog, modified: (Int) -> Int64) throws {
    let kinds = ResourceKind.builtIn.filter { $0.kind == "Lease" }
    let last = catalog.entries(of: kinds)
      .map { (modified($0.position), $0) }
      .ordered { $0.0 > $1.0 }
      .prefix(Self.leaseCountMax)
    var times: [V2Time] = []
    for (_, entry) in last {
      let value = try catalog.value(of: entry)
      if let time = Self.renewal(in: value) { times.append(time) }
    }
    now = times.max()
  }

  private static func renewal(in value: [UInt8]) -> V2Time? {
    let text = StoredObject.json(in: value)?["spec"]?["renewTime"]?.stringValue
    return text.flatMap(V2Time.init(parsing:))
  }

  /// The time to which ages refer, in UTC; nil if it is unknown.
  package var moment: String? {
    now.map { String($0.description.prefix { $0 != "." && $0 != "Z" }) + "Z" }
  }

  /// Returns the age of an object that was created at a time, such as `3d4h`.
  package func text(since creation: String?) -> String {
    guard let now, let created = creation.flatMap(V2Time.init(parsing:)) else { return "<unknown>" }
    return Self.text(seconds: max(now.seconds - created.seconds, 0))
  }

  /// Returns a duration with one or two units, as kubectl does.
  static func text(seconds: Int64) -> String {
    let (minutes, hours, days) = (seconds / 60, seconds / 3600, seconds / 86_400)
    let years = days / 365
    func pair(_ first: Int64, _ unit: String, _ second: Int64, _ smallUnit: String) -> String {
      second == 0 ? "\(first)\(unit)" : "\(first)\(unit)\(second)\(smallUnit)"
    }
    if minutes < 2 { return "\(seconds)s" }
    if minutes < 10 { return pair(minutes, "m", seconds % 60, "s") }
    if hours < 3 { return "\(minutes)m" }
    if hours < 8 { return pair(hours, "h", minutes % 60, "m") }
    if hours < 48 { return "\(hours)h" }
    if days < 8 { return pair(days, "d", hours % 24, "h") }
    if years < 2 { return "\(days)d" }
    if years < 8 { return pair(years, "y", days % 365, "d") }
    return "\(years)y"
  }
}
