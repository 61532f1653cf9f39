internal import BoltStore
internal import Environment

// MARK: - Defragmentation

extension Backend {
  /// Suffix that the temporary file of a defragmentation adds to the name of the database.
  ///
  /// > Source: formats.md §5.16; `server/storage/backend/backend.go`, `defrag`, in etcd.
  package static let temporarySuffix = ".tmp."

  /// Number of leftover temporary files at which a defragmentation refuses to create another.
  private static let temporaryFileCountMax = 64

  /// Copies the database into a new file without free pages, and replaces the old file.
  ///
  ///     1 commit     pending writes, with the pre-commit hook; no writes from here on
  ///     2 copy       every bucket into `db.tmp.N` beside the database, committed in batches
  ///     3 rename     over the database, then sync the directory
  ///     4 reopen     and begin the next batch
  ///
  /// A crash leaves either the old or the new file under the database's name, complete and with the
  /// same rows. It may also leave the temporary file, which a member removes at its start.
  /// After an error before the rename, the backend continues with the old file; an error after the
  /// rename stops the backend. Concurrent reads continue on the file they began with.
  ///
  /// - Throws: ``BackendError/storage(_:)``, or ``BackendError/temporaryFilesLeft(path:count:)``.
  /// - Precondition: No critical section is open.
  /// - Complexity: O(*n*) in the rows; no other writes are possible meanwhile.
  ///
  /// > Source: `server/storage/backend/backend.go`, `defrag`, in etcd; features.md BE-16 on its
  /// > failures.
  package func defragment() throws(BackendError) {
    try requireRunning()
    try inSection { () throws(BackendError) in
      try commit(stopping: true)
      try replaceDatabaseFile()
    }
  }

  /// Creates the copy and renames it over the database.
  private func replaceDatabaseFile() throws(BackendError) {
    var temporary: String?
    var isCopied = false
    do throws(BackendError) {
      let name = try unusedTemporaryPath()
      temporary = name
      try copyDatabase(to: name)
      isCopied = true
      try withFiles { () throws(FileError) in try files.rename(name, to: path) }
    } catch {
      try removeTemporary(temporary, isCopied: isCopied, after: error)
      try resume()
      throw error
    }
    do throws(BackendError) {
      // Until the directory is synced, a crash may restore the old file and lose later writes.
      try withFiles { () throws(FileError) in try files.syncDirectory(directory) }
      try replaceDatabase(with: try Self.openDatabase(path, in: files, options.storage))
      try beginReadAndBatch()
    } catch {
      throw fail(error)
    }
  }

  /// Continues with the old file after a failure.
  private func resume() throws(BackendError) {
    do throws(BackendError) {
      try beginReadAndBatch()
    } catch {
      throw fail(error)
    }
  }

  /// Removes the temporary file after a failure.
  ///
  /// - Throws: The failure, after stopping the backend, if the failed rename may have taken effect:
  ///   later writes to the old file would then be lost.
  private func removeTemporary(
    _ file: String?,
    isCopied: Bool,
    after error: BackendError
  ) throws(BackendError) {
    guard let file else { return }
    var isThere: Bool?
    do throws(FileError) {
      isThere = try files.exists(file)
      if isThere == true { try files.remove(file) }
    } catch {
      // Report the first failure to the caller; a leftover temporary file does no harm.
    }
    if isCopied, isThere != true { throw fail(error) }
  }

  /// Copies the database into a new file and makes it durable.
  private func copyDatabase(to target: String) throws(BackendError) {
    let copy = try Self.openDatabase(target, in: files, options.copyStorage)
    do throws(BackendError) {
      try DefragCopy(from: database.database, to: copy.database, options).run()
    } catch {
      try copy.retire()
      throw error
    }
    try copy.retire()
  }

  /// Returns the first unused name for a temporary file.
  private func unusedTemporaryPath() throws(BackendError) -> String {
    for number in 0..<Self.temporaryFileCountMax {
      let candidate = path + Self.temporarySuffix + String(number)
      if try withFiles({ () throws(FileError) in try !files.exists(candidate) }) {
        return candidate
      }
    }
    throw .temporaryFilesLeft(path: path, count: Self.temporaryFileCountMax)
  }

  /// The directory of the database.
  private var directory: String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }
}
