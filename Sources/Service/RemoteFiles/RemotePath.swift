internal import ByteCoding
package import Environment

/// A path on another host: `ssh://[USER@]HOST[:PORT]/PATH`.
///
/// It is no URL: nothing in it is escaped, so a path is typed as it is on its host.
package struct RemotePath: Equatable, Sendable {
  /// `[USER@]HOST[:PORT]`.
  package let host: String
  /// The absolute path on that host.
  package let path: String

  private static let scheme = "ssh://"

  /// Names a path on a host.
  package init(host: String, path: String) { (self.host, self.path) = (host, path) }

  /// Reads a path; nil if it is one of this host.
  package init?(_ text: String) {
    guard text.utf8.starts(with: Self.scheme.utf8) else { return nil }
    let rest = text.systemBytes.dropFirst(Self.scheme.count)
    let slash = rest.firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
    host = String(systemBytes: Array(rest[..<slash]))
    path = String(systemBytes: Array(rest[slash...]))
  }

  /// The path as it is typed.
  package var text: String { Self.scheme + host + path }

  /// Why no connection is tried; nil if one may be.
  ///
  /// `ssh` takes a leading dash for an option, and its configuration may hand the name to a shell.
  package var fault: String? {
    let (name, port) = nameAndPort
    let isPlain = name.utf8.allSatisfy { byte in
      "-._@:%".utf8.contains(byte) || (48...57).contains(byte) || (97...122).contains(byte | 32)
    }
    let words = name.split(separator: "@", omittingEmptySubsequences: false)
    guard isPlain, words.allSatisfy({ !$0.isEmpty && !$0.hasPrefix("-") }),
      port.map({ UInt16($0) != nil }) ?? true
    else { return "not the name of a host; write ssh://[USER@]HOST[:PORT]/PATH" }
    return path.isEmpty ? "it has no path; write ssh://HOST/PATH, with an absolute PATH" : nil
  }

  /// `[USER@]HOST` without the brackets of an IPv6 address, and the port.
  var nameAndPort: (name: String, port: String?) {
    let colon = host.hasSuffix("]") ? nil : host.lastIndex(of: ":")
    let name = host[..<(colon ?? host.endIndex)].filter { $0 != "[" && $0 != "]" }
    return (name, colon.map { String(host[host.index(after: $0)...]) })
  }
}

extension FileError {
  /// The message, with the right spelling if a missing path is written as for `scp`.
  package var messageWithHint: String {
    guard case .notFound(let path) = self, RemotePath(path) == nil,
      let mark = path.firstRange(of: ":/"), !path[mark.upperBound...].hasPrefix("/")
    else { return message }
    let meant = RemotePath(
      host: String(path[..<mark.lowerBound]),
      path: "/" + path[mark.upperBound...]
    )
    return message + (meant.fault == nil ? "; a path on another host is written \(meant.text)" : "")
  }
}
