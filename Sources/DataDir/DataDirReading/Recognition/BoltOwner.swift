internal import BoltFormat
internal import ByteCoding
internal import SchemaFormat

/// The program that a bolt database belongs to, identified by its top-level buckets.
///
/// Many programs use bolt, and their files are sometimes mistaken for backups of etcd. A damaged
/// database of etcd must still be recognized, so a few readable buckets are enough, even if their
/// names are damaged.
package enum BoltOwner: Equatable, Sendable {
  /// etcd, or a damaged database that no other program's buckets identify.
  case etcd
  /// Another program's database: its first buckets, and the program if they identify it.
  case other(buckets: [String], program: String?)
  /// No program: an undamaged database without buckets.
  case nobody

  /// Maximum number of names that are read.
  private static let nameCountMax = 256

  /// Reads the names of the buckets; uses the older meta page if the newer one leads to none.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(*n*) in the pages of the root bucket
  package init(_ browser: BoltBrowser) throws {
    var browser = browser
    var names: [[UInt8]] = []
    var isDamaged = browser.active == nil
    for page in [browser.active ?? 0, 1 - (browser.active ?? 0)]
    where names.isEmpty && browser.metas[page].isValid {
      try browser.follow(meta: page)
      try browser.walk(browser.rootBucket()) { event in
        switch event {
        case .page: return true
        case .damage:
          isDamaged = true
          return true
        case .item(let page, _, let element):
          if element.isBucket { names.append(page.bytes.rawSpan.array(element.key)) }
          return names.count < Self.nameCountMax
        }
      }
    }
    self = try Self.judge(names, isDamaged: isDamaged, browser)
  }

  private static func judge(
    _ names: [[UInt8]],
    isDamaged: Bool,
    _ browser: BoltBrowser
  ) throws -> BoltOwner {
    if names.isEmpty { return isDamaged ? .etcd : .nobody }
    let known = names.filter(isNear)
    // Other programs also have a bucket `meta` or `lease`, but not several of these names.
    if known.count >= 3 { return .etcd }
    let proofs = try known.map { try holdsWhatItsNameSays($0, browser) }
    let isSureOrPartial = proofs.contains(true) || isDamaged || names.count == known.count
    if !known.isEmpty, !proofs.contains(false), isSureOrPartial { return .etcd }
    let texts = names.map { printable($0, limit: 40) }
    return .other(buckets: texts, program: program(of: Set(texts)))
  }

  /// Whether a name is one of etcd's buckets, except for one or two damaged bytes.
  private static func isNear(_ name: [UInt8]) -> Bool {
    EtcdBucket.names.contains { known in
      let differences = zip(known.utf8, name).count { $0 != $1 }
      return known.utf8.count == name.count && differences <= (name.count < 6 ? 1 : 2)
    }
  }

  /// Whether the first key of a bucket is one that etcd has there; nil if no key can be read.
  private static func holdsWhatItsNameSays(
    _ name: [UInt8],
    _ browser: BoltBrowser
  ) throws -> Bool? {
    var damage: [BoltDamage] = []
    guard let bucket = EtcdBucket(rawValue: String(decoding: name, as: UTF8.self)) else {
      return nil
    }
    let found = try browser.findBucket([name], damage: &damage)
    var result: Bool?
    try browser.walk(found) { event in
      guard case .item(let page, _, let element) = event else { return true }
      let key = page.bytes.rawSpan.extracting(element.key)
      result = !element.isBucket && isKey(key, of: bucket)
      return false
    }
    return result
  }

  private static func isKey(_ key: RawSpan, of bucket: EtcdBucket) -> Bool {
    let text = printable(key)
    return switch bucket {
    case .key: BackendRow.isRevisionKey(key)
    case .meta: MetaKey(rawValue: text) != nil
    case .cluster: ClusterKey(rawValue: text) != nil
    case .auth: AuthKey(rawValue: text) != nil
    case .lease: key.byteCount == 8
    case .members, .membersRemoved: UInt64(text, radix: 16) != nil
    case .alarm, .authUsers, .authRoles: true
    }
  }

  /// Returns the program that has buckets with these names; nil if none is known.
  private static func program(of names: Set<String>) -> String? {
    programs.first { names.isSuperset(of: $0.buckets) }?.use
  }

  /// Buckets that identify a program, and a description of its database.
  ///
  /// > Source: hashicorp/raft-boltdb `bolt_store.go`; hashicorp/vault `physical/raft/fsm.go`;
  /// > hashicorp/nomad `client/state/db_bolt.go`; portainer/portainer `api/dataservices`;
  /// > influxdata/influxdb `kv/migration`; moby/moby `libnetwork/datastore`; containerd/containerd
  /// > `metadata/buckets.go`; containers/podman `libpod/boltdb_state_internal.go`.
  private static let programs: [(buckets: [String], use: String)] = [
    (["logs", "conf"], "the raft log of consul, nomad or vault"),
    (["data", "config"], "the store of vault"),
    (["allocations", "devicemanager"], "the state of a nomad client"),
    (["endpoints", "endpoint_groups"], "the database of portainer"),
    (["authorizationsv1"], "the metadata of influxdb"),
    (["libnetwork"], "the networks of docker"),
    (["id-registry", "name-registry"], "the state of podman"),
    (["v1"], "the metadata of containerd"),
  ]
}

extension NotEtcd {
  /// Creates the error for a bolt database of another program; nil if it belongs to etcd.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  init?(_ path: String, _ browser: BoltBrowser) throws {
    let old = browser.activeMeta?.isFirstFormat == true ? " of file format 1" : ""
    switch try BoltOwner(browser) {
    case .etcd: return nil
    case .nobody:
      message = "\(path): a bolt database\(old) without buckets; it has no data of etcd"
    case .other(let buckets, let program):
      let shown = buckets.prefix(5).joined(separator: ", ")
      let more = buckets.count > 5 ? " and \(buckets.count - 5) more" : ""
      let noun = buckets.count == 1 ? "bucket" : "buckets"
      message =
        "\(path): a bolt database\(old), but not etcd's: \(noun) \(shown)\(more)"
        + (program.map { " (\($0))" } ?? "")
    }
  }
}
