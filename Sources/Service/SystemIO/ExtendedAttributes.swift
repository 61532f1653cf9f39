internal import ByteCoding
internal import CSystemCalls
internal import Environment
internal import Glibc

/// The extended attributes of a file, among them its ACL.
///
/// > Source: `xattr(7)`, `acl(5)`.
struct ExtendedAttributes {
  /// The limit of Linux for one value, and for the list of all names.
  private static let byteCountMax = 64 << 10
  private static let accessList = "system.posix_acl_access"
  /// Checksums of the file, which the kernel writes itself.
  private static let derived = ["security.ima", "security.evm"]

  private var values: [String: [UInt8]] = [:]

  /// Reads them; a file system without attributes gives none.
  init(of path: String) throws(FileError) {
    var buffer = [UInt8](repeating: 0, count: Self.byteCountMax)
    let listed = retryingInterrupts {
      unsafe listxattr(path.systemPath, &buffer, Self.byteCountMax)
    }
    if case .failure(let error) = listed, error.code == EOPNOTSUPP { return }
    let names = buffer.prefix(try listed.orThrow(path, "list its attributes")).split(separator: 0)
    for name in names.map({ String(systemBytes: Array($0)) }) where !Self.derived.contains(name) {
      let found = retryingInterrupts {
        unsafe getxattr(path.systemPath, name.systemPath, &buffer, Self.byteCountMax)
      }
      values[name] = Array(buffer.prefix(try found.orThrow(path, "read the attribute \(name)")))
    }
  }

  /// Gives them to a new file, which loses any ACL that it has inherited from its folder.
  func give(to path: String) throws(FileError) {
    let own = try Self(of: path).values
    if own[Self.accessList] != nil, values[Self.accessList] == nil {
      _ = try retryingInterrupts { unsafe removexattr(path.systemPath, Self.accessList) }
        .orThrow(path, "remove its ACL")
    }
    for (name, value) in values.sorted(by: { $0.key < $1.key }) where own[name] != value {
      _ = try retryingInterrupts {
        unsafe setxattr(path.systemPath, name.systemPath, value, value.count, 0)
      }
      .orThrow(path, "set the attribute \(name)")
    }
  }
}
