internal import Applying
internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import MemberRunning
internal import ProtoWire
internal import SchemaFormat

// Members.
//
// > Source: wire.md §14, Members.
extension V2API {
  func serveMachines(_ call: V2Call) throws {
    try call.allow("GET", "HEAD")
    let urls = member.cluster.members.flatMap(\.clientURLs)
    call.send(200, text: urls.sorted().joined(separator: ", "))
  }

  func serveMembers(_ name: String, _ call: V2Call) throws {
    try call.allow("GET", "POST", "DELETE", "PUT")
    if call.isWrite { return try requireAdmin(call) { [self] in try changeMember(name, call) } }
    call.nameCluster()
    switch name {
    case "": call.send(200, line: .fields(["members": .array(member.cluster.members.map(\.json))]))
    case "leader":
      guard let leader = member.cluster.member(member.leader) else {
        throw V2Refusal(503, "During election")
      }
      call.send(200, line: leader.json)
    default: throw V2Refusal(404, "Not found")
    }
  }

  /// Adds, removes or updates a member.
  ///
  /// As in etcd, this fails while v3 authentication is enabled, since the client is no v3 user.
  private func changeMember(_ name: String, _ call: V2Call) throws {
    let request: ClientRequest
    if call.method == "POST" {
      let urls = try peerURLs(in: call)
      request = .addMember(.with { $0.peerURLs = urls })
    } else {
      guard !name.isEmpty else { return call.send(405, text: "Method Not Allowed\n") }
      guard let id = parseHexID(name) else { throw V2Refusal(404, "No such member: \(name)") }
      if call.method == "PUT" {
        let urls = try peerURLs(in: call)
        request = .updateMember(.with { ($0.id, $0.peerURLs) = (id, urls) })
      } else {
        request = .removeMember(id)
      }
    }
    runner.call(request) { result in
      switch result.map(\.body) {
      case .success(.members(_, let added?)): call.send(201, line: added.json)
      case .success: call.send(204, type: nil)
      case .failure(.refused(.membership(.idNotFound))):
        call.fail(V2Refusal(404, "No such member: \(name)"))
      case .failure(.refused(.membership(.idRemoved))) where call.method == "DELETE":
        call.fail(V2Refusal(410, "Member permanently removed: \(name)"))
      case .failure(.refused(.membership(let error)))
      where [.idExists, .peerURLExists].contains(error):
        call.fail(V2Refusal(409, error.text))
      case .failure(.badURLs): call.fail(V2Refusal(400, ClientError.badURLs.message))
      case .failure(let error): call.fail(error)
      }
    }
  }

  private func peerURLs(in call: V2Call) throws(V2Refusal) -> [String] {
    guard call.contentType == "application/json" else {
      throw V2Refusal(415, "Bad Content-Type \(call.contentType), accept application/json")
    }
    let urls = try call.decode { try $0.field("peerURLs").texts() ?? [] }
    guard !urls.isEmpty else { throw V2Refusal(400, "no valid URLs given") }
    return urls
  }
}

extension MemberRecord {
  fileprivate var json: JSONValue {
    .fields([
      "id": .string(idText), "name": .string(name), "peerURLs": .list(peerURLs ?? []),
      "clientURLs": .list(clientURLs),
    ])
  }
}
