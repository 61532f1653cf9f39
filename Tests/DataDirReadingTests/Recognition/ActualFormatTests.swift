import ByteCoding
import TestRunning
import Testing

@testable import DataDirReading

@Suite(.deadline)
struct ActualFormatTests {
  private func described(_ text: String) -> String? {
    ActualFormat(head: Array(text.utf8))?.description
  }

  @Test(arguments: [
    ("<!doctype HTML>\n<title>Sign\n in</title>", "an HTML page, \"Sign in\""),
    ("\u{FEFF} <html><body>", "an HTML page"),
    (
      "<?xml version=\"1.0\"?><Error><Code>AccessDenied</Code>",
      "the error AccessDenied of a storage service"
    ),
    (
      "{\"header\":{\"cluster_id\":1},\"kvs\":[]}",
      "JSON, an answer of `etcdctl -w json`, no database"
    ),
    ("{\"a\":1}", "JSON text"),
    ("apiVersion: v1\nitems:\n", "Kubernetes objects as YAML, no database"),
    ("-----BEGIN CERTIFICATE-----\nMIIB", "PEM text, CERTIFICATE"),
    (
      "version https://git-lfs.github.com/spec/v1\noid sha256:4d\nsize 12345\n",
      "a Git LFS pointer to a file of 12345 bytes"
    ),
    ("$ANSIBLE_VAULT;1.1;AES256\n61", "encrypted by ansible-vault"),
    ("Salted__\u{1}\u{2}", "encrypted by openssl enc"),
    ("age-encryption.org/v1\n-> X25519", "encrypted by age"),
    ("hello world", "text that begins with \"hello world\""),
  ])
  func `text is recognized by its beginning`(text: String, description: String) {
    #expect(described(text) == description)
  }

  @Test func `base64 and hexadecimal text is recognized`() {
    var bolt = [UInt8](repeating: 0, count: 99)
    bolt.replaceSubrange(16..<20, with: [0xED, 0xDA, 0x0C, 0xED])
    #expect(described(base64(bolt)) == "base64 text, which holds a bolt database")
    let digits = bolt.map { hexadecimal(UInt64($0), digits: 2) }.joined()
    #expect(described(digits) == "hexadecimal text")
  }

  private func base64(_ bytes: [UInt8]) -> String {
    let digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
    var text = ""
    for start in stride(from: 0, to: bytes.count, by: 3) {
      let group = bytes[start..<start + 3].reduce(0) { $0 << 8 | Int($1) }
      for shift in [18, 12, 6, 0] { text.append(digits[group >> shift & 63]) }
    }
    return text
  }

  @Test func `unknown binary data is not recognized`() {
    #expect(ActualFormat(head: []) == nil)
    #expect(ActualFormat(head: [0, 1, 2]) == nil)
    #expect(ActualFormat(head: [UInt8](repeating: 0, count: 8192)) == nil)
  }

  @Test(
    arguments: [
      (0, Array("XFSB".utf8), "XFS"), (0, [0x51, 0x46, 0x49, 0xFB], "qcow2"),
      (512, Array("EFI PART".utf8), "GPT partitions"),
      (1024, [1] + [UInt8](repeating: 0, count: 55) + [0x53, 0xEF], "ext2, ext3 or ext4"),
      (450, [0x83] + [UInt8](repeating: 0, count: 59) + [0x55, 0xAA], "MBR partitions"),
    ] as [(Int, [UInt8], String)]
  )
  func `a disk image is named`(offset: Int, mark: [UInt8], format: String) {
    var head = [UInt8](repeating: 0, count: 8192)
    head.replaceSubrange(offset..<offset + mark.count, with: mark)
    #expect(ActualFormat(head: head)?.description == "a disk image (\(format))")
  }

  @Test func `two bytes alone make no disk image`() {
    var head = (0..<8192).map { UInt8(truncatingIfNeeded: $0 &* 2_654_435_761 >> 9) }
    head.replaceSubrange(510...511, with: [0x55, 0xAA])
    head.replaceSubrange(1080...1081, with: [0x53, 0xEF])
    #expect(ActualFormat(head: head) == nil)
  }
}
