internal import Environment
package import EtcdMessages
internal import WALFormat

/// The write-ahead log of a member: entries, hard states and snapshot records in segments.
///
/// Records go to the end of the last segment. A segment that has reached its size is cut: it gets
/// its final length, and the next one begins in a file that was prepared before.
///
///     save ──▶ PageBuffer ──▶ file            nextSync, syncEnded, nextSync, …
///                │ full?
///                └─▶ old segment: length, sync ─▶ new file: head, sync ─▶ rename, sync directory
///
/// Saving and syncing are separate, so that a server can sync on another thread:
///
///     try log.save(state, entries)
///     while let sync = try log.nextSync() {
///       // `run` can be called on any thread. The log can save more records meanwhile.
///       try log.syncEnded(sync.run())
///     }
///     // Everything saved so far is durable, if it has to be.
///
/// ``sync()`` does the same on the calling thread.
///
/// A crash can leave these files, which the next start handles:
///
/// - a last segment that ends with a torn write, or with records that were never acknowledged;
/// - `0.tmp` or `1.tmp`, the file prepared for the next segment, perhaps with its head;
/// - the directory `<path>.tmp` of a log whose creation did not finish.
///
/// After a failed write or sync it is unknown what is durable. The log then refuses everything, and
/// must be opened again.
///
/// Not thread-safe; the caller must serialize all calls.
///
/// - Invariant: Every segment but the last is durable.
///
/// > Source: formats.md §2; features.md §11; `server/storage/wal/wal.go`, `WAL`, in etcd.
package final class WAL {
  /// A segment whose lock the log holds.
  struct HeldSegment {
    var name: SegmentName
    var lock: any FileLock
  }

  /// The segment at the end of the log.
  struct Tail {
    var name: SegmentName
    /// The file; nil while the segment before it is being cut.
    var file: (any WritableFile)?
    /// Size of the file before records are appended.
    let allocatedByteCount: Int
    /// Byte offset of the end of the zeros; see ``WALOptions/writesZerosAhead``.
    var zerosEnd = 0
  }

  /// The next step of a cut in progress, with the segment that has reached its size.
  enum Cut {
    /// Write the rest of the old segment, give it its final length and sync it.
    case endOldSegment(any WritableFile, PageBuffer)
    /// Write the head of the new segment into a prepared file and sync it.
    case writeHead
    /// Rename the file and sync the directory.
    case rename(PreparedSegment)
    /// Use the file.
    case finish(PreparedSegment)
  }

  /// Directory of the segments.
  package let path: String
  /// File system of the log.
  let files: any WritableFileSystem
  /// The options that the log was opened with.
  package let options: WALOptions
  /// Member ID and cluster ID, encoded; in the head of every segment.
  package let metadata: [UInt8]
  /// The last hard state; nil if there is none.
  package internal(set) var state: HardState?
  /// Index of the last entry or, if that is higher, of the last snapshot; upstream `enti`.
  package internal(set) var lastIndex: UInt64

  var encoder: LogEncoder
  var tail: Tail
  /// Segments whose locks are held, oldest first; a server still needs them.
  var held: [HeldSegment]
  var preparation: SegmentPreparation
  var cut: Cut?
  /// Whether records must be synced that were saved since the last sync began.
  var mustSync = false
  /// Whether a sync runs.
  var isSyncing = false
  /// The error that ended the log, if any.
  var end: WALError?

  init(_ parts: Parts, path: String, in files: any WritableFileSystem, _ options: WALOptions) {
    self.path = path
    self.files = files
    self.options = options
    metadata = parts.metadata
    state = parts.state
    lastIndex = parts.lastIndex
    encoder = parts.encoder
    tail = parts.tail
    held = parts.held
    preparation = SegmentPreparation(path, byteCount: options.segmentByteCount, in: files)
  }

  /// What creating or opening a log yields.
  struct Parts {
    var metadata: [UInt8]
    var state: HardState?
    var lastIndex: UInt64
    var encoder: LogEncoder
    var tail: Tail
    var held: [HeldSegment]
  }
}

// MARK: - Saving

extension WAL {
  /// Appends entries and the hard state.
  ///
  /// They must be synced unless only the commit index changed, which a member learns again after a
  /// crash.
  ///
  /// - Parameters:
  ///   - state: Term, vote and commit index; nil if they have not changed.
  ///   - entries: Entries that replace existing ones from the first index on.
  /// - Throws: ``WALError/file(_:)``, ``WALError/poisoned(_:)`` or ``WALError/closed``.
  /// - Complexity: O(*n*) in the bytes of the entries.
  ///
  /// > Source: formats.md §2.6; `WAL.Save`, and `MustSync` in raft.
  package func save(_ state: HardState?, _ entries: [Entry]) throws(WALError) {
    try requireUsable()
    if let last = entries.last {
      mustSync = true
      encoder.append(entries)
      lastIndex = last.index
    }
    if let state {
      if state.term != self.state?.term || state.vote != self.state?.vote { mustSync = true }
      self.state = state
      encoder.append(state)
    }
    try writeDueRecords()
    if cut == nil, encoder.buffer.dueEnd >= options.segmentByteCount { beginCut() }
  }

  /// Appends a snapshot record, from which on a server can read the log; it must be synced.
  ///
  /// The snapshot itself must be durable before.
  ///
  /// - Throws: ``WALError/confStateMissing(index:)``, ``WALError/file(_:)``,
  ///   ``WALError/poisoned(_:)`` or ``WALError/closed``.
  ///
  /// > Source: formats.md §2.6; `WAL.SaveSnapshot`.
  package func save(_ snapshot: WALSnapshot) throws(WALError) {
    try requireUsable()
    var snapshot = snapshot
    if options.release == .v3_4 {
      snapshot.confState = nil
    } else if snapshot.index > 0, snapshot.confState == nil {
      throw .confStateMissing(index: snapshot.index)
    }
    encoder.append(snapshot)
    lastIndex = max(lastIndex, snapshot.index)
    mustSync = true
    try writeDueRecords()
  }

  /// Writes whole pages if enough are waiting; a segment without a file waits for it.
  private func writeDueRecords() throws(WALError) {
    guard let file = tail.file else { return }
    try poisoning { () throws(FileError) in try encoder.buffer.write(to: file, all: false) }
  }

  /// Ends the last segment here, and begins the next one with its head.
  ///
  /// > Source: formats.md §2.8; `WAL.cut`.
  private func beginCut() {
    guard let file = tail.file else { return }
    cut = .endOldSegment(file, encoder.endSegment())
    mustSync = false
    let name = SegmentName(sequence: tail.name.sequence + 1, firstIndex: lastIndex + 1)
    tail = Tail(name: name, file: nil, allocatedByteCount: options.segmentByteCount)
    encoder.appendHead(metadata)
    if let state { encoder.append(state) }
  }
}

// MARK: - Errors

extension WAL {
  func requireUsable() throws(WALError) {
    if let end { throw end }
  }

  /// Runs a body that changes files, and ends the log if that fails.
  func poisoning<Value>(_ body: () throws(FileError) -> Value) throws(WALError) -> Value {
    do throws(FileError) {
      return try body()
    } catch {
      end = .poisoned(error)
      throw .file(error)
    }
  }
}

extension WAL {
  /// Checks that the parts of the log fit together.
  ///
  /// - Throws: ``WALError/brokenInvariant(_:)``.
  /// - Complexity: O(*n*) in the segments that are held.
  package func checkInvariants() throws(WALError) {
    for (left, right) in zip(held, held.dropFirst()) {
      guard left.name.sequence + 1 == right.name.sequence else {
        throw .brokenInvariant("segment \(right.name.sequence) follows \(left.name.sequence)")
      }
    }
    if let last = held.last, end == nil {
      let expected = last.name.sequence + (cut == nil ? 0 : 1)
      guard tail.name.sequence == expected else {
        throw .brokenInvariant("the tail is segment \(tail.name.sequence), not \(expected)")
      }
    }
    guard (tail.file == nil) == (cut != nil) else {
      throw .brokenInvariant("the last segment has a file while the one before is being cut")
    }
    let buffer = encoder.buffer
    guard buffer.offset <= buffer.dueEnd, buffer.dueEnd <= buffer.end else {
      throw .brokenInvariant("records up to \(buffer.dueEnd) are due, of \(buffer.end)")
    }
  }

  /// Sequence number of the last segment, which may still be under way.
  package var sequence: UInt64 { tail.name.sequence }

  /// Checks that a step of the log lost nothing.
  ///
  /// - Parameters:
  ///   - sequence: Number of the last segment before the step.
  ///   - commit: Commit index before the step.
  /// - Throws: ``WALError/brokenInvariant(_:)``.
  package func checkStep(fromSegment sequence: UInt64, commit: UInt64) throws(WALError) {
    guard tail.name.sequence >= sequence else {
      throw .brokenInvariant("segment \(tail.name.sequence) after \(sequence)")
    }
    guard (state?.commit ?? 0) >= commit else {
      throw .brokenInvariant("commit index \(state?.commit ?? 0) after \(commit)")
    }
  }
}
