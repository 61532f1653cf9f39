import Environment
package import PropertyTesting

/// Laws of the write-ahead log and of the snapshot files.
package enum LogLaws {
  /// After a crash at any write, a start finds everything that was synced, and a prefix of the rest.
  ///
  /// Covers WAL-4 to WAL-13.
  package static func durability() -> Law {
    Law(
      "a log loses nothing that was synced, and keeps the order of the rest",
      cases: 400,
      reaching: [
        "a crash lost records", "entries were replaced", "something was saved during a sync",
        "the power failed during a start", "the power failed in a call", "a call was refused",
        "a snapshot was not confirmed", "a snapshot replaced entries", "the process was killed",
      ]
    ) { choices in
      let run = try LogRun(choices)
      try choices.steps(1...4) { _ in
        run.planFault()
        do {
          try choices.steps(0...12) { _ in try run.step() }
          if choices.chance(1, in: 4) { return try run.restart() }
          try choices.hold(!run.files.hasFailed, "the log has hidden an error")
        } catch  where run.isFault(error) {
          try run.checkRefusal()
        }
        try run.crashAndStart()
      }
    }
  }

  /// Only a torn write is cut off; all other damage is in records that were acknowledged.
  ///
  /// Covers WAL-8 and WAL-9.
  package static func damage() -> Law {
    Law(
      "a log with a changed record or a lost segment is refused, and left as it is",
      cases: 100,
      reaching: ["a segment was lost"]
    ) { choices in
      let run = try LogRun(choices)
      try choices.steps(0...12) { _ in try run.step() }
      try run.damageAndStart()
    }
  }

  /// After a crash at any write, a start finds the snapshots and databases that were saved.
  ///
  /// Covers SNAP-4 and SNAP-7.
  package static func snapshots() -> Law {
    Law(
      "a member loses no snapshot that was saved, and loads the newest that is whole",
      cases: 2_000,
      reaching: ["a snapshot was damaged", "a crash left a part of a file", "a save was refused"]
    ) { choices in
      let run = SnapRun(choices)
      try choices.steps(1...4) { _ in
        if choices.chance(2, in: 3) { run.files.losePower(at: choices.int(in: 1...12)) }
        do {
          try choices.steps(0...8) { _ in try run.step() }
        } catch  where run.isPowerFailure(error) {
          choices.note("the power fails")
        }
        try run.crashAndStart()
      }
    }
  }
}
