internal import BoltFormat
internal import ByteCoding
internal import Environment

// MARK: - Writing a commit

extension Database {
  /// Extends the file if necessary, writes the pages and makes them durable.
  ///
  /// - Parameters:
  ///   - transaction: A commit whose pages are complete.
  ///   - mark: The high-water mark before the transaction; the file may grow only if it rose.
  /// - Throws: The first error; the contents of the file are unknown afterwards.
  func writePages(of transaction: Transaction, grownSince mark: PageID) throws(FileError) {
    let target = writable
    if transaction.meta.highWaterMark > mark {
      try grow(target, to: transaction.byteCount + pageByteCount)
    }
    try writePages(of: transaction, target)
    if !options.noSync { try target.syncData() }
  }

  /// The file for writing, which exists whenever a write transaction does.
  private var writable: any WritableFile {
    guard let target else { preconditionFailure("\(path) is open for reading only") }
    return target
  }

  /// Writes pages in ascending order, and joins pages that are adjacent in file and memory.
  ///
  /// > Source: formats.md §5.8; bbolt `tx.go`, `write`.
  private func writePages(
    of transaction: Transaction,
    _ target: any WritableFile
  ) throws(FileError) {
    let pages = transaction.dirty.sorted { $0.id < $1.id }
    var run = Bytes.none
    var start = 0
    for page in pages {
      let offset = self.offset(of: page.id)
      if run.count > 0, offset == start + run.count, page.bytes.address == run.end,
        run.count + page.bytes.count <= options.writeByteCountMax
      {
        run = Bytes(address: run.address, count: run.count + page.bytes.count)
        continue
      }
      if run.count > 0 { try write(run.span, at: start, of: transaction, target) }
      (run, start) = (page.bytes, offset)
    }
    if run.count > 0 { try write(run.span, at: start, of: transaction, target) }
    try remap(to: transaction.byteCount)
    // A memory map shows the written pages by itself.
    guard let image = memory.image else { return }
    for page in pages { image.write(page.bytes.span, at: offset(of: page.id)) }
  }

  /// Writes the meta to the older of the two meta pages, and makes it durable.
  ///
  /// - Throws: The first error; the contents of the file are unknown afterwards.
  ///
  /// > Source: formats.md §5.8; bbolt `tx.go`, `writeMeta`.
  func writeMeta(of transaction: Transaction) throws(FileError) {
    let target = writable
    transaction.meta = transaction.meta.checksummed()
    let id = transaction.meta.txid % 2
    let page = transaction.meta.encodedPage(id: PageID(id), pageByteCount: pageByteCount)
    try write(page.rawSpan, at: Int(id) * pageByteCount, of: transaction, target)
    if !options.noSync { try target.syncData() }
    memory.image?.write(page.rawSpan, at: Int(id) * pageByteCount)
  }

  private func write(
    _ bytes: RawSpan,
    at offset: Int,
    of transaction: Transaction,
    _ target: any WritableFile
  ) throws(FileError) {
    try target.write(bytes, at: offset)
    fileByteCount = max(fileByteCount, offset + bytes.byteCount)
    transaction.counters.writeCount += 1
  }

  /// Returns the byte offset of an allocated page.
  private func offset(of page: PageID) -> Int {
    guard let offset = page.byteOffset(pageByteCount: pageByteCount) else {
      preconditionFailure("page \(page) was allocated past the largest file offset")
    }
    return offset
  }
}
