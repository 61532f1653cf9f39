package import ByteCoding
package import Environment
internal import SystemIO

/// k3s or RKE2, which run etcd, write its flags, and add and promote their own member.
///
/// Both take a member for started if `member/wal` exists. Otherwise they join the cluster at their
/// `server`, or start a new one. RKE2 is built from the sources of k3s.
///
/// > Source: in k3s, `pkg/etcd/etcd.go`, `IsInitialized`, `Register`, `Start` and `join`;
/// > `pkg/cluster/managed.go`; `pkg/cli/server/server.go`. In RKE2, `bundle/bin`.
package enum RancherProduct: String, CaseIterable, Sendable {
  /// It has etcd inside its own process.
  case k3s
  /// It runs etcd in a static pod.
  case rke2

  /// Where both have the data directory of etcd, below their own `--data-dir`.
  static let place = "/server/db/etcd"

  /// Finds the product that has a data directory on this host; nil if it belongs to none.
  package init?(owning directory: String) { self.init(owning: directory, on: DiskFileSystem()) }

  /// Finds the product by the files in and around a data directory, or by its usual path.
  package init?(owning directory: String, on disk: any WritableFileSystem) {
    let files = SettingFiles(disk: disk)
    guard let root = Self.root(of: directory) ?? Self.root(linkedTo: directory, files) else {
      return nil
    }
    // Each names some certificates and manifests after itself.
    let names = ["server/tls", "server/manifests", "agent"]
      .flatMap { files.names(in: root + "/" + $0) }
    let signed = [Self.rke2, .k3s].first { own in names.contains { $0.contains(own.rawValue) } }
    let isWritten = ["config", "name"].allSatisfy(files.names(in: directory).contains)
    let guessed: Self? = isWritten ? root.contains("rke2") ? .rke2 : .k3s : nil
    guard let found = signed ?? Self(rawValue: root.fileName) ?? guessed else { return nil }
    self = found
  }

  /// Returns the `--data-dir` of the product; nil if etcd's directory is not where it would have it.
  static func root(of directory: String) -> String? {
    let path = String(directory.reversed().drop { $0 == "/" }.reversed())
    return path.hasSuffix(place) ? String(path.dropLast(place.count)) : nil
  }

  /// Returns the same for a directory on another disk, which a link or a mount brings to that place.
  private static func root(linkedTo directory: String, _ files: SettingFiles) -> String? {
    let line = files.readableText(directory + "/config")?.split(separator: "\n")
      .first { $0.hasPrefix("data-dir:") }
    guard let own = line.flatMap({ quotedWords(String($0)).last }),
      case .success(let both) = Result(catching: { try [own, directory].map(files.disk.details) }),
      both[0] != nil, both[0] == both[1]
    else { return nil }
    return root(of: own)
  }

  /// The name as its makers write it.
  package var title: String { self == .k3s ? "k3s" : "RKE2" }

  /// Its `--data-dir` if none is set.
  var usualRoot: String { "/var/lib/rancher/" + rawValue }

  /// Returns the `--data-dir` that has a data directory of etcd; nil if it is the usual one.
  private func unusualRoot(of directory: String) -> String? {
    Self.root(of: directory).flatMap { $0 == usualRoot ? nil : $0 }
  }

  /// The command that makes the member in the usual place the only one of its cluster.
  ///
  /// The reset is refused while `server` is set; an empty flag counts more than the configuration.
  package var reset: ShellCommand { [rawValue, "server", "--cluster-reset", "--server="] }

  /// Returns the same for the member in any data directory.
  package func reset(of directory: String) -> ShellCommand {
    reset.adding(unusualRoot(of: directory).map { ["--data-dir", $0] } ?? [])
  }

  /// Returns the command without which the next start discards a member; nil if it needs none.
  ///
  /// A member that was removed leaves a file `tombstone`. A start that finds it renames the data
  /// directory, whatever has been repaired or restored in it since.
  package func keeping(_ directory: String, on disk: any WritableFileSystem) -> ShellCommand? {
    let path = directory + "/tombstone"
    return SettingFiles(disk: disk).realPath(path) == nil ? nil : ["rm", "-f", path]
  }

}
