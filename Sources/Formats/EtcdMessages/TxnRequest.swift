package import ProtoWire

/// The comparison operator of a condition.
package struct CompareResult: ProtoEnum {
  package let rawValue: Int32
  package init(rawValue: Int32) { self.rawValue = rawValue }
  /// The key's property is equal to the given value.
  package static let equal = Self(rawValue: 0)
  /// The key's property is greater than the given value.
  package static let greater = Self(rawValue: 1)
  /// The key's property is less than the given value.
  package static let less = Self(rawValue: 2)
  /// The key's property is not equal to the given value.
  package static let notEqual = Self(rawValue: 3)
  package static let names = ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"]
}

/// The property of a key that a condition compares.
package struct CompareTarget: ProtoEnum {
  package let rawValue: Int32
  package init(rawValue: Int32) { self.rawValue = rawValue }
  /// Number of puts since the key was created.
  package static let version = Self(rawValue: 0)
  /// Main revision at which the key was created.
  package static let create = Self(rawValue: 1)
  /// Main revision of the last put of the key.
  package static let mod = Self(rawValue: 2)
  /// The value.
  package static let value = Self(rawValue: 3)
  /// The lease ID.
  package static let lease = Self(rawValue: 4)
  package static let names = ["VERSION", "CREATE", "MOD", "VALUE", "LEASE"]
}

/// A condition of a transaction.
///
/// > Source: formats.md §10; `api/etcdserverpb/rpc.proto`, `Compare`.
package struct Compare: ProtoMessage {
  /// The value to compare the property with.
  package enum TargetUnion: Equatable, Sendable {
    /// Number of puts since the key was created.
    case version(Int64)
    /// Main revision at which the key was created.
    case createRevision(Int64)
    /// Main revision of the last put of the key.
    case modRevision(Int64)
    /// The value.
    case value([UInt8])
    /// The lease ID.
    case lease(Int64)
  }

  /// Comparison operator.
  package var result = CompareResult(rawValue: 0)
  /// Property to compare.
  package var target = CompareTarget(rawValue: 0)
  /// The key, or the start of the range.
  package var key: [UInt8] = []
  /// Value to compare the property with; nil has the same meaning as zero.
  package var targetUnion: TargetUnion?
  /// End of the range; see ``KeyInterval``.
  package var rangeEnd: [UInt8] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.Compare",
    [
      .scalar(1, "result", \.result), .scalar(2, "target", \.target), .scalar(3, "key", \.key),
      .optional(4, "version", \.version), .optional(5, "create_revision", \.createRevision),
      .optional(6, "mod_revision", \.modRevision), .optional(7, "value", \.value),
      .optional(8, "lease", \.lease), .scalar(64, "range_end", \.rangeEnd),
    ]
  )
}

/// The fields of the `oneof` as optional properties.
extension Compare {
  var version: Int64? {
    get { if case .version(let value) = targetUnion { value } else { nil } }
    set { targetUnion = newValue.map(TargetUnion.version) }
  }
  var createRevision: Int64? {
    get { if case .createRevision(let value) = targetUnion { value } else { nil } }
    set { targetUnion = newValue.map(TargetUnion.createRevision) }
  }
  var modRevision: Int64? {
    get { if case .modRevision(let value) = targetUnion { value } else { nil } }
    set { targetUnion = newValue.map(TargetUnion.modRevision) }
  }
  var value: [UInt8]? {
    get { if case .value(let value) = targetUnion { value } else { nil } }
    set { targetUnion = newValue.map(TargetUnion.value) }
  }
  var lease: Int64? {
    get { if case .lease(let value) = targetUnion { value } else { nil } }
    set { targetUnion = newValue.map(TargetUnion.lease) }
  }
}

/// One operation of a transaction.
package struct RequestOp: ProtoMessage {
  /// The kinds of operations.
  package enum Request: ProtoChoice {
    /// Reads keys.
    case range(RangeRequest)
    /// Puts a key.
    case put(PutRequest)
    /// Deletes keys.
    case deleteRange(DeleteRangeRequest)
    /// Runs a nested transaction.
    case txn(TxnRequest)

    package var message: any ProtoMessage { request }

    /// The message of the current case.
    var request: any RequestMessage {
      switch self {
      case .range(let request): request
      case .put(let request): request
      case .deleteRange(let request): request
      case .txn(let request): request
      }
    }
  }

  /// The operation; nil if its kind is unknown.
  package var request: Request?
  package var unknown = UnknownFields()

  package init() {}

  /// Creates an operation.
  package init(_ request: Request) { self.request = request }

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.RequestOp",
    [
      .choice(1, "request_range", \.request, Request.range),
      .choice(2, "request_put", \.request, Request.put),
      .choice(3, "request_delete_range", \.request, Request.deleteRange),
      .choice(4, "request_txn", \.request, Request.txn),
    ]
  )
}

/// Runs a transaction, whose operations depend on conditions.
package struct TxnRequest: ProtoMessage {
  /// Conditions.
  package var compare: [Compare] = []
  /// Operations to run if all conditions are true.
  package var success: [RequestOp] = []
  /// Operations to run otherwise.
  package var failure: [RequestOp] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.TxnRequest",
    [
      .messages(1, "compare", \.compare), .messages(2, "success", \.success),
      .messages(3, "failure", \.failure),
    ]
  )
}

extension Compare {
  /// Compares the create revision of a key; 0 means that the key does not exist.
  package static func isCreated(_ key: [UInt8], at revision: Int64) -> Compare {
    .with {
      ($0.key, $0.target, $0.result) = (key, .create, .equal)
      $0.targetUnion = .createRevision(revision)
    }
  }
}
