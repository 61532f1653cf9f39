internal import ByteCoding

/// Actual format of a file that was given as part of a data directory.
///
/// A file that is called a backup is often compressed, encrypted, or the error page of a failed
/// download.
package struct ActualFormat: Equatable, Sendable {
  /// How to get the original back.
  package struct Remedy: Equatable, Sendable {
    /// What to do, such as `unpack it`.
    package var advice: String
    /// Command that does this; nil if there is none.
    ///
    /// `FILE`, `FOLDER` and `NAME` stand for the file, its folder and its name, and `ORIGINAL` or
    /// `DIRECTORY` for the result.
    package var command: String?

    /// Whether the command writes the original to its output.
    package var writesFile: Bool { command?.split(separator: " ").suffix(2) == [">", "ORIGINAL"] }
  }

  /// What the file is, such as `gzip data`.
  package var description: String
  /// How to get the original back; nil if the file does not contain it.
  package var remedy: Remedy?

  /// Number of bytes that are read from the beginning of a file.
  package static let headByteCount = 8192

  /// Recognizes a file by its first bytes; nil if they have no known format.
  ///
  /// - Parameters:
  ///   - head: At most ``headByteCount`` bytes.
  ///   - name: Name of the file; used only to see whether compressed data is a tar archive.
  ///   - looksInside: Whether to describe the content of compressed data, one level deep.
  /// - Complexity: O(*n*)
  package init?(head: [UInt8], name: String = "", looksInside: Bool = true) {
    let found =
      Self.packed(head, name, looksInside) ?? Self.encrypted(head) ?? Self.text(head, looksInside)
    guard let found else { return nil }
    self = found
  }

  /// Creates the description of a file.
  init(_ description: String, _ advice: String? = nil, _ command: String? = nil) {
    self.description = description
    remedy = advice.map { Remedy(advice: $0, command: command) }
  }

  // MARK: Packed

  private static func packed(
    _ head: [UInt8],
    _ name: String,
    _ looksInside: Bool
  ) -> ActualFormat? {
    if isTar(head) {
      let first = firstName(head[..<100])
      return ActualFormat("a tar archive\(first)", "unpack it", untar)
    }
    if head.starts(with: [0x1F, 0x8B, 8]) { return gzip(head, looksInside) }
    if head.starts(with: [0x50, 0x4B, 3, 4]), head.count > 30 {
      let nameByteCount = Int(head.rawSpan.littleEndian(at: 26, as: UInt16.self))
      let first = firstName(head.dropFirst(30).prefix(nameByteCount))
      return ActualFormat("a zip archive\(first)", "unpack it", "unzip FILE -d DIRECTORY")
    }
    if head.starts(with: Array("SQLite format 3\0".utf8)) {
      return ActualFormat("a SQLite database, which k3s uses when it runs without etcd")
    }
    if head.starts(with: [0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C]) {
      return ActualFormat("a 7z archive", "unpack it with 7z")
    }
    for (mark, format, program) in filters where head.starts(with: mark) {
      let isTar = name.contains(".tar.") || name.hasSuffix(".t\(format.prefix(2))")
      let unpack = isTar ? untar : "\(program) -dc < FILE > ORIGINAL"
      return ActualFormat("\(format) data", "unpack it", unpack)
    }
    return nil
  }

  private static let untar = "mkdir DIRECTORY && tar -xf FILE -C DIRECTORY"
  private static let gunzip = "gzip -dc < FILE > ORIGINAL"

  /// First bytes of formats that hold a single stream, with the program that unpacks each.
  private static let filters: [(mark: [UInt8], format: String, program: String)] = [
    (Array("BZh".utf8), "bzip2", "bzip2"),
    ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0], "xz", "xz"),
    ([0x28, 0xB5, 0x2F, 0xFD], "zstd", "zstd"),
    ([0x04, 0x22, 0x4D, 0x18], "lz4", "lz4"),
  ]

  private static func isTar(_ head: [UInt8]) -> Bool {
    head.count >= 512 && head[257..<262].elementsEqual("ustar".utf8)
  }

  private static func gzip(_ head: [UInt8], _ looksInside: Bool) -> ActualFormat {
    guard looksInside else { return ActualFormat("gzip data", "unpack it", gunzip) }
    let inside = Inflate.prefix(of: deflated(head), byteCountMax: 1024)
    if isTar(inside) {
      let first = firstName(inside[..<100])
      return ActualFormat("a tar archive in gzip\(first)", "unpack it", untar)
    }
    return ActualFormat("gzip data" + contents(inside), "unpack it", gunzip)
  }

  /// Returns the compressed bytes after the header of a gzip file.
  ///
  /// > Source: RFC 1952, section 2.3.
  private static func deflated(_ head: [UInt8]) -> [UInt8] {
    guard head.count > 12 else { return [] }
    let flags = head[3]
    var start = 10
    if flags & 4 != 0 { start += 2 + Int(head.rawSpan.littleEndian(at: 10, as: UInt16.self)) }
    for flag: UInt8 in [8, 16] where flags & flag != 0 {
      start = (head.dropFirst(start).firstIndex(of: 0) ?? head.count) + 1
    }
    if flags & 2 != 0 { start += 2 }
    return Array(head.dropFirst(start))
  }

  /// Returns `, which holds …` if the format of the content is known, and an empty text otherwise.
  static func contents(_ head: [UInt8]) -> String {
    if isBolt(head) { return ", which holds a bolt database" }
    let inside = ActualFormat(head: head, looksInside: false)
    return inside.map { ", which holds \($0.description)" } ?? ""
  }

  private static func isBolt(_ head: [UInt8]) -> Bool {
    head.count >= 20 && head[16..<20].elementsEqual([0xED, 0xDA, 0x0C, 0xED])
  }

  private static func firstName(_ bytes: ArraySlice<UInt8>) -> String {
    let name = printable(Array(bytes.prefix { $0 != 0 }), limit: 80)
    return name.isEmpty ? "" : " that begins with \(name)"
  }

  // MARK: Encrypted

  private static func encrypted(_ head: [UInt8]) -> ActualFormat? {
    func begins(_ text: String) -> Bool { head.starts(with: text.utf8) }
    if begins("Salted__") {
      return ActualFormat("encrypted by openssl enc", "decrypt it with the cipher it was made with")
    }
    if begins("age-encryption.org/") || begins("-----BEGIN AGE ENCRYPTED FILE") {
      return ActualFormat("encrypted by age", "decrypt it", "age -d -i KEY < FILE > ORIGINAL")
    }
    if begins("-----BEGIN PGP MESSAGE") {
      return ActualFormat("encrypted by PGP", "decrypt it", "gpg -d < FILE > ORIGINAL")
    }
    if begins("$ANSIBLE_VAULT") {
      return ActualFormat(
        "encrypted by ansible-vault",
        "decrypt it",
        "ansible-vault decrypt --output ORIGINAL FILE"
      )
    }
    return nil
  }

  // MARK: Text

  private static func text(_ head: [UInt8], _ looksInside: Bool) -> ActualFormat? {
    if head.starts(with: [0xFF, 0xFE]) || head.starts(with: [0xFE, 0xFF]) {
      return ActualFormat(
        "UTF-16 text, which PowerShell writes for `>` instead of the bytes",
        "copy the file again, without PowerShell"
      )
    }
    let isText = head.allSatisfy { $0 >= 0x20 && $0 != 0x7F || (9...13).contains($0) }
    guard isText, !head.isEmpty else { return nil }
    return SniffedText(head, looksInside: looksInside).actual
  }
}
