package import ProtoWire

/// The attributes that a member publishes itself: name and client URLs.
///
/// > Source: formats.md §10 membershippb; `api/membershippb/membership.proto`.
package struct MemberAttributes: ProtoMessage {
  /// Name of the member.
  package var name = ""
  /// Client URLs.
  package var clientURLs: [String] = []
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "membershippb.Attributes",
    [.scalar(1, "name", \.name), .strings(2, "client_urls", \.clientURLs)]
  )
}

/// Sets the cluster version; defined in 3.5, written since 3.6.
package struct ClusterVersionSetRequest: ProtoMessage {
  /// The version, such as `3.5.0`.
  package var ver = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "membershippb.ClusterVersionSetRequest",
    [.scalar(1, "ver", \.ver)]
  )
}

/// Publishes a member's name and client URLs; defined in 3.5, written since 3.6.
package struct ClusterMemberAttrSetRequest: ProtoMessage {
  /// Member ID.
  package var memberID: UInt64 = 0
  /// Name and client URLs.
  package var memberAttributes: MemberAttributes?
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "membershippb.ClusterMemberAttrSetRequest",
    [
      .scalar(1, "member_ID", \.memberID),
      .message(2, "member_attributes", \.memberAttributes),
    ]
  )
}

/// Enables or cancels a downgrade.
package struct DowngradeInfoSetRequest: ProtoMessage {
  /// Whether to enable or to cancel the downgrade.
  package var enabled = false
  /// Target version.
  package var ver = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "membershippb.DowngradeInfoSetRequest",
    [.scalar(1, "enabled", \.enabled), .scalar(2, "ver", \.ver)]
  )
}

/// Has no effect; upstream's tests use it to write an entry that needs a certain etcd version.
package struct DowngradeVersionTestRequest: ProtoMessage {
  /// The version.
  package var ver = ""
  package var unknown = UnknownFields()

  package init() {}

  package static let schema = MessageSchema<Self>(
    "etcdserverpb.DowngradeVersionTestRequest",
    [.scalar(1, "ver", \.ver)]
  )
}
