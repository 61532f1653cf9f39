internal import ByteCoding
internal import ClientEngine
internal import DataDirReading
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// Why a replacement does not go on.
struct Refusal: Error {
  /// The cause, and what to do.
  var reason: String
  /// Whether the same step may succeed a moment later.
  var isTemporary = false
  /// Whether a member does not know a token that another one has just given out.
  var isOfToken = false

  /// Repeats a step while it is refused for the moment, and tells the operator what it waits for.
  static func repeating<Value>(
    seconds: Int,
    on host: any MemberHost,
    _ step: () throws -> Value
  ) throws -> Value {
    let start = host.seconds
    var nextRemark = 2.0
    while true {
      do {
        return try step()
      } catch let refusal as Refusal where refusal.isTemporary {
        let waited = host.seconds - start
        guard waited < Double(seconds) else { throw refusal }
        if waited >= nextRemark {
          host.remark("waiting (\(Int(waited)) s): \(refusal.reason)")
          nextRemark = waited + 10
        }
        try host.sleep(milliseconds: 250)
      }
    }
  }
}

/// The members of one cluster, each of which is asked by itself.
final class RunningCluster {
  /// Client URLs at which members may answer; the last one that did comes first.
  private(set) var endpoints: [String]
  /// The id of the cluster; nil until the member's files or a first answer have shown it.
  private(set) var id: UInt64?
  let host: any MemberHost
  /// The member that has last answered at each URL.
  private var answered: [String: UInt64] = [:]

  /// How long a server that may be down is given to answer.
  private static let probe = CallOptions(.milliseconds(2_000))

  /// Creates a client for these endpoints.
  init(id: UInt64?, endpoints: [String], from host: any MemberHost) {
    (self.id, self.host) = (id, host)
    self.endpoints = endpoints.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }

  /// Makes a call at one URL.
  ///
  /// - Throws: ``Refusal``, which is temporary unless the client is not allowed to make the call.
  @discardableResult
  func call<Request: RPCRequest>(
    _ request: Request,
    at url: String,
    _ options: CallOptions = CallOptions()
  ) throws -> Request.Response {
    switch try host.result(of: request, at: url, options) {
    case .success(let response): return response
    case .failure(let failure):
      // Up to 3.5, the calls of the maintenance API fail with the code `Unknown`.
      let codes: [StatusCode] = [.permissionDenied, .unauthenticated, .invalidArgument]
      let isRefused =
        codes.contains(failure.error.code) || failure.needsNewToken
        || failure.error.message.hasSuffix("permission denied")
      // A member that is catching up may not know the token yet.
      let isDenied = isRefused && options.caller == .client
      let advice =
        isDenied
        ? "; give --user root with its password, or its certificate"
        : failure.error.code == .dataLoss
          ? "; stop the corrupt member, and run `etcdctl alarm disarm`" : ""
      let reason = "\(shown(url)): \(shown(failure.error.message))\(advice)"
      let isOfToken = !isDenied && failure.error.code == .unauthenticated
      throw Refusal(reason: reason, isTemporary: !isDenied, isOfToken: isOfToken)
    }
  }

  /// Makes a linearizable read, which a member answers only with a quorum and all committed data.
  @discardableResult
  func catchUp(at url: String) throws -> ResponseHeader {
    let request = RangeRequest.with { ($0.key, $0.countOnly) = ([0], true) }
    let header = try call(request, at: url, Self.probe).header ?? ResponseHeader()
    if let id, header.clusterID != id {
      throw Refusal(
        reason:
          "\(shown(url)) is of cluster \(hexadecimal(header.clusterID)), and this member is of "
          + "\(hexadecimal(id)); check --endpoints. If this member was restored or started without "
          + "the others, and you do not need its data, run `assay member set-aside DIR` first, and "
          + "give --name"
      )
    }
    return header
  }

  /// Returns the members in the order of their ids, as a member with a quorum lists them.
  func members() throws -> [ClusterMember] {
    var reasons: [String] = []
    for (place, url) in endpoints.enumerated() {
      do {
        id = try catchUp(at: url).clusterID
        let members = try call(MemberListRequest(), at: url).members
        endpoints.insert(endpoints.remove(at: place), at: 0)
        return members.sorted { $0.id < $1.id }
      } catch let refusal as Refusal where refusal.isTemporary {
        reasons.append(refusal.reason)
      }
    }
    let usesTLS = endpoints.contains { $0.hasPrefix("https:") }
    throw Refusal(
      reason: "no other member answers with a quorum (\(reasons.joined(separator: "; ")))"
        + (usesTLS ? "; if they run, check --cacert, --cert and --key" : ""),
      isTemporary: true
    )
  }

  /// Returns who calls the member that is replaced, once ``members()`` has found a voter.
  ///
  /// A learner authenticates nobody, but accepts the token of a voter. That must be a new one: a
  /// simple token is known only where its entry was applied, and is in no snapshot.
  ///
  /// > Source: `isRPCSupportedForLearner` in `server/etcdserver/api/v3rpc/util.go`, in etcd.
  func guest() throws -> CallOptions.Caller {
    guard let user = try host.user() else { return .token(nil) }
    let login = AuthenticateRequest.with { ($0.name, $0.password) = user }
    switch try host.result(of: login, at: endpoints[0], CallOptions(as: .token(nil))) {
    case .success(let answer): return .token(answer.token)
    case .failure(let failure) where failure.error.code == .failedPrecondition: return .token(nil)
    case .failure(let failure):
      throw Refusal(
        reason: "\(shown(endpoints[0])): \(shown(failure.error.message))",
        isTemporary: true
      )
    }
  }

  /// Returns the status of whatever answers at a URL, or why nothing does.
  func status(at url: String, as caller: CallOptions.Caller = .client) throws
    -> Result<StatusResponse, Refusal>
  {
    do {
      let status = try call(StatusRequest(), at: url, CallOptions(Self.probe.timeLimit, as: caller))
      answered[url] = status.header?.memberID
      return .success(status)
    } catch let refusal as Refusal where refusal.isTemporary {
      return .failure(refusal)
    }
  }

  /// Returns where a member answers, or the errors at the URLs that were tried.
  func find(_ member: ClusterMember, at urls: [String], as caller: CallOptions.Caller = .client)
    throws -> Result<RunningMember, Refusal>
  {
    var (tried, reasons) = (Set<String>(), [String]())
    for url in urls.filter({ answered[$0] == member.id }) + urls where tried.insert(url).inserted {
      switch try status(at: url, as: caller) {
      case .success(let status)
      where status.header?.memberID == member.id && status.header?.clusterID == id:
        return .success(RunningMember(member: member, url: url, status: status, caller: caller))
      case .success: continue
      case .failure(let refusal): reasons.append(refusal.reason)
      }
    }
    let errors = reasons.isEmpty ? "" : " (\(reasons.joined(separator: "; ")))"
    return .failure(Refusal(reason: "\(member.title) does not answer\(errors)", isTemporary: true))
  }

  /// Returns each of some voters, once it has applied all that is committed.
  func reach(_ voters: [ClusterMember]) throws -> [RunningMember] {
    try voters.map { voter in
      let urls = endpoints.filter(voter.clientURLs.contains) + endpoints + voter.clientURLs
      let found = try find(voter, at: urls).mapError { refusal in
        Refusal(
          reason: refusal.reason + ", and etcd adds no member while another is down; start it, "
            + "name its URL in --endpoints, or remove it from the cluster",
          isTemporary: true
        )
      }.get()
      try catchUp(at: found.url)
      return found
    }
  }
}

/// A member that has answered.
struct RunningMember {
  /// What the cluster knows of it.
  let member: ClusterMember
  /// Where it has answered.
  let url: String
  /// Its answer.
  let status: StatusResponse
  /// Whom it has answered.
  let caller: CallOptions.Caller

  /// Whether it took itself for the leader.
  var isLeader: Bool { status.leader == member.id }
}

extension ClusterMember {
  /// The name, or the id if the member has never started.
  var nameOrID: String { name.isEmpty ? hexadecimal(id) : name }
  /// The same for a terminal.
  var title: String { shown(nameOrID) }
}
