package import ProtoWire
internal import WALFormat

/// Releases of etcd that write different logs.
///
/// > Source: formats.md §2.4, §2.6, §10.
package enum WALRelease: String, CaseIterable, Sendable {
  /// Up to 3.4: snapshot records have no ConfState.
  case v3_4 = "3.4"
  /// 3.5 and 3.6: snapshot records have a ConfState.
  case v3_5 = "3.5"
  /// From 3.7: as 3.5, but with the newer protobuf encoder.
  case v3_7 = "3.7"

  /// The protobuf encoder of the release.
  package var generation: WireGeneration { self == .v3_7 ? .google : .gogo }
}

/// Options of a log.
package struct WALOptions: Sendable {
  /// The release whose bytes are written.
  package var release = WALRelease.v3_5
  /// Size that is preallocated for a segment, and at which the next one is started.
  package var segmentByteCount = SegmentEncoder.segmentByteCount
  /// Whether nothing is synced, as with `--unsafe-no-fsync`; a crash may then leave any state.
  package var noSync = false
  /// Whether zeros are written to the preallocated space a little ahead of the records.
  ///
  /// The first write to a preallocated block also changes the file's metadata, which makes its sync
  /// slower. With the zeros, one sync does that for many blocks. The file's content is the same.
  ///
  /// > Deviation: upstream only preallocates. PostgreSQL has the same idea as `wal_init_zero`.
  package var writesZerosAhead = false

  /// Creates the options with etcd's defaults.
  package init() {}

  /// Creates the options with etcd's defaults, then changes some.
  package init(_ change: (inout WALOptions) -> Void) { change(&self) }
}
