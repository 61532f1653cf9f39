import DamageRecipes
import DataDirReading
import FuzzEngine
import SnapFormat
import TestRunning
import Testing
import Unpacking

@Suite(.deadline)
struct UnpackerTests {
  private static let member: Packed.Files = [
    ("./var/lib/etcd/member/snap/db", [1, 2, 3]), ("./var/lib/etcd/member/wal/a.wal", [0, 4]),
  ]
  private static let forms = [
    Packed.tar(member), Packed.zip(member), Packed.gzip(Packed.tar(member)),
    Packed.zip([("m.tar", Packed.tar(member))]),
  ]
  private static let files: [String: [UInt8]] = [
    "/member/snap/db": [1, 2, 3], "/member/wal/a.wal": [0, 4],
  ]

  private func refusal(_ bytes: [UInt8], _ limits: UnpackLimits = UnpackLimits()) -> String? {
    #expect(throws: UnpackError.self) { try Packed.unpack(bytes, limits) }?.message
  }

  @Test(arguments: forms.indices)
  func `an archive of a member is the folder around member`(form: Int) throws {
    #expect(try Packed.unpack(Self.forms[form]).files == Self.files)
  }

  @Test func `an archive of one file is that file`() throws {
    let one: Packed.Files = [("backups/b.db", [7]), ("__MACOSX/._b.db", [8])]
    for bytes in [Packed.tar(one), Packed.zip(one), Packed.gzip([7]), [7]] {
      #expect(try Packed.unpack(bytes).files == ["": [7]])
    }
  }

  @Test func `gzip files that were joined are read to the last, and zeros may follow`() throws {
    let joined = Packed.gzip([1]) + Packed.gzip([]) + Packed.gzip([2])
    #expect(try Packed.unpack(joined + [0, 0, 0]).files == ["": [1, 2]])
    #expect(refusal(joined + [9]) == "damaged: other data follows it, from byte \(joined.count)")
  }

  /// A cut that leaves no mark of the format leaves a plain file.
  @Test(arguments: forms.indices)
  func `a cut archive is refused, or has all its files`(form: Int) throws {
    let whole = Self.forms[form]
    var refusedCount = 0
    for count in stride(from: form == 0 ? 512 : 4, to: whole.count, by: form == 1 ? 1 : 7) {
      do {
        #expect(try Packed.unpack(Array(whole[..<count])).files == Self.files, "\(count) bytes")
      } catch is UnpackError {
        refusedCount += 1
      }
    }
    #expect(refusedCount > 100)
  }

  @Test func `a changed byte of compressed content is found`() {
    let content = [UInt8](repeating: 0x77, count: 9)
    for var bytes in [Packed.gzip(content), Packed.zip([("a", content)])] {
      bytes[(bytes.firstRange(of: content)?.lowerBound ?? 0) + 4] ^= 1
      #expect(refusal(bytes)?.hasPrefix("damaged: ") == true)
    }
  }

  @Test func `a zeroed header does not hide the files after it`() {
    var bytes = Packed.tar(Self.member)
    bytes.replaceSubrange(1024..<1536, with: [UInt8](repeating: 0, count: 512))
    #expect(refusal(bytes) == "damaged: data follows the empty header at byte 1024")
  }

  @Test func `names that leave the archive or contradict each other are refused`() {
    #expect(refusal(Packed.tar([("a/../../b", [])])) == "not read: it has the name a/../../b")
    for names in [["a", "a/b"], ["a/b", "a"]] {
      #expect(refusal(Packed.zip(names.map { ($0, [1]) }))?.contains("both a file and") == true)
    }
    #expect(refusal(Packed.tar([("a", [])], type: "S")) == "not read: it has sparse files")
  }

  @Test func `each limit is kept, and named`() throws {
    let large = Packed.gzip([UInt8](repeating: 1, count: 1000))
    var limits = UnpackLimits()
    limits.byteCountMax = 1000
    #expect(try Packed.unpack(large, limits).layers == [.compressed(.gzip)])
    limits.byteCountMax = 999
    #expect(refusal(large, limits) == "not read: past the limit of 999 bytes")

    limits = UnpackLimits()
    limits.entryCountMax = 5
    for bytes in Self.forms {
      #expect(refusal(bytes, limits) == "not read: past the limit of 5 files")
    }
    let nested = (0..<5).reduce([UInt8]([1])) { bytes, _ in Packed.gzip(bytes) }
    #expect(refusal(nested) == "not read: past the limit of 4 archives inside each other")
  }

  @Test func `the ratio counts only for a large result`() throws {
    // Made by zlib: 1,000 times the letter a.
    let deflated: [UInt8] = [0x4B, 0x4C, 0x1C, 0x05, 0xA3, 0x60, 0x14, 0x0C, 0x77, 0x00, 0x00]
    let bytes = Packed.gzip([UInt8](repeating: 0x61, count: 1000), deflated: deflated)
    var limits = UnpackLimits()
    limits.ratioMax = 10
    #expect(try Packed.unpack(bytes, limits).files[""]?.count == 1000)
    limits.freeByteCount = 500
    #expect(refusal(bytes, limits) == "not read: past the limit of 500 bytes or 10 times its size")
  }

  @Test(
    arguments: ["", "Defaulted container \"etcd\"\n"],
    ["", "Snapshot saved at /dev/stdout\n"]
  )
  func `a backup is found between text if its checksum proves it`(before: String, after: String)
    throws
  {
    var backup = BackupTrailer.sealed(MemberImage().database())
    let found = try Packed.unpack(before.utf8 + backup + after.utf8)
    #expect(found.files == ["": backup])
    #expect(found.layers.isEmpty == (before + after).isEmpty)

    backup[backup.count / 2] ^= 1
    let changed = before.utf8 + backup + after.utf8
    if before.isEmpty {
      #expect(try Packed.unpack(changed).files == ["": changed], "it is left to verify")
    } else {
      #expect(refusal(changed)?.contains("no SHA-256 at its end fits") == true)
    }
  }
}
