/// The name of the program that journald or syslog puts before a line, as in `containerd[812]: `.
struct JournalTag {
  /// Parts of the names of etcd, of the programs that have it built in, and of those that run it.
  private static let hosts = [
    "etcd", "assay", "k0s", "k3s", "rke", "kube", "docker", "podman", "conmon",
  ]
  /// Number of bytes to search at the beginning of a line.
  private static let byteCountMax = 160

  private let name: String

  /// Reads it; nil if the line has none.
  init?(_ line: ArraySlice<UInt8>) {
    let head = line.prefix(Self.byteCountMax)
    guard let end = head.firstRange(of: Array("]: ".utf8))?.lowerBound,
      let open = head[..<end].lastIndex(of: UInt8(ascii: "[")),
      head[(open + 1)..<end].allSatisfy({ (0x30...0x39).contains($0) })
    else { return nil }
    name = String(decoding: head[..<open].split(separator: 0x20).last ?? [], as: UTF8.self)
  }

  /// Whether the program may pass on the lines of etcd; so may a shell, and a container by its id.
  var mayBeEtcd: Bool {
    Self.hosts.contains { name.contains($0) } || name.hasSuffix("sh")
      || name.allSatisfy(\.isHexDigit)
  }
}
