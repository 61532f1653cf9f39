internal import EtcdMessages

extension ScriptPlayer {
  /// Waits until each watch has its last event, and checks the guarantees one by one.
  func checkWatches() throws {
    guard !watches.isEmpty else { return }
    let owed = watches.map(events)
    trial.law = .reliable
    try stream.wait {
      zip(watches, owed).allSatisfy { stream.batches(of: $0.id).joined().count >= $1.count }
    }
    for (watch, events) in zip(watches, owed) { try check(watch, against: events) }
  }

  /// Returns the events of the model that a watch must get.
  private func events(of watch: OpenWatch) -> [Event] {
    let request = watch.request
    let keys = KeyInterval(key: request.key, rangeEnd: request.rangeEnd)
    let before = request.startRevision == 0 ? watch.creation : request.startRevision - 1
    return model.events.compactMap { event in
      guard serverRevision(event.revision) > before, keys.contains(event.kv?.key ?? []),
        !request.filters.contains(event.type == .put ? .noPut : .noDelete)
      else { return nil }
      var event = event
      if !request.prevKV { event.prevKV = nil }
      return event
    }
  }

  private func check(_ watch: OpenWatch, against owed: [Event]) throws {
    let batches = stream.batches(of: watch.id)
    let events = Array(batches.joined())
    let (names, owedNames) = (events.map(observed.name), owed.map(expected.name))
    func require(_ law: APILaw, _ holds: Bool) throws {
      trial.law = law
      let responses = batches.map { "[" + observed.list($0.map(observed.name)) + "]" }
      try trial.require(holds, observed.list(responses), expected: observed.list(owedNames))
    }
    if events.count > 1 {
      try require(.unique, Set(names).count == names.count)
      try require(
        .ordered,
        zip(events, events.dropFirst()).allSatisfy { $0.revision <= $1.revision }
      )
    }
    if Set(events.map(\.revision)).count < events.count {
      let ends = zip(batches, batches.dropFirst())
      try require(.atomic, ends.allSatisfy { $0.last?.revision != $1.first?.revision })
    }
    if !Set(names).isSubset(of: owedNames) { try require(.events, false) }
    for (event, name) in zip(owed, owedNames) {
      let isPast = serverRevision(event.revision) <= watch.creation
      try require(isPast ? .resumable : .reliable, names.contains(name))
    }
    trial.law = .events
    for (event, right) in zip(events, owed) { try trial.expect(observed(event), expected(right)) }
  }
}
