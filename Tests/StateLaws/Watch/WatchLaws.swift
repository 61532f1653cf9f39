import EtcdMessages
package import PropertyTesting
import ProtoWire
import WatchCore

/// Laws of the watchers.
///
/// The items of features.md, section 10, and the laws that check them:
///
/// | item | law |
/// |---|---|
/// | W-1 W-5 one stream, creation before events | ``guarantees()`` |
/// | W-2 W-3 W-4 create, refuse, cancel | ``guarantees()``; `WatchTests` for refusals |
/// | W-6 progress, ticked and requested | ``guarantees()`` |
/// | W-7 W-16 compacted start | ``guarantees()`` |
/// | W-8 filters, previous pairs | ``guarantees()`` |
/// | W-10 W-12…W-15 W-17 groups, batches, victims | ``guarantees()`` |
/// | W-11 interval tree | ``tree()`` |
/// | W-18 cancel wherever the watcher is | ``guarantees()`` |
/// | W-20 restore | ``guarantees()``, ``store()`` |
/// | W-15 history as rows have it | ``store()`` |
/// | W-9 W-14 W-19 periods, ids, revocations | `WatchTests`; the caller of the store |
package enum WatchLaws {
  /// All laws.
  package static let all: [Law] = [guarantees(), store(), ids(), tree()]

  /// Returns the law that watchers receive exactly the events they asked for.
  ///
  /// The guarantees are Ordered, Unique, Atomic, Reliable, Bookmarkable and Resumable. They must
  /// hold with tiny buffers and during writes, compactions, cancellations, reconnects and restores.
  package static func guarantees() -> Law {
    Law(
      "watchers are told what the list of all events says, once, in order and whole",
      cases: 1_200,
      reaching: [
        "victim", "compacted", "restored with watchers", "resumed", "fragments",
        "a stream broke between fragments", "progress of all",
        "progress of one", "several batches", "future start",
      ]
    ) { choices in
      var world = WatchWorld(choices)
      let actions = choices.swarm(WatchWorld.Action.allCases, atLeast: 9).map {
        (weight: $0.weight, value: $0)
      }
      try choices.steps(1...60) { _ in
        try world.step(choices.weighted(actions), choices)
        try world.checkInvariants()
      }
      try world.finish(choices)
    }
  }

  /// Returns the same law for a real store with buffered writes and batched compactions.
  package static func store() -> Law {
    Law(
      "what watchers are told from the rows of a database is what its transactions did",
      cases: 600,
      reaching: ["from the compact revision on", "told from history"]
    ) { choices in
      let world = try StoreWatchWorld(choices)
      let actions: [(weight: Int, value: StoreWatchWorld.Action)] = [
        (5, .write), (3, .create), (2, .take), (2, .sync), (2, .compact), (2, .compactBatch),
        (1, .commit), (1, .restore),
      ]
      try choices.steps(1...30) { _ in try world.step(choices.weighted(actions), choices) }
      try world.finish(choices)
    }
  }

  /// Returns the law that the watchers of a stream have different ids (W-9).
  package static func ids() -> Law {
    Law("a watcher gets the id that it asks for, or else the next free one", cases: 500) {
      choices in
      var store = WatchableStore(revision: 1)
      let stream = store.openStream()
      var (used, next): (Set<Int64>, Int64) = ([], 0)
      try choices.steps(1...20) { _ in
        let id = choices.bool() ? Int64(choices.element(of: 1...5)) : 0
        var isAnswered = true
        if choices.chance(1, in: 5) {
          choices.note("cancel \(id)")
          isAnswered = used.remove(id) != nil
          try choices.equal(
            store.cancel(WatchID(id), on: stream),
            isAnswered,
            "whether it was there"
          )
        } else {
          choices.note("create \(id)")
          let wanted = id == 0 ? (next...).first { !used.contains($0) } ?? 0 : id
          if id == 0 { next = wanted + 1 }
          let found = store.create(.with { ($0.key, $0.watchID) = ([1], id) }, on: stream)
          try choices.equal(found?.rawValue, used.insert(wanted).inserted ? wanted : nil, "its id")
        }
        try choices.equal(store.takeReadyStreams(), isAnswered ? [stream] : [], "streams to read")
        try store.checkInvariants()
      }
    }
  }

  /// Returns the law that the interval tree finds the same ranges as a list (W-11).
  package static func tree() -> Law {
    Law("a key is found in the ranges it lies in, however they came and went", cases: 360) {
      choices in
      var tree = IntervalTree<Int>()
      var list: [[[UInt8]?]: Int] = [:]
      try choices.steps(1...60) { number in
        let first = [choices.integer(in: 0x61...UInt8(0x6c))]
        let length = choices.integer(in: 1...UInt8(6))
        let end = choices.chance(1, in: 8) ? nil : [first[0] + length]
        if choices.chance(2, in: 5), !list.isEmpty {
          let ranges = list.keys.sorted { "\($0)" < "\($1)" }
          let range = choices.element(of: ranges)
          choices.note("remove \(range)")
          tree.remove(first: range[0] ?? [], end: range[1])
          list[range] = nil
        } else {
          choices.note("insert \(first), \(String(describing: end)): \(number)")
          tree.insert(number, first: first, end: end)
          list[[first, end]] = number
        }
        try tree.checkInvariants()
        try choices.equal(tree.count, list.count, "ranges in the tree")
        for byte in UInt8(0x60)...0x74 {
          var found: [Int] = []
          tree.stab([byte]) { found.append($0) }
          let expected = list.filter { range, _ in
            WatchRange.range(first: range[0] ?? [], end: range[1]).contains([byte])
          }
          try choices.equal(found.sorted(), expected.values.sorted(), "ranges of \([byte])")
        }
      }
    }
  }
}
