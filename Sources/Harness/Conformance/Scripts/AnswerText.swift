internal import ByteCoding
internal import EtcdMessages
internal import GRPCFormat

/// Describes answers in a line, which has all that must be equal between a server and the model.
struct AnswerText {
  let shell: EtcdctlScript
  /// Turns a revision of the answers into that of the server.
  var serverRevision: (Int64) -> Int64 = { $0 }

  func callAsFunction(_ result: Result<ResponseOp.Response, RPCError>) -> String {
    switch result {
    case .failure(let error): error.text
    case .success(.range(let range)):
      "count \(range.count)\(range.more ? ", more" : ""): \(list(range.kvs.map(pair)))"
    case .success(.put(let put)): "put" + previous(put.prevKV.map { [$0] } ?? [])
    case .success(.deleteRange(let delete)): "\(delete.deleted) deleted" + previous(delete.prevKVs)
    case .success(.txn(let txn)):
      (txn.succeeded ? "success" : "failure")
        + txn.responses.map { " [\($0.response.map { self(.success($0)) } ?? "")]" }.joined()
    }
  }

  func callAsFunction(_ event: Event) -> String {
    "\(event.type) \(pair(event.kv ?? KeyValue()))" + previous(event.prevKV.map { [$0] } ?? [])
  }

  /// Names the change of an event, without its content.
  func name(_ event: Event) -> String {
    "\(event.type) \(shell.word(event.kv?.key ?? [])) at \(revision(event.revision))"
  }

  func list(_ items: [String]) -> String {
    items.isEmpty ? "nothing" : items.joined(separator: ", ")
  }

  private func revision(_ revision: Int64) -> String {
    shell.text(revision: serverRevision(revision))
  }

  private func previous(_ pairs: [KeyValue]) -> String {
    pairs.isEmpty ? "" : ", previous " + list(pairs.map(pair))
  }

  /// Since 3.7, a pair without its value may lack its lease, too.
  private func pair(_ pair: KeyValue) -> String {
    let value = pair.value.isEmpty ? "" : "=" + printable(pair.value)
    let lease =
      pair.lease == 0 || pair.value.isEmpty ? "" : ", lease \(shell.word(lease: pair.lease))"
    return "\(shell.word(pair.key))\(value) (version \(pair.version), create "
      + "\(revision(pair.createRevision)), mod \(revision(pair.modRevision))\(lease))"
  }
}
