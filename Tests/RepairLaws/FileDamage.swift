internal import BoltStore
internal import DataDirWriting
internal import Environment
internal import PropertyTesting
internal import SchemaFormat
internal import SystemIO

/// One thing that happens to the files of a member.
///
/// A *lost* write leaves what an earlier moment had at its place, a *misdirected* one lands at
/// another place too, and files that are *rolled back* are wholly those of an earlier moment.
enum FileDamage: CaseIterable {
  /// Damage to the database.
  case zeroPage, zeroSector, flipValue, cutDatabase, removeDatabase, badDatabaseSector
  case losePages, misdirectPage, rollBackDatabase
  /// Damage to the log and the snapshots.
  case cutLog, zeroLogTail, flipLog, badLogSector, removeLastSegment, removeLog, removeSnapshots
  case loseLogSector, misdirectLogSector, rollBackLog, dropRecords

  /// The kinds of damage that leave the log as it is.
  static let ofDatabase = Array(allCases.prefix { $0 != .cutLog })
}

/// The files of a cluster, with what the law has done to them.
struct DamagedFiles {
  /// Contents by path.
  private(set) var files: [String: [UInt8]]
  /// Numbers of bad sectors by path.
  private(set) var badSectors: [String: [Int]] = [:]
  /// What has happened to `m1`.
  private(set) var damages: [FileDamage] = []
  /// The backup that was copied over a database; nil for none.
  private(set) var copiedBackup: String?
  /// Whether a server has run on the damaged files.
  private(set) var hasRun = false
  private let sound: [String: [UInt8]]
  private let earlierFiles: [[String: [UInt8]]]
  private let choices: Choices

  /// Begins without damage.
  init(_ cluster: LivedCluster, _ choices: Choices) {
    self.init(cluster.files, earlier: cluster.earlierFiles, choices)
  }

  /// Takes the undamaged files, and the earlier copies that a rollback can use.
  init(_ files: [String: [UInt8]], earlier: [[String: [UInt8]]], _ choices: Choices) {
    (self.files, sound, earlierFiles, self.choices) = (files, files, earlier, choices)
  }

  /// Whether the log and the snapshots of `m1` are undamaged.
  var isLogSpared: Bool { damages.allSatisfy(FileDamage.ofDatabase.contains) }

  /// Whether there is at most one damage, and it leaves no well-formed bytes in the wrong place.
  var hasPlainDamage: Bool {
    damages.count <= 1 && Set(damages).isDisjoint(with: [.losePages, .misdirectLogSector])
  }

  /// Whether damage may lie inside a value, where nothing but another file shows it.
  var mayHaveChangedValues: Bool { damages.contains(.flipValue) || damages.contains(.zeroSector) }

  /// Whether a server starts on the files of `m1`, and answers reads.
  var servesAsItIs: Bool {
    let moved = files.keys.filter { $0.hasPrefix("m1/") }.map {
      ("new" + $0.dropFirst(2), readable($0))
    }
    let disk = InMemoryFileSystem(Dictionary(uniqueKeysWithValues: moved))
    return if case .success = Result(catching: { try LedgerServer.lone.serve(disk) }) { true } else
    { false }
  }

  /// Leaves the last database of `m1` as the file of a defragmentation, whose rename was undone.
  mutating func undoDefragmentation() {
    let last = files["m1/member/snap/db"]
    rollBack()
    files["m1/member/snap/db.tmp.123456789"] = last
  }

  /// Returns a file with zeros for its bad sectors; nothing if it is missing.
  func readable(_ path: String) -> [UInt8] {
    var bytes = files[path] ?? []
    for sector in badSectors[path] ?? [] { bytes.overwrite(sector * 512..<sector * 512 + 512) }
    return bytes
  }

  /// Writes the files into a new folder on disk, to try `assay` on them.
  func write(to folder: String) throws(FileError) {
    let disk = DiskFileSystem()
    // A case that fails runs a second time.
    guard try !disk.exists(folder) else { return }
    for path in files.keys {
      var parent = folder
      for name in path.split(separator: "/") {
        if try !disk.exists(parent) { try disk.createDirectory(parent) }
        parent += "/" + name
      }
      try disk.createFile(parent, readable(path))
    }
  }

  /// Writes the files to the folder `ASSAY_KEEP`, in the run that prints the shrunk case.
  func keepIfShrunk() throws(FileError) {
    guard choices.keepsNotes, let folder = ThisProcess.environment("ASSAY_KEEP") else { return }
    try write(to: folder)
  }

  /// Damages a member at a random place.
  mutating func apply(_ damage: FileDamage, to member: String = "m1") {
    if member == "m1" { damages.append(damage) }
    choices.tally("\(damage)")
    let segments = files.keys.filter { $0.hasPrefix(member) && $0.hasSuffix(".wal") }.sorted()
    switch damage {
    case .removeLog, .rollBackLog, .removeSnapshots:
      let suffix = damage == .removeSnapshots ? ".snap" : ".wal"
      files = files.filter { !$0.key.hasPrefix(member) || !$0.key.hasSuffix(suffix) }
      if damage == .rollBackLog {
        files.merge(drawEarlierFiles(of: member).filter { $0.key.hasSuffix(suffix) }) { $1 }
      }
      choices.note("\(damage): \(member)")
    case .cutLog, .zeroLogTail, .removeLastSegment, .dropRecords:
      if let last = segments.last { apply(damage, toFile: last) }
    case .flipLog, .badLogSector, .loseLogSector, .misdirectLogSector:
      if !segments.isEmpty { apply(damage, toFile: choices.element(of: segments)) }
    case .zeroPage, .zeroSector, .flipValue, .cutDatabase, .removeDatabase, .badDatabaseSector,
      .losePages, .misdirectPage, .rollBackDatabase:
      apply(damage, toFile: member + "/member/snap/db")
    }
  }

  /// Takes the rows of some revisions out of the database of `m1`, as an old leaf does.
  mutating func dropRows(_ revisions: ClosedRange<Int64>) throws {
    let path = "m1/member/snap/db"
    let disk = InMemoryFileSystem(["db": files[path] ?? []])
    try DatabaseEdit.run(on: "db", of: disk) { edit throws(BoltStoreError) in
      for main in revisions {
        for place in 0..<8 {
          let row = Revision(main: main, sub: Int64(place / 2))
          let key = RevisionKey(revision: row, isTombstone: place % 2 == 1)
          try edit.delete(key.encoded, isBucket: false, in: EtcdBucket.key.rawValue)
        }
      }
    }
    files[path] = try disk.contents(of: "db", byteCountMax: .max)
    damages.append(.losePages)
    choices.note("the rows of revisions \(revisions) are lost")
  }

  /// Copies a backup over the database of a member.
  mutating func replaceDatabase(of member: String = "m1", by backup: String) {
    if member == "m1" { damages.append(.rollBackDatabase) }
    (files[member + "/member/snap/db"], copiedBackup) = (files[backup], backup)
    choices.note("\(backup) is copied over the database of \(member)")
  }

  /// Replaces the files of `m1` with those from a run of the server on the damaged files.
  mutating func replaceMember(by left: [String: [UInt8]]) {
    files = files.filter { !$0.key.hasPrefix("m1/") }.merging(left) { $1 }
    hasRun = true
  }

  /// Keeps a copy of the files of `m1` under another name.
  mutating func copyMember(to folder: String) {
    for (path, bytes) in files where path.hasPrefix("m1/") {
      files[folder + path.dropFirst(2)] = bytes
    }
  }

  /// Rolls all files of a member back to an earlier state, like restoring a disk snapshot.
  mutating func rollBack(_ member: String = "m1") {
    if member == "m1" { damages += [.rollBackDatabase, .rollBackLog] }
    files = files.filter { !$0.key.hasPrefix(member + "/") }
    files.merge(drawEarlierFiles(of: member)) { $1 }
    choices.note("\(member) is rolled back")
  }

  private func drawEarlierFiles(of member: String) -> [String: [UInt8]] {
    choices.element(of: earlierFiles).filter { $0.key.hasPrefix(member + "/") }
  }

  /// Flips one bit that has a meaning in the database of `m1`, and returns the kind of its place.
  mutating func flipBit(in prefixes: [String]) -> String {
    let path = "m1/member/snap/db"
    let ranges = DatabaseBytes(files[path] ?? []).ranges
    let bucket = choices.element(of: prefixes)
    let kind = choices.element(of: ranges.keys.filter { $0.hasPrefix(bucket) }.sorted())
    let offset = choices.element(of: Array(choices.element(of: ranges[kind] ?? [])))
    let bit = choices.int(in: 0...7)
    files[path]?[offset] ^= 1 << bit
    choices.note("bit \(bit) of byte \(offset) is flipped: \(kind)")
    // Both values of `authEnabled` are well-formed.
    return kind == "auth value" && bit == 0 ? "auth switch" : kind
  }

  /// Spoils a bucket of `m1` in every root page, so that no earlier commit has it either.
  mutating func spoil(_ bucket: EtcdBucket) {
    let (path, name) = ("m1/member/snap/db", Array(bucket.rawValue.utf8))
    // The name is followed by the header of a bucket that lies in the root page, and of its page.
    for offset in Traces.offsets(of: name + repeatElement(0, count: 24), in: files[path] ?? []) {
      files[path]?.overwrite(offset + name.count + 24..<offset + name.count + 32)
    }
    choices.note("bucket \(bucket.rawValue) is spoiled")
  }

  private mutating func apply(_ damage: FileDamage, toFile path: String) {
    guard var bytes = files[path], let last = bytes.lastIndex(where: { $0 != 0 }) else { return }
    let size = [.zeroPage, .losePages, .misdirectPage].contains(damage) ? 4096 : 512
    var offset = choices.int(in: 0...last)
    let block = offset / size * size..<offset / size * size + size
    switch damage {
    case .zeroPage, .zeroSector, .loseLogSector: bytes.overwrite(block)
    case .zeroLogTail: bytes.overwrite(block.lowerBound..<bytes.count)
    case .dropRecords:
      offset =
        Traces.records(in: sound[path] ?? []).last { $0.0.lowerBound <= offset }?.0.lowerBound ?? 0
      bytes.overwrite(offset..<bytes.count)
    case .flipValue:
      guard let found = bytes[offset...].firstRange(of: Array("value ".utf8)) else { return }
      offset = found.lowerBound
      bytes[offset] ^= 2
    case .flipLog: bytes[offset] ^= 2
    case .cutDatabase, .cutLog: bytes.removeSubrange(offset...)
    case .badDatabaseSector, .badLogSector: badSectors[path, default: []].append(offset / 512)
    case .losePages:
      let (earlier, odds) = (choices.element(of: earlierFiles)[path] ?? [], choices.int(in: 2...8))
      for start in stride(from: 0, through: last, by: size) where choices.chance(1, in: odds) {
        choices.note("page \(start / size) is old")
        bytes.overwrite(start..<start + size, with: earlier.dropFirst(start))
      }
    case .misdirectPage, .misdirectLogSector:
      let start = choices.int(in: 0...last / size) * size
      choices.note("from \(start)")
      bytes.overwrite(block, with: Array(bytes[start...].prefix(size))[...])
    case .rollBackDatabase: bytes = choices.element(of: earlierFiles)[path] ?? []
    case .removeDatabase, .removeLastSegment, .removeLog, .removeSnapshots, .rollBackLog: break
    }
    files[path] = damage == .removeDatabase || damage == .removeLastSegment ? nil : bytes
    choices.note("\(damage): \(path) at \(offset)")
  }
}

extension [UInt8] {
  /// Overwrites a range, as far as it exists, with the beginning of other bytes and then zeros.
  fileprivate mutating func overwrite(_ range: Range<Int>, with other: ArraySlice<UInt8> = []) {
    let range = range.clamped(to: indices)
    let bytes = other.prefix(range.count)
    replaceSubrange(range, with: bytes + repeatElement(0, count: range.count - bytes.count))
  }
}
