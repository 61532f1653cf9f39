import ByteCoding
import DamageRecipes
import DataDirReading
import Environment
import SnapFormat
package import Unpacking

/// Archives, compressed files and backups in text, through what unpacks them.
enum ArchiveFuzz {
  static var samples: [[UInt8]] {
    let files = [("d/member/snap/db", Array("rows".utf8)), ("d/member/wal/0.wal", [1, 2, 3])]
    let backup = BackupTrailer.sealed(MemberImage().database())
    // Made by zlib, with fixed codes: "hello hello hello hello".
    let deflated: [UInt8] = [0xCB, 0x48, 0xCD, 0xC9, 0xC9, 0x57, 0xC8, 0x40, 0x27, 0x01]
    return [
      Packed.tar(files), Packed.zip(files), Packed.gzip(Packed.tar(files)),
      Packed.gzip(Array("hello hello hello hello".utf8), deflated: deflated),
      Packed.zip([("a.gz", Packed.gzip([7]))]), Array("saved\n".utf8) + backup + Array("ok\n".utf8),
    ]
  }

  static func run(_ sample: [UInt8], _ mutator: inout Mutator) -> FuzzOutcome {
    var bytes = sample
    mutator.mutate(&bytes)
    // With a right checksum, the other fields of the first header are read, too.
    if ActualFormat.isTar(bytes), mutator.below(2) == 0 {
      bytes.replaceSubrange(..<512, with: Packed.checksummed(Array(bytes[..<512])))
    }
    do {
      var limits = UnpackLimits()
      limits.byteCountMax = 1 << 24
      let files = try Packed.unpack(bytes, limits).files
      return FuzzOutcome("value", ids: [files.count == 1 ? "file" : "folder"])
    } catch {
      return FuzzOutcome(refused: error)
    }
  }
}

/// Text in all its forms, through the reader of text, whole and in pieces.
enum TextFuzz {
  static var samples: [[UInt8]] {
    let text = "a\r\nb é\r😀\n\nlast"
    let wide = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
    return [Array(text.utf8), [0xFF, 0xFE] + wide, wide, Packed.gzip(Array(text.utf8))]
  }

  static func run(_ sample: [UInt8], _ mutator: inout Mutator) -> FuzzOutcome {
    var bytes = sample
    mutator.mutate(&bytes)
    var (whole, pieces) = (TextDecoder(), TextDecoder())
    let cut = mutator.below(bytes.count + 1)
    let joined =
      pieces.decode(Array(bytes[..<cut]), isLast: false)
      + pieces.decode(Array(bytes[cut...]), isLast: true)
    precondition(whole.decode(bytes, isLast: true) == joined, "cut at \(cut): \(bytes)")
    do {
      var input = TextInput(pieces: [bytes])
      while let line = try input.nextText() {
        precondition(!line.utf8.contains(0x0D), "a carriage return is left of \(bytes)")
      }
      return FuzzOutcome("value")
    } catch {
      return FuzzOutcome(refused: error)
    }
  }
}

extension TextInput {
  /// Reads a text that arrives in pieces.
  package init(pieces: [[UInt8]]) {
    var rest = pieces[...]
    self.init("text") { rest.popFirst() ?? [] }
  }
}

/// Writes and reads archives in memory; nothing is compressed.
package enum Packed {
  /// Names with their contents.
  package typealias Files = [(name: String, bytes: [UInt8])]

  /// Returns a tar archive; `type` is that of all entries.
  package static func tar(_ files: Files, type: Unicode.Scalar = "0") -> [UInt8] {
    files.flatMap { name, bytes in
      var header = [UInt8](repeating: 0, count: 512)
      let fields = [
        (0, name), (124, String(bytes.count, radix: 8)), (156, "\(type)"), (257, "ustar"),
      ]
      for (offset, text) in fields {
        header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
      }
      return checksummed(header) + bytes + [UInt8](repeating: 0, count: -bytes.count & 511)
    } + [UInt8](repeating: 0, count: 1024)
  }

  static func checksummed(_ header: [UInt8]) -> [UInt8] {
    var header = header
    header.replaceSubrange(148..<156, with: "        ".utf8)
    let sum = String(header.reduce(0) { $0 + Int($1) }, radix: 8)
    header.replaceSubrange(148..<148 + sum.count, with: sum.utf8)
    return header
  }

  /// Returns a gzip file; `deflated` is the compressed form of the bytes, if they have one.
  package static func gzip(_ bytes: [UInt8], deflated: [UInt8]? = nil) -> [UInt8] {
    let header: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3]
    return header + (deflated ?? stored(bytes)) + numbers([(crc(bytes), 4), (bytes.count, 4)])
  }

  /// Returns a zip archive.
  package static func zip(_ files: Files) -> [UInt8] {
    var (body, directory) = ([UInt8](), [UInt8]())
    for (name, bytes) in files {
      let data = stored(bytes)
      let fields = numbers([
        (20, 2), (0, 2), (8, 2), (0, 4), (crc(bytes), 4), (data.count, 4), (bytes.count, 4),
        (name.utf8.count, 2), (0, 2),
      ])
      directory += [0x50, 0x4B, 1, 2, 20, 3] + fields
      directory += numbers([(0, 6), (0, 4), (body.count, 4)]) + name.utf8
      body += [0x50, 0x4B, 3, 4] + fields
      body += name.utf8 + data
    }
    let end = numbers([
      (0x0605_4B50, 4), (0, 4), (files.count, 2), (files.count, 2), (directory.count, 4),
      (body.count, 4), (0, 2),
    ])
    return body + directory + end
  }

  /// Unpacks bytes, and returns the forms around them and all files by their paths.
  package static func unpack(_ bytes: [UInt8], _ limits: UnpackLimits = UnpackLimits()) throws
    -> (layers: [Unpacker.Layer], files: [String: [UInt8]])
  {
    var unpacker = Unpacker(limits: limits) { () throws(FileError) in try MemorySpace() }
    let tree = try unpacker.unpack(try InMemoryFileSystem(["a": bytes]).open("a"))
    var files: [String: [UInt8]] = [:]
    var pending = [""]
    while let path = pending.popLast(), let entry = tree[path.systemBytes] {
      files[path] = try entry.file.map { try $0.bytes(at: 0, byteCount: $0.byteCount) }
      pending += tree.list(entry).map { path + "/" + $0.name }
    }
    return (unpacker.layers, files)
  }

  /// Returns DEFLATE data of blocks that are stored as they are.
  private static func stored(_ bytes: [UInt8]) -> [UInt8] {
    stride(from: 0, through: bytes.count, by: 0xFFFF).flatMap { start in
      let block = bytes[start...].prefix(0xFFFF)
      return numbers([(block.count < 0xFFFF ? 1 : 0, 1), (block.count, 2), (~block.count, 2)])
        + block
    }
  }

  private static func numbers(_ fields: [(value: Int, byteCount: Int)]) -> [UInt8] {
    fields.flatMap { value, count in
      (0..<count).map { UInt8(truncatingIfNeeded: value >> ($0 * 8)) }
    }
  }

  private static func crc(_ bytes: [UInt8]) -> Int {
    var crc = UInt32.max
    for byte in bytes {
      crc ^= UInt32(byte)
      for _ in 0..<8 { crc = crc >> 1 ^ (crc & 1) * 0xEDB8_8320 }
    }
    return Int(~crc)
  }
}

private struct MemorySpace: ScratchSpace {
  private let files = InMemoryFileSystem()
  private let file: any WritableFile

  init() throws(FileError) { file = try files.create("space") }

  func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    try file.write(bytes, at: offset)
  }

  func finish(byteCount: Int) throws(FileError) -> any ReadableFile {
    try file.truncate(to: byteCount)
    return try files.open("space")
  }
}
