internal import ByteCoding
package import DataDirReading
package import Environment
internal import Inflating

/// Takes a backup or a member out of the forms in which they are stored.
package struct Unpacker {
  /// One form around the data.
  package enum Layer: Equatable, Sendable {
    /// Compressed.
    case compressed(Compression)
    /// In a tar archive.
    case tar
    /// In a zip archive.
    case zip
    /// In a zip archive whose end is cut off.
    case cutZip
    /// Between text; the range is that of the backup.
    case text(around: Range<Int>)
  }

  private let limits: UnpackLimits
  private let makeScratch: () throws(FileError) -> any ScratchSpace
  private let progress: any ProgressSink
  /// Size of the outermost file, against which the ratio counts.
  private var packedByteCount = 0
  /// The forms that were found so far, outermost first.
  package private(set) var layers: [Layer] = []

  /// Prepares to unpack one file.
  ///
  /// - Parameters:
  ///   - limits: How much is unpacked.
  ///   - progress: Receives the number of compressed bytes read.
  ///   - makeScratch: Creates space for what is decompressed.
  package init(
    limits: UnpackLimits = UnpackLimits(),
    progress: any ProgressSink = SilentProgress(),
    makeScratch: @escaping () throws(FileError) -> any ScratchSpace
  ) {
    self.limits = limits
    self.progress = progress
    self.makeScratch = makeScratch
  }

  /// Removes all forms from a file; a plain file is returned as it is.
  ///
  /// - Complexity: O(*n*) in the size of the result for compressed data; tar is not copied.
  package mutating func unpack(_ file: any ReadableFile) throws(UnpackError) -> ArchiveTree {
    packedByteCount = file.byteCount
    var tree = ArchiveTree(.init(.file, file))
    while let file = tree[[]]?.file, let inner = try content(of: file) {
      tree = inner
      tree.dropOuterFolders()
    }
    return tree
  }

  /// Copies what can be read only once, such as a pipe, into a file.
  package func store(_ next: () throws(FileError) -> [UInt8]) throws(UnpackError)
    -> any ReadableFile
  {
    var copy = try Copy(in: makeScratch)
    while case let piece = try UnpackError.wrapping(next), !piece.isEmpty {
      try limits.check(byteCount: copy.byteCount + piece.count, packedByteCount: .max)
      try copy.append(piece)
    }
    return try copy.finish()
  }

  /// Removes the outermost form; nil if there is none.
  private mutating func content(of file: any ReadableFile) throws(UnpackError) -> ArchiveTree? {
    let head = try file.exactBytes(at: 0, byteCount: min(512, file.byteCount), of: "a header")
    if ActualFormat.isTar(head) {
      try enter(.tar)
      return try TarReader.tree(of: file, limits)
    }
    if head.starts(with: ZipDirectory.mark) {
      try enter(ZipDirectory.isComplete(file) ? .zip : .cutZip)
      return try unzip(file)
    }
    if let compression = Compression(head: head) {
      try enter(.compressed(compression))
      progress.begin("unpack", totalByteCount: file.byteCount)
      var stream = try CompressedStream(compression, pieces(of: file))
      var copy = try Copy(in: makeScratch)
      while case let piece = try stream.next(), !piece.isEmpty { try append(piece, to: &copy) }
      return ArchiveTree(.init(.file, try copy.finish()))
    }
    guard let backup = try BackupInText.range(in: file) else { return nil }
    try enter(.text(around: backup))
    return ArchiveTree(.init(.file, FileWindow(file, backup)))
  }

  private mutating func enter(_ layer: Layer) throws(UnpackError) {
    guard layers.count < limits.depthMax else {
      throw .tooLarge("\(limits.depthMax) archives inside each other")
    }
    layers.append(layer)
  }

  private func unzip(_ file: any ReadableFile) throws(UnpackError) -> ArchiveTree {
    try UnpackError.translate(Inflater.requireLibrary)
    let members = try ZipDirectory(file, limits).members
    // Entries may overlap, and then a small archive would be read many times.
    guard members.reduce(0, { $0 + $1.data.count }) <= file.byteCount else {
      throw .damaged("its files overlap")
    }
    progress.begin("unpack", totalByteCount: file.byteCount)
    var copy = try Copy(in: makeScratch)
    var ranges: [Range<Int>] = []
    for member in members {
      let start = copy.byteCount
      if member.kind == .file { try unzip(member, of: file, to: &copy) }
      ranges.append(start..<copy.byteCount)
    }
    let all = try copy.finish()
    var tree = ArchiveTree()
    for (member, range) in zip(members, ranges) {
      let window = member.kind == .file ? FileWindow(all, range) : nil
      try tree.add(.init(member.kind, window), at: member.name, limits)
    }
    return tree
  }

  private func unzip(_ member: ZipDirectory.Member, of file: any ReadableFile, to copy: inout Copy)
    throws(UnpackError)
  {
    try limits.check(byteCount: member.byteCount, packedByteCount: packedByteCount)
    let source = pieces(of: FileWindow(file, member.data))
    var stream = member.isCompressed ? try CompressedStream(nil, source) : nil
    let start = copy.byteCount
    var checksum: UInt32 = 0
    while true {
      var piece = try stream?.next()
      if piece == nil { piece = try source() }
      guard let piece, !piece.isEmpty else { break }
      checksum = Inflater.checksum(piece, after: checksum)
      try append(piece, to: &copy)
    }
    guard checksum == member.checksum, copy.byteCount - start == member.byteCount else {
      throw .damaged("\(printable(member.name, limit: 80)) has a wrong checksum or size")
    }
  }

  private func append(_ piece: [UInt8], to copy: inout Copy) throws(UnpackError) {
    try limits.check(byteCount: copy.byteCount + piece.count, packedByteCount: packedByteCount)
    try copy.append(piece)
  }

  private func pieces(of file: any ReadableFile) -> CompressedStream.Source {
    var offset = 0
    return { [progress] () throws(UnpackError) in
      let count = min(256 << 10, file.byteCount - offset)
      defer { offset += count }
      progress.advance(byteCount: count)
      return try file.exactBytes(at: offset, byteCount: count, of: "its data")
    }
  }
}

/// Bytes on their way into scratch space; pieces of zeros take no room there.
private struct Copy {
  private let file: any ScratchSpace
  private(set) var byteCount = 0

  init(in makeScratch: () throws(FileError) -> any ScratchSpace) throws(UnpackError) {
    file = try UnpackError.wrapping(makeScratch)
  }

  mutating func append(_ piece: [UInt8]) throws(UnpackError) {
    do throws(FileError) {
      if !piece.rawSpan.isZero(0..<piece.count) { try file.write(piece.rawSpan, at: byteCount) }
    } catch { throw .file(error) }
    byteCount += piece.count
  }

  func finish() throws(UnpackError) -> any ReadableFile {
    try UnpackError.wrapping { () throws(FileError) in try file.finish(byteCount: byteCount) }
  }
}
