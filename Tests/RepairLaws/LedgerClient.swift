internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import MemberDriver
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// Makes random requests, and notes in the ledger what each must do.
struct LedgerClient {
  typealias Changes = [Ledger.Item: Ledger.Value?]

  var ledger = Ledger()
  let group: MemberGroup
  let choices: Choices
  /// Number of requests in all histories, which makes each value unique.
  private(set) var number = 0
  /// The revision of the last compaction.
  private(set) var compacted: Int64 = 0

  /// Whether most keys are written as Kubernetes does it: again and again, by transactions.
  var isAPIServer = false
  var features: [Traffic.Feature] = []

  init(_ group: MemberGroup, _ choices: Choices) { (self.group, self.choices) = (group, choices) }

  /// Makes some requests, and perhaps a compaction.
  mutating func write(_ count: ClosedRange<Int>) throws {
    try choices.steps(usually: count) { _ in
      number += 1
      if !features.isEmpty, choices.chance(1, in: 3) {
        return try use(choices.element(of: features))
      }
      let alarm = ledger.items(in: .alarm).first
      switch choices.int(in: 0...24) {
      case 0...17 where alarm != nil && choices.bool(), 24: try switchAlarm()
      case 0...17: try writeKey(isFull: alarm != nil)
      case 18: try revokeLease()
      case 19, 20: try changeUser()
      case 21, 22: try changeRole()
      case _: try changeLearner()
      }
    }
    guard choices.chance(1, in: 3), ledger.revision - 3 > compacted else { return }
    compacted = ledger.revision - 3
    choices.note("compact \(compacted)")
    try ask(.compaction(.with { $0.revision = compacted }), [:])
  }

  /// Changes leases, users, roles or the auth setting, which makes no revision.
  mutating func writeWithoutRevision() throws {
    try choices.steps(1...3) { _ in
      number += 1
      switch choices.int(in: 0...3) {
      case 0 where ledger.items(in: .alarm).isEmpty: try grantLease()
      case 1 where features.contains(.auth): try use(.auth)
      case 2: try changeRole()
      case _: try changeUser()
      }
    }
    group.pass(200)
  }

  /// Goes on from an earlier state.
  mutating func goBack(to count: Int) {
    ledger.goBack(to: count)
    if count == 0 { compacted = 0 }
  }

  /// Notes that a restore or a forced start has removed the learners.
  mutating func dropLearners() throws {
    try note(Dictionary(uniqueKeysWithValues: ledger.items(in: .members).map { ($0, nil) }))
  }

  private func ask(_ request: ClientRequest) throws -> ClientAnswer.Body {
    var user = ledger.state[.authEnabled].map { _ in "root" }
    switch request {
    case .request(.put), .request(.txn): user = user.map { _ in "app" }
    case .status: user = "root"
    case _: break
    }
    return try group.ask(group.leader ?? 0, request, Credentials(commonName: user))
  }

  mutating func ask(_ request: InternalRaftRequest.Request, _ changes: Changes) throws {
    _ = try ask(.request(request))
    let isPlain =
      if case .put(let put) = request { put.lease == 0 && !put.ignoreValue } else { false }
    try note(changes, isConditional: !isPlain)
  }

  private mutating func note(_ changes: Changes, isConditional: Bool = false) throws {
    guard case .status(let status) = try ask(.status) else { throw Falsified("no status") }
    choices.note("entry \(status.appliedIndex): \(Self.text(of: changes))")
    ledger.append(changes, index: status.appliedIndex, isConditional: isConditional)
  }

  private static func text(of changes: Changes) -> String {
    let texts = changes.map { "\($1 == nil ? "deletes" : "writes") \($0.text)" }
    return texts.isEmpty ? "no change" : texts.sorted().joined(separator: ", ")
  }

  private mutating func writeKey(isFull: Bool) throws {
    let kind = isAPIServer && choices.chance(5, in: 6) ? 6 : choices.int(in: 0...10)
    let isHot = choices.bool() || isAPIServer && choices.bool()
    let key = Array("/k/\(isHot ? choices.int(in: 0...9) : 100 + number)".utf8)
    let value = Array(String(repeating: "value \(number) ", count: choices.bool() ? 25 : 70).utf8)
    let item = Ledger.Item(.key, key)
    var put = PutRequest.with { ($0.key, $0.value) = (key, value) }
    var changes: Changes {
      [item: Ledger.Value(value, lease: put.lease, revision: ledger.revision + 1)]
    }
    switch kind {
    case 9:
      try ask(.deleteRange(.with { $0.key = key }), ledger.state[item] == nil ? [:] : [item: nil])
    case _ where isFull:
      // The log has the put, and only the alarm says that it did nothing.
      guard case .failure = Result(catching: { try ask(.request(.put(put))) }) else {
        throw Falsified("a put succeeds during an alarm")
      }
      // Each member that refuses it raises the alarm for itself.
      let raised = possibleAlarms.filter { ledger.state[$0] == nil }
      try note(Dictionary(uniqueKeysWithValues: raised.map { ($0, Ledger.Value()) }))
    case 6, 7, 8:
      // As Kubernetes writes; one in three expects another revision that the cluster has had.
      var known = ledger.state[item]?.revision ?? 0
      if kind == 8 { known += known < ledger.revision ? 1 : -1 }
      let compare = Compare.with {
        ($0.key, $0.target, $0.targetUnion) = (key, .mod, .modRevision(known))
      }
      let txn = TxnRequest.with { ($0.compare, $0.success) = ([compare], [RequestOp(.put(put))]) }
      try ask(.txn(txn), kind == 8 ? [:] : changes)
    case 10:
      put.lease = Int64(number)
      try grantLease()
      try ask(.put(put), changes)
    case _: try ask(.put(put), changes)
    }
  }

  private mutating func grantLease() throws {
    let (id, lease) = (Int64(number), Ledger.Item(.lease, "\(number)".utf8))
    try ask(.leaseGrant(.with { ($0.id, $0.ttl) = (id, 3600) }), [lease: Ledger.Value()])
  }

  private mutating func revokeLease() throws {
    guard let lease = ledger.items(in: .lease).first, let id = Int64(lease.word) else { return }
    var changes: Changes = ledger.state.filter { $0.value.lease == id }.mapValues { _ in nil }
    changes.updateValue(nil, forKey: lease)
    try ask(.leaseRevoke(.with { $0.id = id }), changes)
  }

  /// Adds a user, gives it a role, or deletes it; its value is the name of its role.
  private mutating func changeUser() throws {
    let name = "user\(choices.int(in: 0...1))"
    let user = Ledger.Item(.authUsers, name.utf8)
    if ledger.state[user] == nil {
      let options = AuthUserAddOptions.with { $0.noPassword = true }
      let add = AuthUserAddRequest.with { ($0.name, $0.options) = (name, options) }
      try ask(.authUserAdd(add), [user: Ledger.Value()])
    } else if ledger.state[user]?.bytes == [], let role = ledger.items(in: .authRoles).first {
      let grant = AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (name, role.word) }
      try ask(.authUserGrantRole(grant), [user: Ledger.Value(role.name)])
    } else {
      try ask(.authUserDelete(.with { $0.name = name }), [user: nil])
    }
  }

  /// Adds a role, lets it read a key, or deletes it; its value is that key.
  private mutating func changeRole() throws {
    let name = "role\(choices.int(in: 0...1))"
    let role = Ledger.Item(.authRoles, name.utf8)
    if ledger.state[role] == nil {
      try ask(.authRoleAdd(.with { $0.name = name }), [role: Ledger.Value()])
    } else if ledger.state[role]?.bytes == [], choices.bool() {
      let permission = AuthPermission.with { $0.key = Array("/p/\(number)".utf8) }
      let grant = AuthRoleGrantPermissionRequest.with { ($0.name, $0.perm) = (name, permission) }
      try ask(.authRoleGrantPermission(grant), [role: Ledger.Value(permission.key)])
    } else {
      var changes: Changes = [role: nil]
      for user in ledger.items(in: .authUsers) where ledger.state[user]?.bytes == role.name {
        changes[user] = Ledger.Value()
      }
      try ask(.authRoleDelete(.with { $0.role = name }), changes)
    }
  }

  /// NOSPACE of each member that runs; an alarm is named by the id of its member.
  private var possibleAlarms: [Ledger.Item] {
    group.members.compactMap { $0.map { Ledger.Item(.alarm, "\($0.id)".utf8) } }
  }

  /// Clears all alarms, or raises one if there is none.
  private mutating func switchAlarm() throws {
    let raised = ledger.items(in: .alarm)
    for alarm in raised.isEmpty ? [possibleAlarms[0]] : raised {
      let request = AlarmRequest.with {
        ($0.action, $0.alarm) = (raised.isEmpty ? .activate : .deactivate, .noSpace)
        $0.memberID = UInt64(alarm.word) ?? 0
      }
      try ask(.alarm(request), [alarm: raised.isEmpty ? Ledger.Value() : nil])
    }
  }

  /// Adds or removes a learner that never starts; its URL is a socket that does not exist.
  private mutating func changeLearner() throws {
    if let learner = ledger.items(in: .members).first {
      let members = group.members[group.leader ?? 0]?.cluster.members ?? []
      _ = try ask(.removeMember(members.first(where: \.isLearner)?.id ?? 0))
      try note([learner: nil])
    } else {
      let url = "unix://absent-\(number):0"
      _ = try ask(.addMember(.with { ($0.peerURLs, $0.isLearner) = ([url], true) }))
      try note([Ledger.Item(.members, url.utf8): Ledger.Value()])
    }
  }
}

extension Ledger.Item {
  /// The name as text.
  var word: String { String(decoding: name, as: UTF8.self) }
}
