internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages

/// For each key, the rows and the entries that may have changed it.
struct KeyChanges: Sendable {
  /// What concerns one key.
  struct Key: Sendable {
    /// Positions of its rows, in order.
    var rows: ArraySlice<Int> = []
    /// Positions of the writes that name it, with their steps, in order.
    var writes: ArraySlice<(position: Int, step: Int)> = []
    /// Its place among the ends of all deleted ranges; nil if it is in none of them.
    fileprivate var slot: Int?
  }

  /// The number of each key, by its hash.
  private var numbers = Numbering()
  private var rowsOfKeys = Groups<Int>()
  private var writesOfKeys = Groups<(position: Int, step: Int)>()
  private var slotsOfKeys: [UInt64: Int] = [:]
  /// The steps that revoke each lease, in order; under nil, those of all leases.
  private var revocations: [Int64?: [Int]] = [:]
  /// Keys that were put with `ignore_value` or `ignore_lease`, and so may have any lease.
  private let updatedKeys: Set<UInt64>
  /// Whether so many ranges overlap that they were left out.
  private(set) var lacksRanges = false
  private var keysOfLeases: [Int64: Set<UInt64>] = [:]
  /// The ends of the ranges divide the key space into slots, whose keys are in the same ranges.
  private var slots: [(steps: [Int], keys: [UInt64])] = []
  private var slotsOfSteps: [Int: [Range<Int>]] = [:]

  /// The greatest sum of the slots of all ranges.
  private static let slotCountMax = 1 << 22

  /// Sorts rows and writes by key; reads the sources again if the log deletes ranges.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and writes
  init(_ rows: KnownRows, _ log: KnownLog, _ match: EntryMatch, in related: RelatedSources) throws {
    (updatedKeys, numbers) = (log.updatedKeys, Numbering(capacity: rows.count + rows.count / 16))
    var (ofRows, ofWrites, writes) = ([Int32](), [Int32](), [(position: Int, step: Int)]())
    for position in 0..<rows.count {
      let row = rows[position]
      ofRows.append(Int32(numbers.insert(row.content.key)))
      if row.lease != 0 { keysOfLeases[row.lease, default: []].insert(row.content.key) }
    }
    for (number, step) in match.steps.enumerated() {
      for position in step.writes {
        let write = log.writes[position]
        switch write.kind {
        case .range: break
        // etcd logs the revocation of lease 0 and refuses it; 0 is also the lease of keys without one.
        case .revocation where write.lease == 0: break
        case .revocation:
          for lease in [write.lease, nil] { revocations[lease, default: []].append(number) }
        case .put, .update, .deletion:
          ofWrites.append(Int32(numbers.insert(write.content.key)))
          writes.append((position, number))
          if write.lease != 0 { keysOfLeases[write.lease, default: []].insert(write.content.key) }
        }
      }
    }
    rowsOfKeys = Groups(Array(0..<rows.count), in: ofRows, count: keys.count)
    writesOfKeys = Groups(writes, in: ofWrites, count: keys.count)
    if !log.ranges.isEmpty { try takeRanges(log, match, related) }
  }

  /// The hashes of all keys, in the order of their first rows.
  var keys: [UInt64] { numbers.words }

  /// The changes of the key with this hash.
  subscript(hash: UInt64) -> Key {
    guard let number = numbers[hash].map(Int32.init) else { return Key() }
    return Key(rows: rowsOfKeys[number], writes: writesOfKeys[number], slot: slotsOfKeys[hash])
  }

  private mutating func takeRanges(_ log: KnownLog, _ match: EntryMatch, _ related: RelatedSources)
    throws
  {
    let ends = Set(
      log.ranges.flatMap { [$0.keys.bounds.first] + [$0.keys.bounds.end].compactMap { $0 } }
    )
    .sorted { $0.lexicographicallyPrecedes($1) }
    func slot(of key: RawSpan) -> Int { ends.partitioningIndex { $0.rawSpan.compare(key) > 0 } }
    slots = Array(repeating: ([], []), count: ends.count + 1)
    var room = Self.slotCountMax
    for (index, range) in log.ranges {
      let (low, high) = range.bounds
      let first = slot(of: low.rawSpan)
      let covered = first..<max(first, high.map { slot(of: $0.rawSpan) } ?? slots.count)
      room -= covered.count
      guard room >= 0 else { return lacksRanges = true }
      let step = match.stepCount(through: index) - 1
      slotsOfSteps[step, default: []].append(covered)
      for position in covered { slots[position].steps.append(step) }
    }
    var found: [UInt64: Int] = [:]
    try SourceLookup(related).forEachKey { key in
      let position = slot(of: key)
      if !slots[position].steps.isEmpty { found[WrittenContent(key: key).key] = position }
      return true
    }
    for (key, position) in found.sorted(by: { $0.key < $1.key }) where numbers[key] != nil {
      slotsOfKeys[key] = position
      slots[position].keys.append(key)
    }
  }

  /// Returns the steps that revoke a lease, in order; for nil, any lease.
  func revocations(of lease: Int64?) -> [Int] { revocations[lease] ?? [] }

  /// Returns the steps that delete a range with a key in it, in order.
  func rangeSteps(of key: Key) -> [Int] { key.slot.map { slots[$0].steps } ?? [] }

  /// Returns the keys that were ever in the ranges or had the lease that a write deletes.
  func keys(deletedBy write: HashedWrite, of step: Int) -> [UInt64] {
    switch write.kind {
    case .put, .update: []
    case .deletion: [write.content.key]
    case .revocation: updatedKeys.union(keysOfLeases[write.lease] ?? []).sorted()
    case .range: (slotsOfSteps[step] ?? []).joined().flatMap { slots[$0].keys }
    }
  }
}
