internal import Applying
internal import AuthCore
internal import ByteCoding
internal import ClusterState
internal import EtcdMember
internal import EtcdMessages
internal import MVCCStore
internal import RaftCore
internal import SchemaFormat
internal import SystemIO

/// Writes what happens to a member into the server's log, with etcd's messages and field names.
///
/// > Source: drop-in.md §3; the logs of etcd 3.5.1 and 3.8.0-alpha.0.
final class MemberLog {
  private typealias Fields = KeyValuePairs<String, JSONValue>

  private let log: ServerLog
  private let options: MemberOptions
  private let id: UInt64
  private let clusterID: UInt64
  private let databasePath: String
  /// Runs since the last compaction was applied, or else since the start.
  private var compaction = Stopwatch()
  /// The running defragmentation, and the database before it.
  private var defragmentation: (watch: Stopwatch, before: StoreNumbers)?
  /// The running transfer of leadership.
  private var transfer: (watch: Stopwatch, target: UInt64)?

  /// Begins the log of a member with the state in which it has started.
  init(_ log: ServerLog, _ member: Member, in directory: String, isRestart: Bool) {
    (self.log, options, id, clusterID) = (log, member.options, member.id, member.clusterID)
    databasePath = directory + "/member/snap/db"
    log(.info, "opened backend db", ["path": .string(databasePath)])
    if isRestart {
      withIDs("restarting local member", ["commit-index": .integer(member.summary.committed)])
    } else {
      withIDs("starting local member")
    }
    log(.info, "kvstore restored", ["current-rev": .integer(member.storeNumbers.revision)])
    withIDs("starting etcd server", ["local-server-version": .string("\(options.release)")])
  }

  /// Writes the line of an event, if it has one.
  func write(_ event: MemberEvent) {
    switch event {
    case .raft(let event): write(event)
    case .leaderChanged(let leader, let term, let previous): write(leader, term, after: previous)
    case .transferBegan(let target): writeTransfer(to: target)
    case .published: writePublication()
    case .membershipChanged(let change): write(change)
    case .membershipChangeRefused(let request, let error): write(request, error)
    case .promotionChecked(let check): write(check)
    case .versionChanged(let version, nil):
      withIDs("set initial cluster version", ["cluster-version": .string(version.majorMinor)])
    case .versionChanged(let version, let old?):
      let (old, new) = (old.majorMinor, version.majorMinor)
      withIDs("updated cluster version", ["from": .string(old), "to": .string(new)])
    case .downgraded(let version):
      log(.info, "the cluster has been downgraded", ["cluster-version": .string(version)])
    case .administered(.alarm(let request), .alarm(let response)): write(request, response)
    case .administered(let request, _): writeAuth(request)
    case .loginFailed(let user): log(.info, "invalid password", ["user-name": .string(user)])
    case .readIndexRetried: log(.warn, "waiting for ReadIndex response took too long, retrying")
    case .readIndexTimedOut:
      log(
        .warn,
        "timed out waiting for read index response (local node might have slow network)",
        ["timeout": .milliseconds(options.requestMilliseconds)]
      )
    case .snapshotSaved(let index):
      let text = options.release.minor < 6 ? "saved snapshot" : "saved snapshot to disk"
      log(.info, text, ["snapshot-index": .integer(index)])
    case .logCompacted(let index):
      let level: ServerLog.Level = options.release.minor < 6 ? .info : .debug
      log(level, "compacted Raft logs", ["compact-index": .integer(index)])
    case .restoreBegan(let snapshot): write("applying snapshot", snapshot)
    case .restoreEnded(let snapshot): write("applied snapshot", snapshot)
    case .slowTransfer(let byteCount, let time):
      let fields: Fields = ["taking": .milliseconds(time), "bytes": .integer(byteCount)]
      log(.warn, "snapshotting taking too long to transfer", fields)
    case .purged(let path): log(.info, "purged", ["path": .string(path)])
    case .autoCompactionProposed(let revision):
      let mode = if case .periodic = options.autoCompaction { "periodic" } else { "revision" }
      log(.info, "starting auto \(mode) compaction", ["revision": .integer(revision)])
    case .compactionBegan(let revision):
      compaction = Stopwatch()
      log(.info, "compact tree index", ["revision": .integer(revision)])
    case .compactionFinished(let revision):
      let fields: Fields = [
        "compact-revision": .integer(revision), "took": .time(since: compaction),
      ]
      log(.info, "finished scheduled compaction", fields)
    case .defragmentationBegan(let before):
      defragmentation = (Stopwatch(), before)
      write("defragmenting", before)
    case .defragmentationEnded(let after): writeDefragmented(after)
    case .defragmentationFailed(let reason):
      log(.warn, "failed to defragment", ["error": .string(reason)])
    case .hashesDiffer(let own, let answer): write(own, answer)
    case .compactionHashesChecked: log(.info, "finished compaction hash check")
    }
  }

  /// Writes a line whose first fields are the ids of the cluster and of this member.
  private func withIDs(_ message: String, _ fields: Fields = [:], line: Int = #line) {
    let ids: Fields = ["cluster-id": .id(clusterID), "local-member-id": .id(id)]
    log.write(.info, message, Array(ids) + fields, line: line)
  }
}

// MARK: - Raft and members

extension MemberLog {
  private func write(_ event: RaftEvent) {
    let level: ServerLog.Level =
      switch event.level {
      case .debug: .debug
      case .info: .info
      case .warning: .warn
      case .error, .fatal: .error
      }
    if level >= log.level { log(level, event.text(of: id), ["logger": .string("raft")]) }
  }

  private func write(_ leader: UInt64, _ term: UInt64, after previous: UInt64) {
    let (old, new) = (hexadecimal(previous), hexadecimal(leader))
    let change =
      switch (previous, leader) {
      case (0, _): "elected leader \(new)"
      case (_, 0): "lost leader \(old)"
      case _: "changed leader from \(old) to \(new)"
      }
    log(
      .info,
      "raft.node: \(hexadecimal(id)) \(change) at term \(term)",
      ["logger": .string("raft")]
    )
    guard leader != 0, let (watch, target) = transfer.take(), target == leader,
      watch.seconds * 1_000 < Double(options.requestMilliseconds)
    else { return }
    log(
      .info,
      "leadership transfer finished",
      [
        "local-member-id": .id(id), "old-leader-member-id": .id(id),
        "new-leader-member-id": .id(leader), "took": .time(since: watch),
      ]
    )
  }

  private func writeTransfer(to target: UInt64) {
    transfer = (Stopwatch(), target)
    log(
      .info,
      "leadership transfer starting",
      [
        "local-member-id": .id(id), "current-leader-member-id": .id(id),
        "transferee-member-id": .id(target),
      ]
    )
  }

  private func writePublication() {
    let urls = options.clientURLs.joined(separator: " ")
    withIDs(
      "published local member to cluster through raft",
      ["local-member-attributes": .string("{Name:\(options.name) ClientURLs:[\(urls)]}")]
    )
  }

  private func write(_ change: MembershipChange) {
    func write(_ message: String, _ prefix: String, _ member: MemberRecord, urls: String = "urls") {
      let peerURLs = JSONValue.strings(member.peerURLs ?? [])
      withIDs(message, ["\(prefix)-id": .id(member.id), "\(prefix)-\(urls)": peerURLs])
    }
    switch change {
    case .added(let member): write("added member", "added-peer", member, urls: "peer-urls")
    case .promoted(let member): withIDs("promote member", ["promoted-member-id": .id(member.id)])
    case .updated(let member): write("updated member", "updated-remote-peer", member)
    case .removed(_, let member?): write("removed member", "removed-remote-peer", member)
    case .removed(_, nil): break
    }
  }

  private func write(_ check: PromotionCheck) {
    let fields: Fields = ["promoted-member-id": .id(check.memberID)]
    switch (check.wasStale, check.isInLog) {
    case (true, false): log(.warn, "Syncing member in v3store", fields)
    case (true, true): withIDs("Forcibly apply member promotion request in v3store", fields)
    case (false, _): withIDs("ignore already promoted member in v3store", fields)
    }
  }

  private func write(_ request: ClientRequest, _ error: ClientError) {
    let text = JSONValue.string(error.message)
    if case .promoteMember(let member) = request {
      return log(.warn, "failed to promote a member", ["member-id": .id(member), "error": text])
    }
    let reason: String
    switch error {
    case .notEnoughStartedMembers: reason = "not enough healthy members"
    case .unhealthy:
      reason = "local member has not been connected to all peers, reconfigure breaks active quorum"
    case _: return
    }
    let verb = if case .addMember = request { "add" } else { "remove" }
    let fields: Fields = ["local-member-id": .id(id), "error": text]
    log(.warn, "rejecting member \(verb) request; \(reason)", fields)
  }
}

// MARK: - The database

extension MemberLog {
  private func write(_ message: String, _ snapshot: EntryID) {
    let name = "incoming-leader-snapshot-"
    log(
      .info,
      message,
      [name + "index": .integer(snapshot.index), name + "term": .integer(snapshot.term)]
    )
  }

  private func write(_ message: String, _ database: StoreNumbers, _ more: Fields = [:]) {
    let fields: Fields = [
      "path": .string(databasePath), "current-db-size-bytes": .integer(database.byteCount),
      "current-db-size-in-use-bytes": .integer(database.byteCountInUse),
    ]
    log.write(.info, message, Array(fields) + more)
  }

  private func writeDefragmented(_ after: StoreNumbers) {
    guard let (watch, before) = defragmentation.take() else { return }
    let change = JSONValue.integer(after.byteCount - before.byteCount)
    let fields: Fields = ["current-db-size-bytes-diff": change, "took": .time(since: watch)]
    write("finished defragmenting directory", after, fields)
  }

  private func write(_ own: KeyValueHash, _ answer: HashAnswer) {
    log(
      .warn,
      "found different hash values from remote peer",
      [
        "local-member-id": .id(id), "local-member-revision": .integer(own.revision),
        "local-member-compact-revision": .integer(own.compactRevision),
        "local-member-hash": .integer(own.hash), "remote-peer-id": .id(answer.member),
        "remote-peer-hash": .integer(answer.response.hash),
      ]
    )
  }
}

// MARK: - Alarms, users and roles

extension MemberLog {
  private func write(_ request: AlarmRequest, _ response: AlarmResponse) {
    guard request.action != .get else { return }
    for alarm in response.alarms {
      log(
        .warn,
        request.action == .activate ? "alarm raised" : "alarm disarmed",
        ["alarm": .string("\(alarm.alarm)"), "from": .id(alarm.memberID)]
      )
    }
  }

  /// Writes a change of users or roles; never a password or its hash.
  private func writeAuth(_ request: InternalRaftRequest.Request) {
    func write(_ message: String, _ names: KeyValuePairs<String, String> = [:]) {
      log.write(.info, message, names.map { ($0, .string($1)) })
    }
    func text(_ key: [UInt8]) -> String { String(decoding: key, as: UTF8.self) }
    switch request {
    case .authEnable: write("enabled authentication")
    case .authDisable: write("disabled authentication")
    case .authUserAdd(let user): write("added a user", ["user-name": user.name])
    case .authUserDelete(let user): write("deleted a user", ["user-name": user.name])
    case .authUserChangePassword(let user):
      write("changed a password of a user", ["user-name": user.name])
    case .authUserGrantRole(let grant):
      write("granted a role to a user", ["user-name": grant.user, "added-role-name": grant.role])
    case .authUserRevokeRole(let user):
      write("revoked a role from a user", ["user-name": user.name, "revoked-role-name": user.role])
    case .authRoleAdd(let role): write("created a role", ["role-name": role.name])
    case .authRoleDelete(let role): write("deleted a role", ["role-name": role.role])
    case .authRoleGrantPermission(let grant):
      // etcd calls the role a user here.
      let kind = grant.perm.map { "\($0.permType)" } ?? ""
      write(
        "granted/updated a permission to a user",
        ["user-name": grant.name, "permission-name": kind]
      )
    case .authRoleRevokePermission(let role):
      write(
        "revoked a permission on range",
        ["role-name": role.role, "key": text(role.key), "range-end": text(role.rangeEnd)]
      )
    case _: break
    }
  }
}
