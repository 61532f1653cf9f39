internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// Writes requests as commands for a shell.
///
/// The commands work at any time: `$P` is a new prefix, revisions count from `$REV`, and leases are
/// `$L1`, `$L2` and so on. A request that `etcdctl` cannot send becomes a comment.
struct EtcdctlScript {
  var lines: [String] = []
  /// The revision that `$REV` stands for.
  var firstRevision: Int64 = 0
  private let endpoint: String
  private let prefix: [UInt8]
  /// What `$P` begins with: the prefix of the run, which begins with the user's `--prefix`.
  private let runPrefix: String
  private var leases: [Int64] = []

  init(endpoint: String, prefix: String, runPrefix: String) {
    (self.endpoint, self.prefix, self.runPrefix) = (endpoint, Array(prefix.utf8), runPrefix)
  }

  /// Returns all commands; they set `$REV` if they or the text of the violation need it.
  func commands(explaining text: String) -> [String] {
    var start = [
      "export ETCDCTL_ENDPOINTS=\(shellWord(endpoint)) P=\(shellWord(runPrefix))-$(date +%s%N)"
    ]
    if (lines + [text]).contains(where: { $0.contains("REV") }) {
      start.append(
        #"REV=$(etcdctl get ${P} -w fields | awk '/^"Revision"/ {print $3}'); echo REV=$REV"#
      )
    }
    let wait = lines.contains { $0.hasSuffix(Self.inBackground) } ? ["wait"] : []
    // A delete that is pasted without the first line must fail, and not hit the keys below `/`.
    return (start + lines + wait + ["etcdctl del ${P}/ --prefix >/dev/null"]).map { line in
      let variable = line.contains("del ") ? "${P:?}" : "${P}"
      return line.replacing("${P}", with: isPrefixPlain ? variable : "\"\(variable)\"")
    }
  }

  /// Whether a shell and `etcdctl txn` take the prefix as part of one word without quotes.
  private var isPrefixPlain: Bool { shellWord(runPrefix) == runPrefix }

  /// Lets the last command, a grant, keep the ID of its lease.
  mutating func name(lease: Int64) {
    leases.append(lease)
    if let grant = lines.popLast() { lines.append("L\(leases.count)=$(\(grant) | cut -d' ' -f2)") }
  }

  mutating func add(_ request: any ProtoMessage) {
    switch request {
    case let txn as TxnRequest: add(txn)
    case let watch as WatchCreateRequest: add(watch)
    case let lock as LockRequest: addInBackground("lock \(word(lock.name))")
    case let campaign as CampaignRequest:
      addInBackground("elect \(word(campaign.name)) \(word(campaign.value))")
    default:
      if let words = keyCommand(request) { return lines.append("etcdctl \(words) -w fields") }
      guard let words = leaseCommand(request) ?? adminCommand(request) else {
        return note("\(type(of: request))")
      }
      lines.append("etcdctl " + words)
    }
  }

  private mutating func note(_ what: String) {
    let text = what.replacing(String(decoding: prefix, as: UTF8.self), with: "$P")
    // A line feed would end the comment.
    lines.append("# etcdctl cannot send: \(harmless(String(systemBytes: Array(text.utf8))))")
  }

  // MARK: Words

  /// Returns a key, value or name as one word of a shell.
  func word(_ bytes: some Sequence<UInt8>) -> String {
    let bytes = Array(bytes)
    if bytes.starts(with: prefix) { return "${P}" + word(bytes.dropFirst(prefix.count)) }
    let isPlain = bytes.allSatisfy { Self.plainBytes.contains($0) }
    if isPlain, !bytes.isEmpty { return String(decoding: bytes, as: UTF8.self) }
    let escaped = bytes.map { "\\x" + hexadecimal(UInt64($0), digits: 2) }.joined()
    return bytes.isEmpty ? "''" : "$'\(escaped)'"
  }

  private static let plainBytes = Set("abcdefghijklmnopqrstuvwxyz0123456789/-".utf8)

  /// Returns a revision as `REV+2`.
  func text(revision: Int64) -> String {
    guard revision > 0, firstRevision > 0 else { return "\(revision)" }
    let distance = revision - firstRevision
    return distance == 0 ? "REV" : distance < 0 ? "REV\(distance)" : "REV+\(distance)"
  }

  private func word(revision: Int64) -> String {
    revision == 0 ? "0" : "$((\(text(revision: revision))))"
  }

  func word(lease: Int64) -> String {
    leases.firstIndex(of: lease).map { "$L\($0 + 1)" } ?? hexadecimal(UInt64(bitPattern: lease))
  }

  private func range(_ key: [UInt8], _ end: [UInt8]) -> String {
    if end == KeyInterval.end(ofPrefix: key) { return word(key) + " --prefix" }
    return end.isEmpty ? word(key) : "\(word(key)) \(word(end))"
  }

  private func flags(_ flags: KeyValuePairs<String, Bool>) -> String {
    flags.filter(\.value).map { " --\($0.key)" }.joined()
  }

  // MARK: Keys

  private func keyCommand(_ request: any ProtoMessage) -> String? {
    switch request {
    case let get as RangeRequest: return command(get)
    case let put as PutRequest:
      let isLarge = put.value.count > 1_000
      let value = isLarge ? "< <(head -c \(put.value.count) /dev/zero)" : word(put.value)
      return "put \(word(put.key))" + (put.ignoreValue && put.value.isEmpty ? "" : " " + value)
        + flags([
          "lease=\(word(lease: put.lease))": put.lease != 0, "prev-kv": put.prevKV,
          "ignore-value": put.ignoreValue, "ignore-lease": put.ignoreLease,
        ])
    case let delete as DeleteRangeRequest:
      return "del " + range(delete.key, delete.rangeEnd) + flags(["prev-kv": delete.prevKV])
    default: return nil
    }
  }

  /// The four filters need etcdctl 3.6.
  private func command(_ get: RangeRequest) -> String {
    let revisions = [
      ("rev", get.revision), ("min-mod-rev", get.minModRevision),
      ("max-mod-rev", get.maxModRevision), ("min-create-rev", get.minCreateRevision),
      ("max-create-rev", get.maxCreateRevision),
    ]
    let target = get.sortTarget == .mod ? "MODIFY" : "\(get.sortTarget)"
    return "get " + range(get.key, get.rangeEnd)
      + revisions.filter { $0.1 != 0 }.map { " --\($0)=\(word(revision: $1))" }.joined()
      + flags([
        "limit=\(get.limit)": get.limit != 0, "sort-by=\(target)": get.sortTarget != .key,
        "order=\(get.sortOrder)": get.sortOrder != .none, "keys-only": get.keysOnly,
        "count-only": get.countOnly, "consistency=s": get.serializable,
      ])
  }

  private mutating func add(_ txn: TxnRequest) {
    let branches = [txn.success, txn.failure].map { branch in
      branch.map { $0.request.flatMap { keyCommand($0.message) } }
    }
    let text = ([txn.compare.map(condition)] + branches).flatMap { $0 + [""] }
    // etcdctl splits these lines itself, and could take a part of the prefix for another key.
    guard isPrefixPlain, !text.contains(nil) else { return note(txn.describe()) }
    var body: [String] = []
    for line in text.compactMap(\.self) {
      let count = line.isEmpty ? 1 : text.count { $0 == line }
      let repeated = "$(yes \"\(line)\" | head -\(count))"
      if count < 10 { body.append(line) } else if body.last != repeated { body.append(repeated) }
    }
    lines.append(
      #"printf '%s\n' "# + body.map(quoted).joined(separator: " ") + " | etcdctl txn -w fields"
    )
  }

  private func quoted(_ line: String) -> String {
    "\"" + (line.hasPrefix("$(") ? line : line.replacing("\"", with: "\\\"")) + "\""
  }

  private func condition(_ compare: Compare) -> String? {
    let field: (name: String, value: String)
    switch compare.targetUnion {
    case .version(let version): field = ("version", "\(version)")
    case .createRevision(let revision): field = ("create", word(revision: revision))
    case .modRevision(let revision): field = ("mod", word(revision: revision))
    case .value(let value): field = ("value", word(value))
    case .lease, nil: return nil
    }
    guard compare.rangeEnd.isEmpty else { return nil }
    let relation = ["=", ">", "<", "!="][Int(compare.result.rawValue)]
    return "\(field.name)(\"\(word(compare.key))\") \(relation) \"\(field.value)\""
  }

  private static let inBackground = " & sleep 1"

  private mutating func addInBackground(_ words: String) {
    lines.append("timeout 5 etcdctl " + words + Self.inBackground)
  }

  private mutating func add(_ watch: WatchCreateRequest) {
    for filter in watch.filters { note("the filter \(filter) of the next watch") }
    if watch.watchID != 0 { note("the ID \(watch.watchID) of the next watch") }
    let options = flags([
      "rev=\(word(revision: watch.startRevision))": watch.startRevision != 0,
      "prev-kv": watch.prevKV,
    ])
    addInBackground("watch \(range(watch.key, watch.rangeEnd))\(options) -w fields")
  }

  // MARK: Other services

  private func leaseCommand(_ request: any ProtoMessage) -> String? {
    switch request {
    case let grant as LeaseGrantRequest where grant.id == 0: "lease grant \(grant.ttl)"
    case let revoke as LeaseRevokeRequest: "lease revoke \(word(lease: revoke.id))"
    case let ask as LeaseTimeToLiveRequest: "lease timetolive \(word(lease: ask.id)) --keys"
    case let renew as LeaseKeepAliveRequest: "lease keep-alive --once \(word(lease: renew.id))"
    case is LeaseLeasesRequest: "lease list"
    default: nil
    }
  }

  private func adminCommand(_ request: any ProtoMessage) -> String? {
    switch request {
    case let compact as CompactionRequest:
      "compaction \(word(revision: compact.revision))" + flags(["physical": compact.physical])
    case is StatusRequest: "endpoint status -w fields"
    case let hash as HashKVRequest:
      "endpoint hashkv --cluster --rev=\(word(revision: hash.revision))"
    case is MemberListRequest: "member list"
    case is AlarmRequest: "alarm list"
    case let add as AuthUserAddRequest: "user add \(word(add.name.utf8)):\(word(add.password.utf8))"
    case let get as AuthUserGetRequest: "user get \(word(get.name.utf8))"
    case is AuthUserListRequest: "user list"
    case let delete as AuthUserDeleteRequest: "user delete \(word(delete.name.utf8))"
    case let grant as AuthUserGrantRoleRequest:
      "user grant-role \(word(grant.user.utf8)) \(word(grant.role.utf8))"
    case let revoke as AuthUserRevokeRoleRequest:
      "user revoke-role \(word(revoke.name.utf8)) \(word(revoke.role.utf8))"
    case let add as AuthRoleAddRequest: "role add \(word(add.name.utf8))"
    case let get as AuthRoleGetRequest: "role get \(word(get.role.utf8))"
    case is AuthRoleListRequest: "role list"
    case let delete as AuthRoleDeleteRequest: "role delete \(word(delete.role.utf8))"
    case let grant as AuthRoleGrantPermissionRequest:
      grant.perm.map {
        let access = "\($0.permType)".lowercased()
        return "role grant-permission \(word(grant.name.utf8)) \(access) \(word($0.key))"
      }
    case let revoke as AuthRoleRevokePermissionRequest:
      "role revoke-permission \(word(revoke.role.utf8)) \(word(revoke.key))"
    default: nil
    }
  }
}
