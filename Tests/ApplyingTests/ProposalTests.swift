import Applying
import EtcdMessages
import ProtoWire
import TestRunning
import Testing

@Suite("Proposals of peers", .deadline)
struct ProposalTests {
  private func entry(_ request: InternalRaftRequest.Request) -> Entry {
    Entry(proposing: InternalRaftRequest(request, header: RequestHeader()).encoded(as: .gogo))
  }

  private func v2(_ path: String, _ value: String) -> Entry {
    let request = V2Request.with { ($0.id, $0.method, $0.path, $0.val) = (1, "PUT", path, value) }
    return Entry(proposing: request.encoded(as: .gogo))
  }

  private func change(_ type: ConfChangeType, _ context: String) -> Entry {
    let change = ConfChange.with {
      ($0.type, $0.nodeID, $0.context) = (type, 7, Array(context.utf8))
    }
    return Entry(proposing: change.encoded(as: .gogo), type: .confChange)
  }

  @Test func `what etcd proposes is well-formed`() {
    let member = #"{"id":7,"peerURLs":["http://a:1"]}"#
    let entries = [
      Entry(proposing: nil), entry(.put(.with { $0.key = [1] })), entry(.txn(TxnRequest())),
      entry(.leaseGrant(.with { $0.ttl = 5 })),
      entry(.clusterVersionSet(.with { $0.ver = "3.8.0" })),
      entry(.clusterMemberAttrSet(.with { $0.memberID = 7 })),
      v2("/0/version", "3.4.0"), v2("/0/members/7/attributes", #"{"name":"a"}"#), v2("/1/a", "{"),
      change(.addNode, member), change(.addLearnerNode, member), change(.updateNode, member),
      change(.addNode, #"{"id":7,"peerURLs":null,"isPromote":true}"#), change(.removeNode, ""),
      // A request of a later release, in field 2047.
      Entry(proposing: [0xfa, 0x7f, 0]),
    ]
    for entry in entries { #expect(entry.isWellFormedProposal) }
  }

  @Test func `what cannot be decoded is not well-formed`() {
    let entries = [
      Entry(proposing: [0xff]), Entry(proposing: [0xff], type: .confChange),
      Entry(proposing: [], type: .confChangeV2), Entry(proposing: [], type: .init(rawValue: 9)),
      change(.addNode, "{"), change(.updateNode, #"{"id":8}"#), change(.init(rawValue: 9), ""),
      entry(.clusterVersionSet(.with { $0.ver = "x" })), v2("/0/members/7/attributes", "{"),
    ]
    for entry in entries { #expect(!entry.isWellFormedProposal) }
  }
}
