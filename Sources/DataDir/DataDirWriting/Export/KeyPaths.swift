internal import ByteCoding

/// The paths of files for the values of keys, whatever bytes the keys have.
///
///     /registry/pods/web   registry/pods/web       the slash at the beginning is left out
///     a//..                a/%/%2E%2E              empty and dangerous components
///     50%                  50%25                   other bytes are written in hexadecimal
///     a, if there is a/b   a%                      a directory has the name
///
/// Different keys have different paths, and no path leaves the folder. A component that is too long
/// for a file system is divided; each part but the last ends in `%+`. A key that is too long for a
/// path is the first line of its file, `%#/` and its SHA-256. Keys without a slash at the beginning
/// are in the folder `%=`, if there are others; if not, that folder is empty.
package struct KeyPaths {
  /// Highest length of a component, in bytes; file systems allow 255.
  private static let componentByteCountMax = 200
  /// Highest length of a path, in bytes; systems allow 4096 with the folder.
  private static let byteCountMax = 3000
  /// Marks keys that do not begin with a slash, if others do.
  private static let relativeMark = "%="

  private let isMixed: Bool
  /// A folder that must be made although it has no file; nil if there is none.
  let emptyFolder: String?
  private var directories: Set<String> = []

  /// Prepares the paths of all keys of an export.
  package init(of keys: [[UInt8]]) {
    let slashCount = keys.count { $0.first == UInt8(ascii: "/") }
    isMixed = slashCount > 0 && slashCount < keys.count
    emptyFolder = slashCount == 0 && !keys.isEmpty ? Self.relativeMark : nil
    for key in keys {
      var components = components(of: key) ?? []
      while components.count > 1 {
        components.removeLast()
        if !directories.insert(components.joined(separator: "/")).inserted { break }
      }
    }
  }

  /// Returns the path of a key's file below the folder, and what stands in it before the value.
  package func file(of key: [UInt8]) -> (path: String, head: [UInt8]) {
    guard let path = components(of: key)?.joined(separator: "/") else {
      let digest = SHA256.hash(key.rawSpan).map { hexadecimal(UInt64($0), digits: 2) }.joined()
      let text = key.map { Self.isPlain($0) ? String(UnicodeScalar($0)) : Self.escaped($0) }
        .joined()
      return ("%#/" + digest, Array("# \(text)\n".utf8))
    }
    return (directories.contains(path) ? path + "%" : path, [])
  }

  /// Returns the components of a key's path; nil if that would be too long.
  private func components(of key: [UInt8]) -> [String]? {
    guard key.count <= Self.byteCountMax + 1 else { return nil }
    var parts = key.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
    let hasSlash = key.first == UInt8(ascii: "/")
    if hasSlash { parts.removeFirst() }
    var texts = parts.flatMap { Self.components(ofPart: Array($0)) }
    if isMixed, !hasSlash { texts.insert(Self.relativeMark, at: 0) }
    return texts.reduce(-1) { $0 + $1.utf8.count + 1 } <= Self.byteCountMax ? texts : nil
  }

  /// Returns the encoded component, divided if it is too long.
  private static func components(ofPart part: [UInt8]) -> [String] {
    if part.isEmpty { return ["%"] }
    var texts = [""]
    for byte in part {
      let text = isPlain(byte) ? String(UnicodeScalar(byte)) : escaped(byte)
      if texts[texts.count - 1].utf8.count + text.utf8.count > componentByteCountMax {
        texts[texts.count - 1] += "%+"
        texts.append("")
      }
      texts[texts.count - 1] += text
    }
    return texts.map { $0 == "." ? "%2E" : $0 == ".." ? "%2E%2E" : $0 }
  }

  private static func isPlain(_ byte: UInt8) -> Bool {
    (0x21...0x7e).contains(byte) && byte != UInt8(ascii: "%") && byte != UInt8(ascii: "\\")
  }

  private static func escaped(_ byte: UInt8) -> String {
    "%" + hexadecimal(UInt64(byte), digits: 2).uppercased()
  }
}
