internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Damage to the end of a log and to the contents of its records.
extension WALRecipes {
  static let tails = [
    LogRecipe("W8", "error", "the file ends inside the last record") {
      var log = LogBuilder.sound
      log.entry(data: nil)
      var files = log.files(preallocated: 0)
      files[log.lastPath]?.removeLast(5)
      return files
    },
    LogRecipe("W8", "error", "the file ends after a record, without its reserve") {
      LogBuilder.sound.files(preallocated: 0)
    },
    LogRecipe("W8", "warning", "etcd has gone on after the file was cut inside a record") {
      var log = LogBuilder.sound
      let cut = log.current.bytes + [0x40, 0, 0]
      log.term += 1
      log.entry()
      log.put()
      return log.files(preallocated: 0).merging([log.lastPath + ".broken": cut]) { $1 }
    },
    LogRecipe("W8", "warning", "a sector of the last entry was not written") {
      var log = LogBuilder.sound
      let frame = log.current.bytes.count
      log.entry(data: [UInt8](repeating: 0x3a, count: 2000))
      let sector = frame - frame % 512 + 1024
      return log.files().zeroing(log.lastPath, sector..<sector + 512)
    },
    LogRecipe("W8", "error", "the last length is garbage") {
      var log = LogBuilder.sound
      let frame = log.current.bytes.count
      log.entry(data: nil)
      return log.files().overwriting(
        log.lastPath,
        frame,
        [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]
      )
    },
    LogRecipe("W8", "warning", "the first sector of a long write was not written") {
      var log = LogBuilder.sound
      let end = log.current.bytes.count
      for _ in 0..<4 { log.entry(data: [UInt8](repeating: 0x3a, count: 300)) }
      log.state(commit: 9)
      return log.files().zeroing(log.lastPath, end..<end - end % 512 + 1024)
    },
    LogRecipe("W8", "error", "a sector is missing before writes that were synced later") {
      var log = LogBuilder.sound
      let end = log.current.bytes.count
      for _ in 0..<4 { log.put(byteCount: 300) }
      return log.files().zeroing(log.lastPath, end..<end - end % 512 + 1024)
    },
    LogRecipe(
      "W8",
      "error",
      "the missing end of a sector held an entry that a later record commits"
    ) {
      var log = LogBuilder.sound
      for _ in 0..<20 { log.entry() }
      let start = log.current.bytes.count
      log.proposePut(byteCount: 512 - start % 512)
      let end = log.current.bytes.count
      log.state(commit: log.nextIndex - 1)
      log.put()
      return log.files().zeroing(log.lastPath, start..<end)
    },
    LogRecipe("W8", "error", "a sector is missing before a snapshot record") {
      var log = LogBuilder.sound
      let end = log.current.bytes.count
      log.entry(data: [UInt8](repeating: 0x3a, count: 1500))
      log.snapshot(at: 9)
      return log.files().zeroing(log.lastPath, end..<end - end % 512 + 1024)
    },
    LogRecipe(
      "W8",
      "error",
      "the log is torn before the last entry that the database has applied",
      consistentIndex: 12
    ) {
      var log = LogBuilder.sound
      let end = log.current.bytes.count
      for _ in 0..<3 { log.proposePut(byteCount: 700) }
      return log.files().zeroing(log.lastPath, end - end % 512 + 1024..<log.current.bytes.count)

    },
    LogRecipe("W8", "error", "the last segment is empty") {
      var log = LogBuilder.sound
      log.cut()
      return log.files().merging([log.lastPath: []]) { $1 }
    },
    LogRecipe("W8", "error", "the last segment has only preallocated zeros") {
      var log = LogBuilder.sound
      log.cut()
      return log.files().merging([log.lastPath: [UInt8](repeating: 0, count: 16 << 10)]) { $1 }
    },
    LogRecipe("W8", "error", "the last segment ends within its head") {
      let log = LogBuilder.sound
      return log.files().cutting(log.lastPath, at: 30)
    },
    LogRecipe("W8", "error", "the last segment is a line of text") {
      let log = LogBuilder.sound
      return log.files().merging([log.lastPath: Array("moved to the archive\n".utf8)]) { $1 }
    },
    LogRecipe("W8", "error", "the last segment is random bytes") {
      let log = LogBuilder.sound
      let noise = (0..<9000).map { UInt8(truncatingIfNeeded: ($0 &* 2_654_435_761) >> 13) }
      return log.files().merging([log.lastPath: noise]) { $1 }
    },
    LogRecipe(
      "W8",
      "error",
      "the length of the last record is zero, but the rest of the record exists"
    ) {
      var log = LogBuilder.sound
      log.entry(data: [UInt8](repeating: 0x3a, count: 40))
      let frame = log.current.frameOffsets.last ?? 0
      return log.files().zeroing(log.lastPath, frame..<frame + 8)
    },
    LogRecipe("W8", "error", "a length in the middle is garbage") {
      let log = LogBuilder.sound
      let frame = log.current.frameOffsets[4]
      return log.files().overwriting(log.lastPath, frame, [0xff, 0xff, 0xff, 0x7f])
    },
    LogRecipe("W8", "error", "the frame flags of a record in the middle have a wrong padding") {
      let log = LogBuilder.sound
      let frame = log.current.frameOffsets[4]
      let flags = log.current.bytes[frame + 7]
      return log.files().overwriting(log.lastPath, frame + 7, [0x80 | flags ^ 2])
    },
    LogRecipe("W8", "error", "the log is torn before a committed entry") {
      var log = LogBuilder.sound
      log.state(commit: 10)
      let end = log.current.bytes.count
      log.entry(data: [UInt8](repeating: 0x3a, count: 2000))
      return log.files().zeroing(log.lastPath, end - end % 512 + 1024..<log.current.bytes.count)
    },
    LogRecipe("W8", "error", "the last record does not decode, and no sector of it is zero") {
      var log = LogBuilder.sound
      log.current.appendFrame(of: [0x08, 0x02, 0x10, 0x01, 0x1a, 0x7f, 1, 2])
      return log.files()
    },
    LogRecipe("W8", "error", "a record in the middle reads as zeros") {
      let log = LogBuilder.sound
      let frames = log.current.frameOffsets
      return log.files().zeroing(log.lastPath, frames[5]..<frames[6])
    },
    LogRecipe("W8", "error", "a record of no known type") {
      var log = LogBuilder.sound
      log.current.append(type: 11, data: [1])
      log.put()
      return log.files()
    },
    LogRecipe("W10", "warning", "padding is not zero") {
      let log = LogBuilder.sound
      return log.files().flipping(log.path(0), 15)
    },
    LogRecipe("W10", "warning", "frame flags have an unused bit") {
      let log = LogBuilder.sound
      return log.files().overwriting(log.path(0), 7, [0xc4])
    },
    LogRecipe("W10", "warning", "the preallocated space is not zero") {
      let log = LogBuilder.sound
      return log.files().overwriting(log.lastPath, 12_345, [7])
    },
  ]

  static let payloads = [
    LogRecipe("W9", "error", "an entry does not decode") {
      var log = LogBuilder.sound
      log.current.append(.entry, data: [0x10])
      return log.files()
    },
    LogRecipe("W9", "error", "a state does not decode") {
      var log = LogBuilder.sound
      log.current.append(.state, data: [0x10])
      return log.files()
    },
    LogRecipe("W9", "error", "the type of a state's record is flipped to an entry's") {
      var log = LogBuilder.sound
      let frame = log.current.bytes.count
      log.state(commit: 9)
      log.state(commit: 9)
      return log.files().flipping(log.lastPath, frame + 9)
    },
    LogRecipe("W9", "warning", "a transaction is nested more deeply than we read") {
      var log = LogBuilder.sound
      log.entry(data: LogBuilder.deepTransaction)
      log.state(commit: 10)
      return log.files()
    },
    LogRecipe("W9", "error", "a request does not decode") {
      var log = LogBuilder.sound
      log.entry(data: [0x22, 0x7f, 1])
      return log.files()
    },
    LogRecipe("W9", "error", "the member in a membership change is not JSON") {
      var log = LogBuilder.sound
      var change = ConfChange()
      change.nodeID = 7
      change.context = Array("{\"id\":7,".utf8)
      log.entry(type: .confChange, data: change.encoded(as: .gogo))
      return log.files()
    },
    LogRecipe("W11", "notice", "a v2 key was set after the newest snapshot") {
      var log = LogBuilder.sound
      log.entry(data: v2(method: "PUT", path: "/1/dir/key"))
      log.entry(data: v2(method: "PUT", path: "/0/version"))
      return log.files()
    },
  ]

  private static func v2(method: String, path: String) -> [UInt8] {
    var request = V2Request()
    request.id = 1
    request.method = method
    request.path = path
    return request.encoded(as: .gogo)
  }
}

extension [String: [UInt8]] {
  /// The files with one bit of one file flipped.
  func flipping(_ path: String, _ offset: Int) -> Self {
    var files = self
    files[path]?[offset] ^= 1
    return files
  }

  /// The files with some bytes of one file replaced.
  func overwriting(_ path: String, _ offset: Int, _ bytes: [UInt8]) -> Self {
    var files = self
    files[path]?.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    return files
  }

  /// The files with one of them cut off at an offset.
  func cutting(_ path: String, at offset: Int) -> Self {
    var files = self
    files[path] = files[path].map { Array($0.prefix(offset)) }
    return files
  }

  /// The files with some bytes cut off the end of one of them.
  func cutting(_ path: String, by byteCount: Int) -> Self {
    var files = self
    files[path]?.removeLast(byteCount)
    return files
  }

  /// The files with one segment under a name with another index.
  func renaming(_ path: String, firstIndex: UInt64) -> Self {
    var files = self
    guard let slash = path.lastIndex(of: "/"),
      var name = SegmentName(String(path[path.index(after: slash)...]))
    else { return files }
    name.firstIndex = firstIndex
    files[path[...slash] + name.fileName] = files.removeValue(forKey: path)
    return files
  }

  /// The files with a range of one file zeroed.
  func zeroing(_ path: String, _ range: Range<Int>) -> Self {
    overwriting(path, range.lowerBound, [UInt8](repeating: 0, count: range.count))
  }
}
