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
      let codes: [StatusCode] = [.permissionDenied, .unauthenticated, .invalidArgument]
      let isDenied = codes.contains(failure.error.code) || failure.needsNewToken
      let advice = isDenied ? "; give --user root with its password, or its certificate" : ""
      let reason = "\(shown(url)): \(shown(failure.error.message))\(advice)"
      throw Refusal(reason: reason, isTemporary: !isDenied)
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

  /// Returns the status of whatever answers at a URL; nil if nothing does.
  func status(at url: String) throws -> StatusResponse? {
    do {
      let status = try call(StatusRequest(), at: url, Self.probe)
      answered[url] = status.header?.memberID
      return status
    } catch let refusal as Refusal where refusal.isTemporary {
      return nil
    }
  }

  /// Returns where a member answers, and its status; nil if it does not.
  func find(_ member: ClusterMember, at urls: [String]) throws -> (
    url: String, status: StatusResponse
  )? {
    var tried: Set<String> = []
    for url in urls.filter({ answered[$0] == member.id }) + urls where tried.insert(url).inserted {
      guard let status = try status(at: url) else { continue }
      if status.header?.memberID == member.id, status.header?.clusterID == id {
        return (url, status)
      }
    }
    return nil
  }

  /// Returns the URL of each of some voters, once it has applied all that is committed.
  func reach(_ voters: [ClusterMember]) throws -> [String] {
    try voters.map { voter in
      guard let url = try find(voter, at: endpoints + voter.clientURLs)?.url else {
        throw Refusal(
          reason: "\(voter.title) does not answer, and etcd adds no member while another is down; "
            + "start it, name its URL in --endpoints, or remove it from the cluster",
          isTemporary: true
        )
      }
      try catchUp(at: url)
      return url
    }
  }

  /// Compares the hash of the keys at one URL with those of the voters that run the same release.
  ///
  /// - Returns: The revision, the number of members that were compared, and those that differ.
  func compareHashes(at url: String, with voters: [ClusterMember], seconds: Int) throws
    -> (revision: Int64, count: Int, differing: [ClusterMember])
  {
    let limit = CallOptions(.milliseconds(Int64(seconds) * 1_000))
    try catchUp(at: url)
    let version = try call(StatusRequest(), at: url).version
    let own = try call(HashKVRequest(), at: url, limit)
    let revision = own.header?.revision ?? 0
    // Older releases refuse to hash at the revision of the last compaction, unless it is given as 0.
    let request = HashKVRequest.with { $0.revision = revision > own.compactRevision ? revision : 0 }
    var (count, differing) = (0, [ClusterMember]())
    for (voter, url) in zip(voters, try reach(voters)) {
      guard try call(StatusRequest(), at: url).version == version else { continue }
      let other = try call(request, at: url, limit)
      guard other.compactRevision == own.compactRevision,
        request.revision > 0 || other.header?.revision == revision
      else { throw Refusal(reason: "\(voter.title) is at another compaction", isTemporary: true) }
      count += 1
      if other.hash != own.hash { differing.append(voter) }
    }
    return (revision, count, differing)
  }
}

extension ClusterMember {
  /// The name, or the id if the member has never started.
  var nameOrID: String { name.isEmpty ? hexadecimal(id) : name }
  /// The same for a terminal.
  var title: String { shown(nameOrID) }
}
