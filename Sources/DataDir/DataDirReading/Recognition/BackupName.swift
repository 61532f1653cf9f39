internal import Environment

/// What the name of a file or folder says about backups, as tools and vendors write them.
package struct BackupName {
  private static let packings = ["gz", "zip", "zst", "xz", "bz2", "lz4"]
  private static let notes = [
    "asc", "done", "err", "json", "lock", "log", "md", "md5", "ok", "out", "pid", "prom", "sh",
    "sha1", "sha256", "sha256sum", "sha512", "sig", "status", "txt", "yaml", "yml",
  ]

  private let name: Substring
  /// The parts after dots, without those of a compression.
  private let endings: [String]

  /// Reads the last component of a path.
  package init(_ path: String) {
    name = path.split(separator: "/").last ?? ""
    endings = name.split(separator: ".").dropFirst().map { $0.lowercased() }
      .filter { !Self.packings.contains($0) }
  }

  /// Whether only a backup has such a name: `*.db`, `*.snap`, or a snapshot of k3s or RKE2.
  package var isOfBackup: Bool {
    endings.last == "db" || endings.last == "snap"
      || !isOfNote && (name.hasPrefix("etcd-snapshot-") || name.hasPrefix("on-demand-"))
  }

  /// Whether it ends as a compressed file does.
  var isPacked: Bool { (Self.packings + ["tgz"]).contains { name.hasSuffix("." + $0) } }

  /// Whether it is the name of a log, a checksum or a script, which jobs leave beside backups.
  package var isOfNote: Bool { endings.last.map(Self.notes.contains) ?? false }

  /// Whether `etcdctl`, `assay` or a copying program is still writing the file.
  package var isUnfinished: Bool { endings.last == "part" || endings.last == "tmp" }

  /// Whether it is a second name for whichever backup is the newest, such as `latest.db`.
  package var isAlias: Bool {
    ["latest", "current", "newest", "last"].contains { name.lowercased().contains($0) }
  }

  /// Returns a path with each digit as `0`, which is equal for the backups of one job.
  package static func pattern(of path: String) -> String {
    String(path.map { $0.isNumber ? "0" : $0 })
  }

  /// Whether a folder is one backup of kubespray.
  ///
  /// Its `member` is what `etcdctl backup` has made for the v2 API. That is no member, and has no keys.
  static func isOfKubespray(_ path: String, _ content: [DirectoryEntry]) -> Bool {
    pattern(of: String(BackupName(path).name)) == "etcd-0000-00-00_00:00:00"
      && content.contains { $0.name == "snapshot.db" }
  }
}
