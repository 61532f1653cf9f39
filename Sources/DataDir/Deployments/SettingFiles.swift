internal import ByteCoding
internal import Environment
internal import Unpacking
internal import YAMLReading

/// The files of a deployment, as they are or as they would be after a change.
struct SettingFiles {
  /// The files as they are.
  let disk: any WritableFileSystem
  /// New texts by path.
  var changed: [String: String] = [:]

  /// Returns the text of a file.
  func text(_ path: String) throws(FileError) -> String {
    if let text = changed[path] { return text }
    return try disk.settings(in: path, byteCountMax: YAMLReader.byteCountMax)
  }

  /// Returns the text of a file; nil if it is missing, may not be read, or is no text.
  func readableText(_ path: String) -> String? {
    do throws(FileError) {
      return try text(path)
    } catch {
      return nil
    }
  }

  /// Whether a file has one of some words, in whatever encoding the rest of it is.
  func mentions(_ words: [String], in path: String) -> Bool {
    do throws(FileError) {
      // Without its zeros, a word in UTF-16 is one in ASCII.
      let bytes = try disk.contents(of: path, byteCountMax: YAMLReader.byteCountMax).filter {
        $0 != 0
      }
      return words.contains { bytes.firstRange(of: Array($0.utf8)) != nil }
    } catch {
      return false
    }
  }

  /// Returns the names in a folder, in order; none if it cannot be listed.
  ///
  /// With a file, only those of its size are returned: no other can be a link to it.
  func names(in folder: String, ofSizeOf file: String? = nil) -> [String] {
    do throws(FileError) {
      let size = try file.map { path throws(FileError) in try disk.status(path).byteCount }
      return try disk.list(folder).filter { size ?? $0.status.byteCount == $0.status.byteCount }
        .map(\.name).sorted()
    } catch {
      return []
    }
  }

  /// Returns those of some folders that exist, without those that a link makes one of the earlier.
  func distinct(_ folders: [String]) -> [String] {
    var seen = Set<String>()
    return folders.filter { realPath($0).map { seen.insert($0).inserted } ?? false }
  }

  /// Returns a path without links; nil if nothing can be found there.
  func realPath(_ path: String) -> String? {
    do throws(FileError) {
      return try disk.exists(path) ? disk.realPath(path) : nil
    } catch {
      return nil
    }
  }

  /// Returns the only document of a YAML file, which is a mapping.
  func document(_ path: String) throws -> JSONValue {
    let bytes = try text(path).systemBytes
    let documents: [JSONValue]
    do throws(YAMLError) {
      documents = try YAMLReader.documents(in: bytes).filter { $0 != .null }
    } catch {
      throw DeploymentError(path, error.message)
    }
    guard let document = documents.first, document.objectValue != nil, documents.count == 1 else {
      throw DeploymentError(path, "not one manifest, unit, configuration or environment file")
    }
    // An alias repeats a long text without a copy, but each use of the document would make one.
    guard Self.textByteCount(of: document) <= 2 * YAMLReader.byteCountMax else {
      throw DeploymentError(path, "its aliases repeat too much text")
    }
    return document
  }

  private static func textByteCount(of document: JSONValue) -> Int {
    var (count, rest) = (0, [document])
    while let value = rest.popLast() {
      let members = value.objectValue ?? []
      count += members.reduce(value.stringValue?.utf8.count ?? 0) { $0 + $1.name.utf8.count }
      rest += value.arrayValue ?? members.map(\.value)
    }
    return count
  }
}

extension String {
  /// The last component of a path.
  var fileName: String { String(split(separator: "/").last ?? "") }

  /// The folder of a path.
  var folder: String {
    guard let slash = lastIndex(of: "/") else { return "." }
    return slash == startIndex ? "/" : String(self[..<slash])
  }

  /// Returns a path that may be relative as seen from a folder.
  func below(_ folder: String) -> String {
    guard !hasPrefix("/") else { return self }
    let parts = (folder + "/" + self).split(separator: "/").filter { $0 != "." }
    return (folder.hasPrefix("/") ? "/" : "") + parts.joined(separator: "/")
  }
}
