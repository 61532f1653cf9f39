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

    /// Unpacks a tar archive, compressed or not.
    package static let untar = unpack("mkdir DIRECTORY && tar -xf FILE -C DIRECTORY")
    /// Unpacks a zip archive.
    package static let unzip = unpack("unzip FILE -d DIRECTORY")

    /// Unpacks a single stream with a program such as `gzip`.
    package static func decompress(with program: String) -> Remedy {
      unpack("\(program) -dc < FILE > ORIGINAL")
    }

    /// Copies a range of the file.
    package static func cut(_ range: Range<Int>) -> Remedy {
      let command = "tail -c +\(range.lowerBound + 1) FILE | head -c \(range.count) > ORIGINAL"
      return Remedy(advice: "cut it out", command: command)
    }

    fileprivate static func unpack(_ command: String) -> Remedy {
      Remedy(advice: "unpack it", command: command)
    }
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
  ///   - looksInside: Whether to describe the content of encoded text, one level deep.
  /// - Complexity: O(*n*)
  package init?(head: [UInt8], name: String = "", looksInside: Bool = true) {
    let found =
      Self.packed(head, name: name) ?? Self.diskImage(head) ?? Self.encrypted(head)
      ?? Self.text(head, looksInside)
    guard let found else { return nil }
    self = found
  }

  /// Creates the description of a file.
  init(_ description: String, _ advice: String? = nil, _ command: String? = nil) {
    self.description = description
    remedy = advice.map { Remedy(advice: $0, command: command) }
  }

  private init(_ description: String, remedy: Remedy) {
    self.description = description
    self.remedy = remedy
  }

  // MARK: Packed

  /// Recognizes an archive or compressed data by its first bytes and its name.
  package static func packed(_ head: [UInt8], name: String) -> ActualFormat? {
    if isTar(head) {
      return ActualFormat("a tar archive\(firstName(head[..<100]))", remedy: .untar)
    }
    if head.starts(with: [0x50, 0x4B, 3, 4]), head.count > 30 {
      let nameByteCount = Int(head.rawSpan.littleEndian(at: 26, as: UInt16.self))
      let first = firstName(head.dropFirst(30).prefix(nameByteCount))
      return ActualFormat("a zip archive\(first)", remedy: .unzip)
    }
    if head.starts(with: Array("SQLite format 3\0".utf8)) {
      return ActualFormat("a SQLite database, which k3s uses when it runs without etcd")
    }
    if head.starts(with: [0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C]) {
      return ActualFormat("a 7z archive", "unpack it with 7z")
    }
    for (mark, format) in filters where head.starts(with: mark) {
      let isTar = name.contains(".tar.") || name.hasSuffix(".t\(format.prefix(2))")
      let remedy: Remedy = isTar ? .untar : .decompress(with: format)
      return ActualFormat("\(format) data", remedy: remedy)
    }
    return nil
  }

  /// First bytes of formats that hold a single stream; each has the name of its program.
  private static let filters: [(mark: [UInt8], name: String)] =
    Compression.allCases.map { ($0.marks[0], $0.rawValue) }
    + [(Array("BZh".utf8), "bzip2"), ([0x04, 0x22, 0x4D, 0x18], "lz4")]

  /// Whether bytes begin with the header of a tar archive.
  package static func isTar(_ head: [UInt8]) -> Bool {
    head.count >= 512 && head[257..<262].elementsEqual("ustar".utf8)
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

  // MARK: Disk images

  /// Marks of file systems, partition tables and virtual disks, with their offsets.
  private static let diskMarks: [(offset: Int, mark: [UInt8], format: String)] = [
    (0, Array("XFSB".utf8), "XFS"), (0, Array("QFI".utf8) + [0xFB], "qcow2"),
    (0, Array("KDMV".utf8), "VMDK"), (0, Array("vhdxfile".utf8), "VHDX"),
    (0, Array("conectix".utf8), "VHD"), (0, Array("LUKS".utf8) + [0xBA, 0xBE], "LUKS"),
    (512, Array("EFI PART".utf8), "GPT partitions"), (512, Array("LABELONE".utf8), "LVM"),
  ]

  private static func diskImage(_ head: [UInt8]) -> ActualFormat? {
    var format = diskMarks.first { head.dropFirst($0.offset).starts(with: $0.mark) }?.format
    // Two bytes could stand in a damaged file by chance, so the fields around them must fit, too.
    if format == nil, head.count >= 2048 {
      func word(_ offset: Int) -> UInt32 { head.rawSpan.littleEndian(at: offset) }
      let partitions = stride(from: 446, to: 510, by: 16)
      if head[1080...1081] == [0x53, 0xEF], word(1048) <= 6, word(1100) <= 1, word(1024) > 0 {
        format = "ext2, ext3 or ext4"
      } else if head[510...511] == [0x55, 0xAA], partitions.allSatisfy({ head[$0] & 0x7F == 0 }),
        partitions.contains(where: { head[$0 + 4] != 0 })
      {
        format = "MBR partitions"
      }
    }
    return format.map {
      ActualFormat(
        "a disk image (\($0))",
        "mount a copy of it, and name the data directory in that"
      )
    }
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
