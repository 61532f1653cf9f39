import EtcdMessages
import PropertyTesting
import ProtoWire

/// Draws requests over few keys, leases and names, so that many are refused or odd.
struct RequestDraw {
  typealias Request = InternalRaftRequest.Request

  /// The password of every user.
  static let password = "p"

  /// Requests that enable authentication, with user `u` who may use the keys from `a` to `d`.
  static let authSetup: [Request] =
    ["root", "u"].flatMap { name -> [Request] in
      [
        .authUserAdd(.with { ($0.name, $0.password) = (name, password) }),
        .authRoleAdd(.with { $0.name = name }),
        .authUserGrantRole(.with { ($0.user, $0.role) = (name, name) }),
      ]
    } + [grant("u", [0x61], [0x64], type: 2), .authEnable(AuthEnableRequest())]

  let choices: Choices
  let features: [Life.Feature]

  /// Draws who makes a request; empty for nobody.
  func user() -> String {
    features.contains(.auth) ? choices.weighted([(5, "root"), (4, "u"), (1, "v"), (1, "")]) : ""
  }

  /// Draws a request of a feature; a put or a deletion if the feature has none.
  func next(_ feature: Life.Feature?) -> Request {
    switch feature {
    case .transactions: .txn(txn(depth: 0))
    case .leases: leaseRequest()
    case .alarms where choices.chance(1, in: 2): alarm()
    case .auth: authRequest()
    default: choices.chance(1, in: 4) ? .deleteRange(deletion()) : .put(put())
    }
  }

  private func key() -> [UInt8] {
    choices.element(of: [[0x61], [0x62], [0x63], [0x64], [0x65], [0x66], [0x61, 0], [0], [0xff]])
  }

  /// A range end, which may lie below its key.
  private func end() -> [UInt8] { choices.chance(1, in: 3) ? key() : [] }

  private func lease() -> Int64 { choices.element(of: [1, 2, 3, -4]) }

  private func put() -> PutRequest {
    .with {
      $0.key = key()
      $0.prevKV = choices.chance(1, in: 6)
      $0.ignoreValue = choices.chance(1, in: 12)
      $0.ignoreLease = choices.chance(1, in: 12)
      let byteCount = choices.weighted([(20, 2), (2, 0), (1, 30_000)])
      let byte = UInt8(choices.int(in: 0x30...0x39))
      if !$0.ignoreValue { $0.value = Array(repeating: byte, count: byteCount) }
      if features.contains(.leases), !$0.ignoreLease, choices.chance(1, in: 3) {
        $0.lease = lease()
      }
    }
  }

  private func deletion() -> DeleteRangeRequest {
    .with { ($0.key, $0.rangeEnd, $0.prevKV) = (key(), end(), choices.chance(1, in: 6)) }
  }

  private func txn(depth: Int) -> TxnRequest {
    func operations() -> [RequestOp] {
      (0..<choices.int(in: 0...2)).map { _ in
        switch choices.int(in: 0...6) {
        case 3: RequestOp(.deleteRange(deletion()))
        case 4: RequestOp(.range(range()))
        case 5...6 where depth < 2: RequestOp(.txn(txn(depth: depth + 1)))
        default: RequestOp(.put(put()))
        }
      }
    }
    return .with {
      $0.compare = choices.chance(1, in: 2) ? [compare()] : []
      ($0.success, $0.failure) = (operations(), $0.compare.isEmpty ? [] : operations())
    }
  }

  private func range() -> RangeRequest {
    .with {
      ($0.key, $0.rangeEnd) = (key(), end())
      $0.revision = choices.weighted([(20, 0), (1, 1), (1, 1_000_000), (1, -1)])
    }
  }

  private func compare() -> Compare {
    let number = Int64(choices.int(in: 0...3))
    let targets: [Compare.TargetUnion] = [
      .version(number), .createRevision(number), .modRevision(number), .value([0x30, 0x30]),
      .lease(number),
    ]
    let target = choices.int(in: 0...4)
    return .with {
      ($0.key, $0.rangeEnd) = (key(), end())
      $0.result = CompareResult(rawValue: Int32(choices.int(in: 0...3)))
      ($0.target, $0.targetUnion) = (CompareTarget(rawValue: Int32(target)), targets[target])
    }
  }

  private func leaseRequest() -> Request {
    guard choices.chance(2, in: 3) else { return .leaseRevoke(.with { $0.id = lease() }) }
    let ttl: Int64 = choices.element(of: [600, 1, 2, 0, -1, 9_000_000_001])
    return .leaseGrant(.with { ($0.id, $0.ttl) = (lease(), ttl) })
  }

  private func alarm() -> Request {
    .alarm(
      .with {
        $0.action = choices.weighted([(3, .deactivate), (2, .activate), (1, .get)])
        $0.alarm = choices.weighted([(5, .noSpace), (1, .corrupt)])
        $0.memberID = choices.weighted([(5, 1), (1, 2)])
      }
    )
  }

  /// A request about users and roles; `root` keeps its rights, so that backups can be taken.
  private func authRequest() -> Request {
    func name() -> String { choices.element(of: ["u", "v", String(nameBytes: [0xff]), ""]) }
    switch choices.int(in: 0...14) {
    case 0:
      let hasNone = choices.chance(1, in: 3)
      return .authUserAdd(
        .with {
          ($0.name, $0.password) = (name(), hasNone ? "" : Self.password)
          $0.options = .with { $0.noPassword = hasNone }
        }
      )
    case 1: return .authRoleAdd(.with { $0.name = name() })
    case 2, 3: return .authUserGrantRole(.with { ($0.user, $0.role) = (name(), name()) })
    case 4: return .authUserRevokeRole(.with { ($0.name, $0.role) = (name(), name()) })
    case 5:
      return .authUserChangePassword(.with { ($0.name, $0.password) = (name(), Self.password) })
    case 6:
      return choices.bool()
        ? .authUserDelete(.with { $0.name = name() }) : .authRoleDelete(.with { $0.role = name() })
    case 7:
      return .authRoleRevokePermission(
        .with { ($0.role, $0.key, $0.rangeEnd) = (name(), key(), end()) }
      )
    case 8:
      return choices.bool() ? .authEnable(AuthEnableRequest()) : .authDisable(AuthDisableRequest())
    default:
      let role = choices.chance(2, in: 3) ? "u" : name()
      return Self.grant(role, key(), end(), type: Int32(choices.int(in: 0...2)))
    }
  }

  private static func grant(_ role: String, _ key: [UInt8], _ end: [UInt8], type: Int32) -> Request
  {
    let permission = AuthPermission.with {
      ($0.key, $0.rangeEnd, $0.permType) = (key, end, AuthPermissionType(rawValue: type))
    }
    return .authRoleGrantPermission(.with { ($0.name, $0.perm) = (role, permission) })
  }
}
