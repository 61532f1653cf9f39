package import AuthCore
internal import ClusterState
package import EtcdMessages
internal import LeaseCore
package import MVCCStore
internal import SchemaFormat
package import StoreV2

// What a member answers without an entry of the log.
extension StateMachine {
  /// Begins to answer a range, or a transaction that only reads, from the current state.
  ///
  /// - Parameters:
  ///   - request: The request, already checked.
  ///   - user: Who asks; nil for an anonymous client.
  ///   - costMax: How much is read at once, in the unit of `OperationCounts.readCost`.
  /// - Returns: The read, or why there is none.
  /// - Throws: ``ApplyError`` if the state machine cannot be used any more.
  ///
  /// > Source: features.md KV-9, KV-10; `server/etcdserver/v3_server.go`, `doSerialize`, in etcd.
  package func read(
    _ request: InternalRaftRequest.Request,
    by user: AuthInfo?,
    costMax: Int
  ) throws(ApplyError) -> Result<PlannedRead<Applied.Response>, ApplyRefusal> {
    try requireRunning()
    do throws(AuthError) {
      let info = user ?? AuthInfo(username: "", revision: 0)
      try auth.check(request, by: info) { leases.lessor.keys(of: LeaseID($0)) }
    } catch {
      return .failure(.auth(error))
    }
    do throws(KVError) {
      switch request {
      case .range(let range):
        return .success(try store.plan(range, costMax: costMax).map { .range($0) })
      case .txn(let txn): return .success(try store.plan(txn, costMax: costMax).map { .txn($0) })
      default: preconditionFailure("\(request.kind) is no read")
      }
    } catch .refused(let refusal) {
      return .failure(.kv(refusal))
    } catch {
      throw .store(error)
    }
  }

  /// Returns the user of a client; nil if authentication is off or the client gives no credentials.
  ///
  /// A token that is used lives longer.
  ///
  /// - Throws: ``AuthError/invalidAuthToken``
  package func identify(token: String?, commonName: String?) throws(AuthError) -> AuthInfo? {
    let user = try auth.identify(token: token, now: now.milliseconds &* 1_000_000)
    return user ?? auth.identify(commonName: commonName, isGateway: false)
  }

  /// Deletes expired simple tokens.
  package func expireTokens() { auth.expireTokens(now: now.milliseconds &* 1_000_000) }

  /// Lends the v2 store for reads and watchers, which do not go through the log.
  ///
  /// - Precondition: The emulated release has a v2 store.
  package func withStoreV2<Value, Failure>(
    _ body: (inout V2LiveStore) throws(Failure) -> Value
  ) throws(Failure) -> Value {
    guard var store = storeV2.take() else {
      preconditionFailure("release \(rules.version) has no v2 store")
    }
    defer { storeV2 = store }
    return try body(&store)
  }

  /// Takes over tokens and v2 watchers from the state machine that a snapshot has replaced.
  package func takeClients(of replaced: StateMachine) {
    auth.keepTokens(of: replaced.auth)
    if let store = replaced.storeV2 { storeV2?.endWatchers(of: store) }
  }

  /// Whether a member is a learner.
  package func isLearner(_ id: UInt64) -> Bool { cluster.member(id)?.isLearner ?? false }
}
