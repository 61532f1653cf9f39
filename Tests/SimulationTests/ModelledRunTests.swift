internal import Foundation
internal import Simulation
import TestRunning
import Testing

/// The traces for etcd's TLA+ specification; `Tools/check tla` lets TLC judge them.
@Suite(.deadline)
struct ModelledRunTests {
  /// The fields of a line that these tests read.
  private struct Line: Decodable {
    struct Message: Decodable, Hashable {
      var type, from, to: String
      var term, index, entries, commit: Int
      var reject: Bool
    }

    struct Event: Decodable {
      var name, nid: String
      var msg: Message?
    }

    var event: Event
  }

  private static func run(_ seed: UInt64) throws -> ModelledRun {
    try ModelledRun(RaftSimulation(stepCount: 50), seed: seed)
  }

  private static func events(_ seed: UInt64) throws -> [Line.Event] {
    try run(seed).trace.split(separator: 10).map {
      try JSONDecoder().decode(Line.self, from: Data($0)).event
    }
  }

  @Test func `a seed gives the same trace, and another seed another one`() throws {
    #expect(try Self.run(1).trace == Self.run(1).trace && Self.run(1).trace != Self.run(2).trace)
  }

  @Test func `a few runs have elections, restarts, snapshots and changes, and none ends early`()
    throws
  {
    var sum = ClusterStatistics()
    for run in try (0..<20).map(Self.run) {
      #expect(run.verdict == nil)
      sum += run.statistics
    }
    #expect(
      sum.elections > 40 && sum.crashes > 20 && sum.restores > 5 && sum.changes > 20,
      "\(sum)"
    )
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `a message arrives at most once, and only after a Ready of its sender`(seed: UInt64) throws {
    var (pending, inTransit) = ([String: [Line.Message]](), [Line.Message]())
    for event in try Self.events(seed) {
      if event.name == "InitState" { pending[event.nid] = [] }
      if event.name == "Ready" { inTransit += pending.updateValue([], forKey: event.nid) ?? [] }
      guard let message = event.msg else { continue }
      if event.name.hasPrefix("Send") {
        pending[event.nid, default: []].append(message)
      } else {
        inTransit.remove(at: try #require(inTransit.firstIndex(of: message), "\(message)"))
      }
    }
  }
}
