package import ByteCoding
internal import DataDirReading
package import Environment

/// The file in which `recover` or `member replace` notes how far it has come.
///
/// Both go on after a kill in the same way. They write their notes before a change that cannot be
/// made twice, and the next run asks the files or the cluster whether that change was made.
package struct NotesFile<Notes: JSONRecord> {
  /// Its path.
  package let path: String
  private let files: any WritableFileSystem

  /// Names the file, and creates nothing.
  package init(_ path: String, on files: any WritableFileSystem) {
    (self.path, self.files) = (path, files)
  }

  /// Returns the notes of an earlier run; nil if there are none.
  ///
  /// - Throws: `FileError`, or ``AssayError`` if they are damaged.
  package func read() throws -> Notes? {
    guard try files.exists(path) else { return nil }
    let bytes = try files.contents(of: path, byteCountMax: 16 << 20)
    guard case .success(let json) = Result(catching: { try JSONValue(parsing: bytes.rawSpan) }),
      let notes = Notes(json: json)
    else { throw AssayError(description: "\(shown(path)): damaged; remove it to begin anew") }
    return notes
  }

  /// Replaces the notes atomically and durably.
  ///
  /// - Throws: `FileError`.
  package func write(_ notes: Notes) throws {
    let new = path + ".new"
    var writer = JSONWriter()
    writer.value(notes.json)
    if try files.exists(new) { try files.remove(new) }
    try files.createFile(new, writer.bytes + [0x0A])
    try files.rename(new, to: path)
    try files.syncDirectory(path.parentDirectory)
  }

  /// Removes the notes, if there are any.
  ///
  /// - Throws: `FileError`.
  package func remove() throws { if try files.exists(path) { try files.remove(path) } }
}
