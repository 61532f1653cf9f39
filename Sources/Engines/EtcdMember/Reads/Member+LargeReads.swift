internal import Applying
internal import BackendStore
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore

// Reads of keys. The member looks them up in the index and reads the first rows. Another thread reads
// the rest from a read transaction of its own, while writes and small reads continue.
//
// > Source: features.md MV-9, BE-11.
extension Member {
  /// Answers a range, or a transaction that only reads.
  func answer(
    _ call: CallID,
    _ request: InternalRaftRequest.Request,
    of read: WaitingRead
  ) throws(MemberError) {
    observer?.workBegan()
    let (store, start) = (store, now)
    let counts = store.counts
    let planned = try withState { () throws(ApplyError) in
      try machine.read(request, by: read.user, costMax: 8 * options.foregroundRowCountMax)
    }
    readyReads.charge(keyCount: 1 + (store.counts.readCost - counts.readCost) / 8)
    let waited = options.requestMilliseconds - read.deadline.milliseconds(since: now)
    switch planned {
    case .failure(let refusal):
      observer?.workEnded(.read(request, .failure(refusal)))
      observer?.clientWaited(milliseconds: waited)
      answer(call, .failure(.refused(refusal)))
    case .success(.finished(let response)):
      observer?.workEnded(.read(request, .success(response)))
      observer?.clientWaited(milliseconds: waited)
      answer(call, .applied(response))
    case .success where !readers.admitsCall:
      store.counts = counts
      readyReads.addLarge(read)
    case .success(let rest):
      try finish(rest, for: call) { member, response in
        member.report(.read(request, .success(response)), since: start)
        member.observer?.clientWaited(milliseconds: waited)
        member.answer(call, .applied(response), at: response.revision)
      }
    }
  }

  /// Answers with the hash of the keys at a revision.
  func answer(_ call: CallID, withHashAt asked: Int64, of read: WaitingRead) throws(MemberError) {
    guard readers.admitsCall else { return readyReads.addLarge(read) }
    let hash: PlannedRead<KeyValueHash>
    do throws(KVError) {
      hash = try store.planHashKV(at: asked)
    } catch .refused(let refusal) {
      return answer(call, .failure(.refused(.kv(refusal))))
    } catch {
      throw .store(error)
    }
    try finish(hash, for: call) { [revision] member, hash in
      member.answer(call, .hashKV(hash.response(at: revision)), at: revision)
    }
  }

  /// Reads the remaining rows of a read on another thread, then calls `done` on the member's.
  func finish<Value>(
    _ read: PlannedRead<Value>,
    for call: CallID? = nil,
    _ done: @escaping (Member, Value) -> Void
  ) throws(MemberError) {
    switch read {
    case .finished(let value): done(self, value)
    case .unfinished(let rest):
      let rows = try Result(catching: backend.beginBackgroundRead).mapError(MemberError.backend)
        .get()
      let work = BackgroundWork(for: call) { () throws(KVError) in
        try rest(rows)
      } completion: { member, result throws(MemberError) in
        try member.withStore { _ throws(MemberError) in
          try Result(catching: rows.end).mapError(MemberError.backend).get()
        }
        done(member, try result.mapError(MemberError.store).get())
      }
      readers.add(work)
      effects.append(.read(work))
    }
  }

  /// Waits for a read of another thread, and passes on its result.
  func completeRead(_ work: BackgroundWork) throws(MemberError) {
    try work.complete(for: self)
    readers.remove(work)
  }

  /// Continues with the reads and watch streams that have waited for the store or for a reader.
  func resumeReads() throws(MemberError) {
    guard !isStoreBusy else { return }
    postponedStreams.resume()
    while readers.admitsCall, let read = readyReads.nextLarge {
      try answer(read)
      readyReads.removeNextLarge()
    }
    try answerReadyReads()
  }
}
