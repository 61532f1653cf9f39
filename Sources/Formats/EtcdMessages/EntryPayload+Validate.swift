internal import ByteCoding
package import ProtoWire

/// The table of the messages that the data of an entry can contain; created once.
private struct PayloadTable: Sendable {
  let wire: WireTable
  let request: WireTable.MessageID
  let v2: WireTable.MessageID
  let confChange: WireTable.MessageID
  let confChangeV2: WireTable.MessageID

  static let shared = PayloadTable()

  init() {
    wire = WireTable([
      InternalRaftRequest.self, V2Request.self, ConfChange.self, ConfChangeV2.self,
    ])
    request = wire.id(of: InternalRaftRequest.self)
    v2 = wire.id(of: V2Request.self)
    confChange = wire.id(of: ConfChange.self)
    confChangeV2 = wire.id(of: ConfChangeV2.self)
  }
}

extension EntryPayload {
  /// The kind of the request.
  package var kind: RequestKind {
    switch self {
    case .empty: .empty
    case .request(let request): request.request?.kind ?? .unknown
    case .v2: .v2
    case .confChange: .confChange
    case .confChangeV2: .confChangeV2
    }
  }

  /// Checks that the data of an entry is valid, and returns the kind of its request.
  ///
  /// The result is the same as with ``init(decoding:type:)``, but this is much faster, which is
  /// important for logs of several gigabytes.
  ///
  /// - Complexity: O(*n*) in the fields of the message, without allocation.
  package static func validate(
    _ data: RawSpan,
    type: EntryType
  ) throws(ProtoError) -> RequestKind {
    let table = PayloadTable.shared
    switch type {
    case .normal where data.isEmpty: return .empty
    case .normal: return try normalKind(data, table)
    case .confChange:
      try table.wire.check(data, as: table.confChange)
      return .confChange
    case .confChangeV2:
      try table.wire.check(data, as: table.confChangeV2)
      return .confChangeV2
    default: throw .unknownKind(value: Int64(type.rawValue))
    }
  }

  private static func normalKind(
    _ data: RawSpan,
    _ table: borrowing PayloadTable
  ) throws(ProtoError) -> RequestKind {
    do {
      return try requestKind(data, table)
    } catch {
      guard !error.isTooDeep, isV2Request(data, table) else { throw error }
      return .v2
    }
  }

  /// Checks an `InternalRaftRequest`; if several requests are set, the lowest field number decides.
  private static func requestKind(
    _ data: RawSpan,
    _ table: borrowing PayloadTable
  ) throws(ProtoError) -> RequestKind {
    let kinds = InternalRaftRequest.kinds
    var reader = ProtoReader(data)
    var lowest = kinds.count
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      let position = try table.wire.checkField(tag, &reader, data, of: table.request)
      if let position, position < lowest, kinds[position] != nil { lowest = position }
    }
    return lowest < kinds.count ? kinds[lowest] ?? .unknown : .unknown
  }

  private static func isV2Request(_ data: RawSpan, _ table: borrowing PayloadTable) -> Bool {
    do {
      try table.wire.check(data, as: table.v2)
      return true
    } catch {
      return false
    }
  }
}
