internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// The requests of varied traffic.
extension LedgerClient {
  /// Sends a request that uses a feature, if the current state allows one.
  mutating func use(_ feature: Traffic.Feature) throws {
    let (isFull, hasAuth) = (!ledger.items(in: .alarm).isEmpty, ledger.state[.authEnabled] != nil)
    switch feature {
    case .auth where !hasAuth: try enableAuth()
    case .auth where choices.chance(1, in: 12):
      try ask(.authDisable(AuthDisableRequest()), [.authEnabled: nil])
    case .restarts: if choices.chance(1, in: 6) { try restartLeader() }
    case _ where isFull: break
    case .auth: try sendDeniedWrite()
    case .multipleKeys: try writeMultipleKeys()
    case .repeatedValues: try repeatValue()
    }
  }

  /// Enables auth, with the user `root` and a user `app` that may write all keys.
  private mutating func enableAuth() throws {
    for name in ["root", "app"] where ledger.state[.init(.authUsers, name.utf8)] == nil {
      let (user, role) = (Ledger.Item(.authUsers, name.utf8), Ledger.Item(.authRoles, name.utf8))
      let options = AuthUserAddOptions.with { $0.noPassword = true }
      try ask(.authUserAdd(.with { ($0.name, $0.options) = (name, options) }), [user: .init([])])
      try ask(.authRoleAdd(.with { $0.name = name }), [role: .init([])])
      let grant = AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (name, name) }
      try ask(.authUserGrantRole(grant), [user: Ledger.Value(role.name)])
      guard name == "app" else { continue }
      let all = AuthPermission.with {
        ($0.permType, $0.key, $0.rangeEnd) = (
          AuthPermissionType(rawValue: 2), Array("/".utf8), Array("0".utf8)
        )
      }
      try ask(
        .authRoleGrantPermission(.with { ($0.name, $0.perm) = (name, all) }),
        [role: Ledger.Value(all.key)]
      )
    }
    try ask(.authEnable(AuthEnableRequest()), [.authEnabled: Ledger.Value()])
  }

  /// Sends a write without permission, which is in the WAL and has no effect.
  private func sendDeniedWrite() throws {
    let put = put(choices.int(in: 0...9))
    let request: InternalRaftRequest.Request =
      choices.bool() ? .put(put) : .deleteRange(.with { $0.key = put.key })
    let user = Credentials(commonName: "user0")
    guard ledger.state[.init(.authUsers, "user0".utf8)]?.bytes != Array("app".utf8) else { return }
    let answer = Result { try group.ask(group.leader ?? 0, .request(request), user) }
    if case .success = answer { throw Falsified("a write succeeds without permission") }
  }

  private func restartLeader() throws {
    let leader = group.leader ?? 0
    group.crash(leader, losingPower: false)
    try group.start(leader) { $0.forcesNewCluster = false }
    group.pass(10_000)
  }

  private mutating func writeMultipleKeys() throws {
    let place = choices.int(in: 2...7)
    var (first, second) = (put(place), put(place + 1))
    switch choices.int(in: 0...4) {
    case 0:
      let end = put(place + 2).key
      let items = ledger.items(in: .key).filter {
        !$0.name.lexicographicallyPrecedes(first.key) && $0.name.lexicographicallyPrecedes(end)
      }
      try ask(
        .deleteRange(.with { ($0.key, $0.rangeEnd) = (first.key, end) }),
        Dictionary(uniqueKeysWithValues: items.map { ($0, nil) })
      )
    case 1:
      let puts = [first, second]
      try ask(.txn(.with { $0.success = puts.map { RequestOp(.put($0)) } }), changes(puts))
    case 2:
      var (changes, deleted) = (changes([first]), Ledger.Item(.key, second.key))
      if ledger.state[deleted] != nil { changes.updateValue(nil, forKey: deleted) }
      let deletion = RequestOp(.deleteRange(.with { $0.key = second.key }))
      try ask(.txn(.with { $0.success = [deletion, RequestOp(.put(first))] }), changes)
    case 3:
      let txn = TxnRequest.with {
        $0.compare = [
          .with { ($0.key, $0.target, $0.targetUnion) = (first.key, .version, .version(0)) }
        ]
        ($0.success, $0.failure) = ([RequestOp(.put(first))], [RequestOp(.put(second))])
      }
      try ask(.txn(txn), changes([ledger.state[.init(.key, first.key)] == nil ? first : second]))
    case _:
      first.lease = ledger.items(in: .lease).first.flatMap { Int64($0.word) } ?? 0
      try ask(.put(first), changes([first]))
    }
  }

  /// Writes the current value of a key again, or lets the server keep it.
  private mutating func repeatValue() throws {
    var put = put(choices.int(in: 0...3))
    guard let old = ledger.state[.init(.key, put.key)] else { return }
    put.value = old.bytes
    let changes = changes([put])
    if choices.chance(1, in: 8) { (put.value, put.ignoreValue) = ([], true) }
    try ask(.put(put), changes)
  }

  private func put(_ key: Int) -> PutRequest {
    let value = String(repeating: "value \(number) ", count: 20 + key)
    return .with { ($0.key, $0.value) = (Array("/k/\(key)".utf8), Array(value.utf8)) }
  }

  private func changes(_ puts: [PutRequest]) -> Changes {
    puts.reduce(into: [:]) { changes, put in
      changes[.init(.key, put.key)] = Ledger.Value(
        put.value,
        lease: put.lease,
        revision: ledger.revision + 1
      )
    }
  }
}
