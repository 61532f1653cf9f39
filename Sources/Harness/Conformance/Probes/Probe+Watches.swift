internal import ClientEngine
internal import EtcdMessages
internal import ProtoWire

extension Probe {
  static let bookmarkable = Probe(.bookmarkable) { trial in
    try trial.begin()
    let revision = try trial.put("a")
    let stream = RecordedWatches(trial)
    func isProgress(_ response: WatchResponse) -> Bool {
      response.events.isEmpty && !response.created
    }
    stream.send(.create(trial.watch(from: revision)))
    stream.send(.progress(WatchProgressRequest()))
    try stream.response("the event") { !$0.events.isEmpty }
    let early = stream.responses.prefix { $0.events.isEmpty }.filter(isProgress)
    let reported = early.compactMap(\.header?.revision).max() ?? 0
    try trial.require(
      reported < revision,
      "progress to \(trial.shell.text(revision: reported)), then the event of that revision",
      expected: "the event first"
    )
    stream.send(.progress(WatchProgressRequest()))
    guard try trial.wait(2_000, until: { stream.responses.contains(where: isProgress) }) else {
      throw NotApplicable(reason: "the server does not answer progress requests")
    }
    let highest = stream.responses.filter(isProgress).compactMap(\.header?.revision).max() ?? 0
    let next = try trial.put("a")
    try trial.require(
      highest < next,
      "progress to \(trial.shell.text(revision: highest))",
      expected: "less than the next change, \(trial.shell.text(revision: next))"
    )
  }

  static let watchIDs = Probe(.watchIDs) { trial in
    let stream = RecordedWatches(trial)
    func text(_ answer: WatchResponse) -> String {
      answer.canceled ? "refused: \(answer.cancelReason)" : "watch \(answer.watchID)"
    }
    var (chosen, empty) = (trial.watch(), trial.watch())
    (chosen.watchID, empty.rangeEnd) = (7, empty.key)
    try trial.expect(text(stream.create(chosen)), "watch 7")
    try trial.expect(
      text(stream.create(chosen)),
      "refused: mvcc: duplicate watch ID provided on the WatchStream"
    )
    try trial.expect(text(stream.create(empty)), "refused: mvcc: watcher range is empty")
    let other = try stream.create(trial.watch())
    try trial.require(!other.canceled && other.watchID != 7, text(other), expected: "a new ID")
    stream.send(.cancel(.with { $0.watchID = 7 }))
    try stream.response("the end of watch 7") { $0.canceled && !$0.created && $0.watchID == 7 }
    // By the second event, the first would have reached the canceled watch.
    for _ in 0..<2 {
      let revision = try trial.put("a")
      try stream.response("the event for the other watch") {
        $0.watchID == other.watchID && $0.events.last?.revision == revision
      }
    }
    try trial.require(stream.batches(of: 7).isEmpty, "events for watch 7", expected: "none")
  }

  static let fragments = Probe(.fragments) { trial in
    try trial.begin()
    let value = [UInt8](repeating: 0, count: trial.run.options.requestByteCountMax / 2)
    let names = ["a", "b", "c", "d"]
    let last = try names.map { try trial.put($0, value) }.max() ?? 0
    let stream = RecordedWatches(trial)
    var request = trial.watch(from: last &+ 1)
    (request.fragment, request.prevKV) = (true, true)
    let id = try stream.create(request).watchID
    try trial.call(DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (trial.key(""), trial.end) })
    try stream.response("a last fragment") { !$0.events.isEmpty && !$0.fragment }
    let parts = stream.responses.filter { $0.watchID == id && !$0.events.isEmpty }
    let events = parts.prefix(parts.prefix(while: \.fragment).count + 1).flatMap(\.events)
    try trial.require(
      events.map(\.kv?.key) == names.map(trial.key)
        && events.allSatisfy { $0.prevKV?.value == value },
      "previous values of \(events.map { $0.prevKV?.value.count ?? 0 }) bytes",
      expected: "\(names.count) deletions in order, each with \(value.count) bytes"
    )
  }

  static let compactedWatch = Probe(.compactedWatch) { trial in
    let revision = try trial.compactAtDeletion()
    let stream = RecordedWatches(trial)
    try stream.create(trial.watch(from: revision &- 1))
    let answer = try stream.response("the end of the watch") { $0.canceled || !$0.events.isEmpty }
    try trial.expect(
      "\(answer.events.count) events, compacted at \(trial.shell.text(revision: answer.compactRevision))",
      "0 events, compacted at \(trial.shell.text(revision: revision))"
    )
  }

  static let oldestRevision = Probe(.oldestRevision) { trial in
    let revision = try trial.compactAtDeletion()
    try trial.put("b")
    let stream = RecordedWatches(trial)
    try stream.create(trial.watch(from: revision))
    let first = try stream.response("events") { $0.canceled || !$0.events.isEmpty }.events.first
    try trial.expect(
      first.map(AnswerText(shell: trial.shell).name) ?? "the end of the watch",
      "DELETE \(trial.shell.word(trial.key("a"))) at \(trial.shell.text(revision: revision))"
    )
  }
}

extension Trial {
  /// A watch of all keys of the trial.
  func watch(from revision: Int64 = 0) -> WatchCreateRequest {
    .with { ($0.key, $0.rangeEnd, $0.startRevision) = (key(""), end, revision) }
  }

  /// Puts and deletes a key, compacts at the deletion, and returns that revision.
  fileprivate func compactAtDeletion() throws -> Int64 {
    guard run.compacts else { throw NotApplicable(reason: Self.noCompaction) }
    try begin()
    try put("a")
    let revision = try call(DeleteRangeRequest.with { $0.key = key("a") }).header?.revision ?? 0
    try call(CompactionRequest.with { ($0.revision, $0.physical) = (revision, true) })
    return revision
  }
}
