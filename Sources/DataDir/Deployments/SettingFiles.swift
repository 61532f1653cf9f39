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
    return String(
      decoding: try disk.text(of: path, byteCountMax: YAMLReader.byteCountMax),
      as: UTF8.self
    )
  }

  /// Returns the text of a file; nil if it is missing, may not be read, or is no text.
  func readableText(_ path: String) -> String? {
    do throws(FileError) {
      return try text(path)
    } catch {
      return nil
    }
  }

  /// Returns the names in a folder, in order; none if it cannot be listed.
  func names(in folder: String) -> [String] {
    do throws(FileError) {
      return try disk.list(folder).map(\.name).sorted()
    } catch {
      return []
    }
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
    let bytes = Array(try text(path).utf8)
    let documents: [JSONValue]
    do throws(YAMLError) {
      documents = try YAMLReader.documents(in: bytes).filter { $0 != .null }
    } catch {
      throw DeploymentError(path, error.message)
    }
    guard let document = documents.first, document.objectValue != nil, documents.count == 1 else {
      throw DeploymentError(path, "not one manifest, unit, configuration or environment file")
    }
    return document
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
