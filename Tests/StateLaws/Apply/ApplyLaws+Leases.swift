internal import Applying
internal import BackendStore
internal import ByteCoding
internal import Environment
internal import EtcdMessages
package import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

extension ApplyLaws {
  /// Returns the law that the rows of leases are those of a table, at each cluster version.
  ///
  /// A checkpoint reaches the row only from cluster version 3.6 on (features.md LS-13).
  package static func leaseRows() -> Law {
    Law(
      "the rows of leases have their TTL, and from cluster version 3.6 on their remaining time",
      reaching: ["a checkpoint was stored", "a checkpoint stayed in memory"]
    ) { choices in
      let member = try ApplyMember(rules, ApplySettings(choices))
      var table: [Int64: Lease] = [:]
      var minor = 0
      try choices.steps(1...20) { step in
        let (id, seconds) = (Int64(choices.int(in: 1...2)), Int64(choices.int(in: 0...20)))
        let request: InternalRaftRequest.Request
        switch choices.weighted([(3, 0), (4, 1), (2, 2), (1, 3)]) {
        case 0:
          request = .leaseGrant(.with { ($0.id, $0.ttl) = (id, 20 + seconds) })
          table[id] = table[id] ?? .with { ($0.id, $0.ttl) = (id, 20 + seconds) }
        case 1:
          let checkpoint = LeaseCheckpoint.with { ($0.id, $0.remainingTTL) = (id, seconds) }
          request = .leaseCheckpoint(.with { $0.checkpoints = [checkpoint] })
          if minor >= 6 { table[id]?.remainingTTL = seconds }
          let outcome = minor >= 6 ? "was stored" : "stayed in memory"
          choices.sometimes("a checkpoint \(outcome)", if: table[id] != nil)
        case 2:
          minor = choices.element(of: 4...7)
          request = .clusterVersionSet(.with { $0.ver = "3.\(minor).0" })
        default:
          request = .leaseRevoke(.with { $0.id = id })
          table[id] = nil
        }
        let entry = InternalRaftRequest(request, header: RequestHeader())
        choices.note(entry.describe())
        _ = try member.apply(
          MadeEntry(term: 1, index: UInt64(step + 1), data: entry.encoded(as: .gogo))
        )
        if choices.chance(1, in: 8) {
          choices.note("restart")
          try member.machine.commit()
          try member.crash { $0.answerCount - 1 }
        }
        let rows = try member.machine.backend.rows(in: .lease).map {
          try Lease(decoding: $0.value.rawSpan)
        }
        try choices.equal(rows, table.values.sorted { $0.id < $1.id }, "rows of the leases")
      }
    }
  }
}
