import ByteCoding
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct PackingTests {
  @Test(arguments: [0, 1, -1, 63, -64, 64, 300, Int64.max, Int64.min])
  func `what is packed is read back, and no shorter input is`(number: Int64) throws {
    var packer = Packer()
    packer.signed(number)
    packer.number(UInt64(bitPattern: number))
    packer.flags(true, false, true)
    packer.text("\(number)")
    func read(_ all: [UInt8]) throws -> Bool {
      var bytes = PackedBytes(all)
      let (signed, plain, flags) = (try bytes.signed(), try bytes.number(), try bytes.flags())
      return try signed == number && plain == UInt64(bitPattern: number) && flags[0] && !flags[1]
        && flags[2] && bytes.text() == "\(number)" && bytes.isAtEnd
    }
    #expect(try read(packer.bytes))
    for end in packer.bytes.indices {
      #expect(throws: PackedBytes.Fault.self) { try read(Array(packer.bytes[..<end])) }
    }
  }

  /// The examples of protobuf's guide to its encoding.
  @Test func `numbers are the varints of protobuf`() {
    var packer = Packer()
    packer.number(150)
    for number in [-1, 1, -2] as [Int64] { packer.signed(number) }
    #expect(packer.bytes == [0x96, 0x01, 1, 2, 3])
  }
}

@Suite(.deadline)
struct StableHashTests {
  /// Computed with the reference library, over the bytes 0, 1, 2 and so on.
  @Test(
    arguments: [
      (0, 0xef46_db37_51d8_e999), (1, 0xe934_a84a_db05_2768), (4, 0xffce_d860_4453_cc1e),
      (15, 0xa948_f5f0_f6ab_ac2d), (31, 0xc346_d2b5_9b4d_8ee1), (32, 0xcbf5_9c51_16ff_32b4),
      (77, 0x93f8_5c1b_6280_ead3), (1000, 0x6ef4_36b0_0eba_4078),
    ] as [(Int, UInt64)]
  )
  func `XXH64 is that of the reference`(count: Int, expected: UInt64) {
    let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0) }
    let found = bytes.rawSpan.xxh64
    #expect(found == expected)
  }

  @Test func `the hash of a key is the beginning of its SHA-256, at every length`() {
    var random = SeededGenerator(seed: 1)
    for count in 0...200 {
      let bytes = random.bytes(count)
      let first = SHA256.hash(bytes.rawSpan).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      let found = bytes.rawSpan.sha256Prefix
      #expect(found == first)
    }
  }
}
