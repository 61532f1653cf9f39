package import ProtoWire

/// The type of a WAL record, which may be unknown.
package struct RecordType: Hashable, ProtoInteger, CustomStringConvertible {
  /// The number on disk.
  package let rawValue: Int64
  /// Creates a type from its number.
  package init(rawValue: Int64) { self.rawValue = rawValue }
  /// Node ID and cluster ID.
  package static let metadata = Self(rawValue: 1)
  /// A raft entry.
  package static let entry = Self(rawValue: 2)
  /// A hard state.
  package static let state = Self(rawValue: 3)
  /// The checksum at the end of the previous segment.
  package static let crc = Self(rawValue: 4)
  /// Index and term of a snapshot.
  package static let snapshot = Self(rawValue: 5)

  package init(varint: UInt64) { self.init(rawValue: Int64(bitPattern: varint)) }
  package var varint: UInt64 { UInt64(bitPattern: rawValue) }

  /// Name of the type, or `unknown(n)`.
  package var description: String {
    switch self {
    case .metadata: "metadata"
    case .entry: "entry"
    case .state: "state"
    case .crc: "crc"
    case .snapshot: "snapshot"
    default: "unknown(\(rawValue))"
    }
  }
}

/// A snapshot record; a server can load this snapshot and then apply the log after its index.
package struct WALSnapshot: ProtoMessage {
  /// Index of the last entry the snapshot contains.
  @Explicit package var index: UInt64 = 0
  /// Term of that entry.
  @Explicit package var term: UInt64 = 0
  /// ConfState as of that entry; nil at index 0 and in 3.4.
  package var confState: ConfState?
  package var unknown = UnknownFields()

  package init() {}

  /// Creates a snapshot record with index and term set, as all releases write it.
  package init(index: UInt64, term: UInt64, confState: ConfState? = nil) {
    self.index = index
    self.term = term
    self.confState = confState
  }

  package static let schema = MessageSchema<Self>(
    "walpb.Snapshot",
    [
      .always(1, "index", \._index), .always(2, "term", \._term),
      .message(3, "conf_state", \.confState),
    ]
  )
}

/// The content of a `.snap` file: a snapshot and its checksum.
///
/// > Source: formats.md §3.1, §10 snappb; `server/etcdserver/api/snap/snappb/snap.proto`.
package struct SnapEnvelope: ProtoMessage {
  /// CRC-32C of `data`.
  @Explicit package var crc: UInt32 = 0
  /// An encoded ``RaftSnapshot``.
  package var data: [UInt8]?
  package var unknown = UnknownFields()

  package init() {}

  /// Creates an envelope.
  package init(crc: UInt32, data: [UInt8]?) {
    self.crc = crc
    self.data = data
  }

  package static let schema = MessageSchema<Self>(
    "snappb.snapshot",
    [.always(1, "crc", \._crc), .optional(2, "data", \.data)]
  )
}

/// Member ID and cluster ID; the data of a metadata record.
///
/// > Source: formats.md §2.4, §10; `api/etcdserverpb/etcdserver.proto`, `Metadata`.
package struct MemberMetadata: ProtoMessage {
  /// Member ID.
  @Explicit package var nodeID: UInt64 = 0
  /// Cluster ID.
  @Explicit package var clusterID: UInt64 = 0
  package var unknown = UnknownFields()

  package init() {}

  /// Creates metadata with both IDs set.
  package init(nodeID: UInt64, clusterID: UInt64) {
    self.nodeID = nodeID
    self.clusterID = clusterID
  }

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.Metadata",
    [.always(1, "NodeID", \._nodeID), .always(2, "ClusterID", \._clusterID)]
  )
}
