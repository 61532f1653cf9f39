internal import Environment
internal import PropertyTesting

/// A storage fault that destroys data which a member believes to be durable.
///
/// This type lists such faults: what they damage, and which outcome is required.
///
/// | damage | place | `assay verify` must report it |
/// |---|---|---|
/// | flipped bit, misdirected write | log, snapshot | if a start fails or finds another state |
/// | flipped bit, misdirected write | database | the same, except in data that it lists as unproven |
/// | lost sync | any file | if a start fails; otherwise the disk looks like that of an earlier crash |
///
/// etcd does not repair a disk from other members, and a member that has forgotten entries or votes
/// must not return. So the damaged member is replaced, which needs a quorum without it: a run
/// damages at most one disk, only with three or more voters, and only if clients leave the
/// membership alone.
///
/// > Source: the idea of such a list is TigerBeetle's fault atlas.
enum DiskDamage: CaseIterable {
  /// One bit of a file changes.
  case flippedBit
  /// A sector or page also lands in another place of its file.
  case misdirectedWrite
  /// The disk confirms a sync without writing, and later the power fails.
  case lostSync

  /// Page size of the simulated databases.
  static let pageByteCount = 4_096
  /// Path of the database on a simulated disk.
  static let databasePath = "member/snap/db"

  /// Whether a cluster survives the loss of one disk.
  static func isSurvivable(_ settings: ScenarioSettings) -> Bool {
    settings.memberCount >= 3 && !settings.changesMembers
  }

  /// Returns a damaged copy of a disk, the path of the damaged file if known, and a description.
  func applied(
    to disk: InMemoryFileSystem,
    _ dice: Dice
  ) -> (disk: InMemoryFileSystem, path: String?, text: String) {
    if self == .lostSync {
      return (disk.crashed { $0.answerCount - 1 }, nil, "loses writes that it had synced")
    }
    var files = disk.files
    let suffix = dice.element(of: [".wal", ".wal", "/db", ".snap"])
    let paths = files.keys.filter { $0.hasSuffix(suffix) }.sorted()
    let path = paths.isEmpty ? Self.databasePath : dice.element(of: paths)
    var bytes = files[path] ?? []
    let used = bytes.indices.filter { bytes[$0] != 0 }
    guard !used.isEmpty else { return (InMemoryFileSystem(files), path, "fails") }
    let offset = dice.element(of: used)
    let text: String
    if self == .flippedBit {
      let bit = dice.int(in: 0...7)
      bytes[offset] ^= 1 << bit
      text = "flips bit \(bit) at offset \(offset) of \(path)"
    } else {
      let unit = path == Self.databasePath ? Self.pageByteCount : CrashChoice.sectorByteCount
      let (source, target) = (dice.element(of: used) / unit * unit, offset / unit * unit)
      let count = min(unit, bytes.count - max(source, target))
      bytes.replaceSubrange(target..<target + count, with: Array(bytes[source..<source + count]))
      text = "misdirects \(count) bytes of \(path) from offset \(source) to \(target)"
    }
    files[path] = bytes
    return (InMemoryFileSystem(files), path, text)
  }
}
