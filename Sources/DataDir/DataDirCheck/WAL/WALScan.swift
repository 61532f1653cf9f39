package import DataDirReading
package import Environment
internal import Findings
internal import WALFormat

/// Checks a write-ahead log: every record of every segment, and their order.
///
/// Each segment is read on its own, from the checksum at its head, and the results are joined in
/// order. So the result is the same on any number of threads. Memory use is a window and a summary
/// for each segment that is being read.
package struct WALScan: Sendable {
  /// Where the log is.
  package let fileSystem: any FileSystem
  /// The files of the log.
  package let directory: WALDirectory
  /// Path before the file names in findings, such as `member/wal`, or empty.
  package let displayPrefix: String
  /// Entries up to this index count as mutations; nil counts none.
  package let consistentIndex: UInt64?
  /// Receives every step of the WAL decoder, in order.
  var keeper: (any FactKeeper)?

  /// Prepares the check of a log directory.
  ///
  /// - Throws: ``FileError`` if the directory cannot be listed.
  package init(
    fileSystem: any FileSystem,
    directory: String,
    displayPrefix: String,
    consistentIndex: UInt64? = nil
  ) throws(FileError) {
    self.init(
      fileSystem: fileSystem,
      directory: try WALDirectory(fileSystem: fileSystem, path: directory),
      displayPrefix: displayPrefix,
      consistentIndex: consistentIndex
    )
  }

  /// Prepares the check of a log whose files are known.
  package init(
    fileSystem: any FileSystem,
    directory: WALDirectory,
    displayPrefix: String,
    consistentIndex: UInt64? = nil
  ) {
    self.fileSystem = fileSystem
    self.directory = directory
    self.displayPrefix =
      displayPrefix.isEmpty || displayPrefix.hasSuffix("/") ? displayPrefix : displayPrefix + "/"
    self.consistentIndex = consistentIndex
  }

  /// Reads the log and returns its contents and findings.
  ///
  /// With a follower, one thread reads the segments while the follower works on this one.
  ///
  /// - Throws: ``FileError`` if a segment cannot be read.
  /// - Complexity: O(bytes of all segments)
  package func run(
    runner: some WorkRunner = SerialRunner(),
    follower: (any CheckFollower)? = nil,
    progress: any ProgressSink = SilentProgress()
  ) throws(FileError) -> WALReport {
    var history = LogHistory(
      directory: displayPrefix.isEmpty ? directory.path : String(displayPrefix.dropLast()),
      displayPrefix: displayPrefix,
      segmentCount: directory.segments.count,
      consistentIndex: consistentIndex
    )
    history.collector.add(contentsOf: directory.nameFindings(displayPrefix: displayPrefix))
    history.collector.add(contentsOf: try directory.siblingFindings(fileSystem))
    progress.begin("wal", totalByteCount: directory.segments.reduce(0) { $0 + $1.byteCount })
    var failure: FileError?
    func consume(_ piece: Piece) -> Bool {
      switch piece {
      case .entries(let batch): follower?.take(batch)
      case .segment(.success(let segment)): history.join(segment)
      case .segment(.failure(let error)): failure = error
      }
      return failure == nil
    }
    keeper?.beginLog(WALWalk(fileSystem, directory))
    if follower == nil, keeper == nil {
      runner.inOrder(
        directory.segments.count,
        { Piece.segment(scan($0, progress) { _, _ in }) },
        consume: consume
      )
    } else {
      runner.pipe(
        { [isFollowed = follower != nil] in scanInOrder(progress, isFollowed, $0) },
        consume: consume
      )
    }
    if let failure { throw failure }
    history.finish()
    var report = history.report
    try StrayFiles(directory, on: fileSystem).complete(&report)
    // A record that the truncation has cut in two is no torn write.
    if report.rest == .short || report.rest == .full {
      report.findings.removeAll { $0.isOne(of: [.tornTail, .tailBehindDatabase, .committedTail]) }
    }
    return report
  }

  /// A message from the reader thread to the consumer.
  private enum Piece: Sendable {
    case entries(EntryBatch)
    case segment(Result<ScannedSegment, FileError>)
  }

  private func scanInOrder(
    _ progress: any ProgressSink,
    _ isFollowed: Bool,
    _ send: (Piece) -> Bool
  ) {
    var batcher = EntryBatcher()
    for position in directory.segments.indices {
      let segment = scan(position, progress) { step, window in
        keeper?.take(step, window, in: directory.segments[position])
        if isFollowed, let batch = batcher.take(step, window) { _ = send(.entries(batch)) }
      }
      guard send(.segment(segment)) else { return }
    }
  }

  private func scan(
    _ position: Int,
    _ progress: any ProgressSink,
    _ observe: (DecoderStep, RawSpan) -> Void
  ) -> Result<ScannedSegment, FileError> {
    let segment = directory.segments[position]
    do throws(FileError) {
      var reader = try SegmentReader(
        fileSystem: fileSystem,
        path: segment.path,
        seed: position == 0 ? 0 : nil,
        progress: progress
      )
      var scanner = SegmentScanner(
        segment.name,
        fileName: segment.fileName,
        file: displayPrefix + segment.fileName,
        consistentIndex: consistentIndex
      )
      try scanner.read(&reader, observe)
      if let offset = scanner.firstDamage {
        let file = try fileSystem.open(segment.path)
        var rest = FaultReader(file, from: offset, crc: scanner.scan.soundCRC)
        scanner.scan.fault = try rest.run()
      }
      return .success(scanner.result)
    } catch {
      return .failure(error)
    }
  }
}
