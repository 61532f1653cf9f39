internal import ByteCoding
internal import ClusterState
package import EtcdMessages
internal import ProtoWire

extension Entry {
  /// The request in this entry; nil if it has none, or cannot be decoded.
  package var request: InternalRaftRequest.Request? {
    let bytes = data ?? []
    do throws(ProtoError) {
      return switch try EntryPayload(decoding: bytes.rawSpan, type: type) {
      case .request(let request): request.request
      case .v2(let request): .v2(request)
      case .empty, .confChange, .confChangeV2: nil
      }
    } catch {
      return nil
    }
  }

  /// Whether the state machine can decode this entry, including the JSON and versions in it.
  ///
  /// A committed entry that cannot be decoded stops every member, also after a restart. A
  /// `ConfChangeV2` is not well-formed: etcd neither proposes nor applies one.
  ///
  /// > Deviation: etcd does not check the proposals of its peers.
  package var isWellFormedProposal: Bool {
    let bytes = data ?? []
    if type == .normal {
      if PutEntry(decoding: bytes.rawSpan) != nil { return true }
      if TxnEntry(decoding: bytes.rawSpan) != nil { return true }
    }
    do throws(ProtoError) {
      switch try EntryPayload(decoding: bytes.rawSpan, type: type) {
      case .empty: return true
      case .request(let request): return request.request.map(Self.isWellFormed) ?? true
      case .v2(let request): return Self.isWellFormed(.v2(request))
      case .confChange(let change): return RaftCluster.isWellFormed(change)
      case .confChangeV2: return false
      }
    } catch {
      return false
    }
  }

  /// Tries a request on an empty cluster, which parses member attributes and cluster versions.
  private static func isWellFormed(_ request: InternalRaftRequest.Request) -> Bool {
    var (cluster, effects) = (RaftCluster(), ClusterEffects())
    do throws(MembershipError) {
      _ = try cluster.apply(request, into: &effects)
    } catch {
      guard case .unknownMember = error else { return error.isRefusal }
    }
    return true
  }
}
