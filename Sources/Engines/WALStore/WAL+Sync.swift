package import Environment
internal import WALFormat

// Syncing: the log writes, renames and truncates itself, and asks the caller only to wait for disks.
extension WAL {
  /// Returns the next sync that the log needs; nil if everything is durable that has to be.
  ///
  /// Before, it writes all records that are not in the file yet. While a segment is being cut, three
  /// syncs follow each other: of the old segment, of the new one, and of the directory.
  ///
  /// - Precondition: The last sync has ended.
  /// - Throws: ``WALError/file(_:)``, ``WALError/poisoned(_:)`` or ``WALError/closed``.
  package func nextSync() throws(WALError) -> LogSync? {
    precondition(!isSyncing, "the last sync has not ended")
    try requireUsable()
    while let target = try nextTarget() {
      if options.noSync { continue }
      isSyncing = true
      return LogSync(target: target)
    }
    return nil
  }

  /// Tells the log that the sync has ended.
  ///
  /// - Parameter failure: The error of the sync. The log then cannot be used any more: the operating
  ///   system may have dropped the records, and a second sync would not notice.
  /// - Throws: ``WALError/file(_:)`` with the failure.
  /// - Precondition: A sync was begun.
  package func syncEnded(_ failure: FileError? = nil) throws(WALError) {
    precondition(isSyncing, "no sync was begun")
    isSyncing = false
    guard let failure else { return }
    end = .poisoned(failure)
    throw .file(failure)
  }

  /// Makes everything durable that has to be, on the calling thread.
  ///
  /// > Source: `WAL.Save` and `WAL.cut` up to their end.
  package func sync() throws(WALError) {
    while let next = try nextSync() { try syncEnded(next.run()) }
  }

  /// Makes the next sync cover records that need none, such as commit indexes.
  ///
  /// A server does this before it releases what a received snapshot replaces.
  ///
  /// > Source: features.md RN-5; `WAL.Sync`.
  package func requireSync() { mustSync = true }

  /// Changes the files up to the next thing that must be synced; nil if there is none.
  private func nextTarget() throws(WALError) -> LogSync.Target? {
    while let step = cut {
      if let target = try poisoning({ () throws(FileError) in try perform(step) }) { return target }
    }
    guard mustSync, let file = tail.file else { return nil }
    mustSync = false
    try poisoning { () throws(FileError) in
      try encoder.buffer.write(to: file, all: true)
      if options.writesZerosAhead { try writeZerosAhead(to: file) }
    }
    return .records(file)
  }

  /// Writes zeros behind the records, once these have passed the zeros that were written before.
  private func writeZerosAhead(to file: any WritableFile) throws(FileError) {
    let end = encoder.buffer.end
    guard end > tail.zerosEnd else { return }
    let step = min(128 << 10, options.segmentByteCount / 4)
    // With large batches, the zeros would cost more than they save.
    let isWorthIt = end - tail.zerosEnd < step / 4
    let byteCount = isWorthIt ? max(0, min(step, tail.allocatedByteCount - end)) : 0
    if byteCount > 0 { try file.write([UInt8](repeating: 0, count: byteCount), at: end) }
    tail.zerosEnd = end + byteCount
  }

  /// Performs a step of a cut.
  ///
  /// Each step needs what the one before it has synced. A crash leaves the old segment as the last
  /// one, or the new one with its head; the new file counts only under its final name.
  ///
  /// > Source: formats.md §2.8; `WAL.cut`.
  private func perform(_ step: Cut) throws(FileError) -> LogSync.Target? {
    switch step {
    case .endOldSegment(let file, var buffer):
      try buffer.write(to: file, all: true)
      try file.truncate(to: buffer.end)
      cut = .writeHead
      return .file(file)
    case .writeHead:
      let segment = try preparation.nextFile()
      // Records that were saved meanwhile go with the head.
      mustSync = false
      try encoder.buffer.write(to: segment.file, all: true)
      cut = .rename(segment)
      return .file(segment.file)
    case .rename(let segment):
      try files.rename(segment.path, to: path + "/" + tail.name.fileName)
      cut = .finish(segment)
      return .directory(path, files)
    case .finish(let segment):
      // Opened again, so that errors name the file as it is called now.
      tail.file = try files.openForWriting(path + "/" + tail.name.fileName)
      held.append(HeldSegment(name: tail.name, lock: segment.lock))
      cut = nil
      return nil
    }
  }
}

// MARK: - Releasing

extension WAL {
  /// Releases the segments that are not needed to read the log from an index on.
  ///
  /// Their locks kept ``purge(_:keeping:in:)`` from removing them. The newest segment whose name has
  /// a lower index stays: it may contain the entry at the index.
  ///
  /// > Source: formats.md §2.9; `WAL.ReleaseLockTo`.
  package func release(to index: UInt64) {
    let later = held.firstIndex { $0.name.firstIndex >= index } ?? held.count
    guard later > 1 else { return }
    for segment in held[..<(later - 1)] { segment.lock.unlock() }
    held.removeFirst(later - 1)
  }

  /// Makes all records durable, removes the prepared file and releases all segments.
  ///
  /// - Precondition: The last sync has ended.
  ///
  /// > Source: `WAL.Close`.
  package func close() throws(WALError) {
    try requireUsable()
    requireSync()
    try sync()
    end = .closed
    for segment in held { segment.lock.unlock() }
    held = []
  }

  /// Removes the oldest segments until a number is left, or until one is in use.
  ///
  /// A server calls this every 30 seconds, by default with 5; 0 keeps all.
  ///
  /// - Returns: Names of the removed files.
  ///
  /// > Source: formats.md §2.9; `client/pkg/fileutil/purge.go`, `PurgeFile`, in etcd.
  @discardableResult
  package static func purge(
    _ path: String,
    keeping count: Int,
    in files: any WritableFileSystem
  ) throws(WALError) -> [String] {
    try withFiles { () throws(FileError) in
      var removed: [String] = []
      guard count > 0 else { return removed }
      let names = try files.list(path).map(\.name).filter { $0.hasSuffix(SegmentName.suffix) }
      for name in names.dropLast(count) {
        let segment = path + "/" + name
        do throws(FileError) {
          let lock = try files.lock(segment)
          try files.remove(segment)
          lock.unlock()
        } catch .locked {
          break
        }
        removed.append(name)
      }
      return removed
    }
  }
}

/// A sync that the log waits for; it can run on any thread.
package struct LogSync: Sendable {
  enum Target {
    /// The records in a file.
    case records(any WritableFile)
    /// A file with its size.
    case file(any WritableFile)
    /// The names in a directory.
    case directory(String, any WritableFileSystem)
  }

  let target: Target

  /// Starts writeback of the records without waiting; only ``run()`` makes them durable.
  package func startWriteback() {
    if case .records(let file) = target { file.startWriteback() }
  }

  /// Waits until the disk has stored everything.
  ///
  /// - Returns: The error if the sync failed, for ``WAL/syncEnded(_:)``; else nil.
  package func run() -> FileError? {
    do throws(FileError) {
      switch target {
      case .records(let file): try file.syncData()
      case .file(let file): try file.sync()
      case .directory(let path, let files): try files.syncDirectory(path)
      }
      return nil
    } catch {
      return error
    }
  }
}
