internal import ByteCoding
package import Environment
package import Findings
internal import SnapFormat

/// What the sha256 trailer of a backup says.
package enum BackupVerdict: Equatable, Sendable {
  /// No trailer: a raw copy of a database.
  case unsealed
  /// A trailer that matches.
  case sealed
  /// A trailer that does not match.
  case mismatch(stored: [UInt8], computed: [UInt8])
  /// A trailer of zeros, such as of a download that reserved its size and did not finish.
  case blank
  /// A size that is not possible, with or without a trailer.
  case impossibleSize(remainder: Int)
}

/// Compares a backup with the sha256 trailer at its end.
///
/// The verdict is only about the trailer. Other checks look for damage in the database.
///
/// > Source: formats.md §4.1; upstream `etcdutl/snapshot/v3_snapshot.go`.
package struct BackupAudit: Sendable {
  /// Bytes read at a time.
  package static let windowByteCount = 1 << 20

  /// The result.
  package var verdict: BackupVerdict
  /// Size of the database in the file.
  package var databaseByteCount: Int

  /// Reads a file from end to end.
  ///
  /// - Parameters:
  ///   - file: The backup.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*), in memory O(1)
  package init(
    _ file: any ReadableFile,
    progress: any ProgressSink = SilentProgress()
  ) throws(FileError) {
    databaseByteCount = file.byteCount
    switch BackupTrailer(fileByteCount: file.byteCount) {
    case .absent: verdict = .unsealed
    case .impossible(let remainder): verdict = .impossibleSize(remainder: remainder)
    case .present(let byteCount):
      databaseByteCount = byteCount
      let stored = try file.bytes(at: byteCount, byteCount: BackupTrailer.byteCount)
      guard stored.contains(where: { $0 != 0 }) else {
        verdict = .blank
        return
      }
      let computed = try Self.digest(of: file, byteCount: byteCount, progress)
      verdict = stored == computed ? .sealed : .mismatch(stored: stored, computed: computed)
    }
  }

  /// Returns the SHA-256 of the first bytes of a file.
  package static func digest(
    of file: any ReadableFile,
    byteCount: Int,
    _ progress: any ProgressSink
  ) throws(FileError) -> [UInt8] {
    var hash = SHA256()
    var buffer = [UInt8](repeating: 0, count: min(windowByteCount, byteCount))
    let zeros = buffer
    var offset = 0
    var data = 0..<0
    while offset < byteCount {
      if offset >= data.upperBound {
        data = try file.nextData(from: offset)?.clamped(to: 0..<byteCount) ?? byteCount..<byteCount
      }
      let isHole = offset < data.lowerBound
      let end = isHole ? data.lowerBound : data.upperBound
      let wanted = min(buffer.count, end - offset)
      guard wanted > 0 else { break }
      var found = wanted
      if isHole {
        hash.update(zeros.rawSpan.extracting(0..<wanted))
      } else {
        found = try file.read(at: offset, into: &buffer, from: 0, byteCount: wanted)
        hash.update(buffer.rawSpan.extracting(0..<found))
      }
      guard found > 0 else { break }
      progress.advance(byteCount: found)
      offset += found
    }
    return hash.finalized()
  }

  /// What is wrong with the trailer; nil if it matches.
  ///
  /// - Parameter path: The backup's name in places of findings.
  /// - Returns: A finding of S6, or nil.
  package func finding(at path: String) -> Finding? {
    let place = Place(file: path, offset: databaseByteCount)
    switch verdict {
    case .sealed: return nil
    case .unsealed:
      return Finding(
        .backupUnsealed,
        at: Place(file: path),
        observed: "\(databaseByteCount) bytes, a multiple of 512",
        expected: "32 bytes of sha256 after the database"
      )
    case .mismatch(let stored, let computed):
      return Finding(
        .backupDigest,
        at: place,
        observed: "sha256 \(hex(computed)) of the database",
        expected: "\(hex(stored)), the value in the trailer"
      )
    case .blank:
      return Finding(
        .backupDigest,
        at: place,
        observed: "32 bytes of zeros",
        expected: "the sha256 of the database"
      )
    case .impossibleSize(let remainder):
      return Finding(
        .backupSize,
        at: Place(file: path),
        observed: "\(databaseByteCount) bytes, \(remainder) more than a multiple of 512",
        expected: "a multiple of 512, or 32 more"
      )
    }
  }

  /// The verdict in one line of text.
  package var summaryLine: String {
    switch verdict {
    case .sealed: "the sha256 trailer matches"
    case .unsealed: "no sha256 trailer"
    case .mismatch: "the sha256 trailer does not match"
    case .blank: "the sha256 trailer is blank"
    case .impossibleSize: "a size that no complete backup has"
    }
  }

  private func hex(_ bytes: [UInt8]) -> String {
    bytes.map { hexadecimal(UInt64($0), digits: 2) }.joined()
  }
}
