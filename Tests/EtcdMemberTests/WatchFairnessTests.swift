import Environment
import EtcdMessages
import MemberDriver
import ProtoWire
import TestRunning
import Testing
import WatchCore

@testable import EtcdMember

@Suite(.deadline)
struct WatchFairnessTests {
  @Test(arguments: [3, 4, 7])
  func `streams with large responses take turns at the readers`(streamCount: Int) throws {
    let lone = try LoneMember(in: InMemoryFileSystem(), "") {
      ($0.segmentByteCount, $0.foregroundRowCountMax, $0.backgroundReadCountMax) = (64 << 10, 1, 2)
    }
    let member = lone.member
    let create = WatchCreateRequest.with { ($0.key, $0.rangeEnd, $0.prevKV) = ([0], [0], true) }
    let streams = (0..<streamCount).map { _ in member.openWatchStream() }
    for stream in streams { member.handle(.with { $0.request = .create(create) }, on: stream) }
    let puts = [[1], [2]].map { key in RequestOp(.put(.with { $0.key = key })) }
    for _ in 0..<20 { _ = try lone.ask(.request(.txn(.with { $0.success = puts }))) }

    var responseCounts = Dictionary(uniqueKeysWithValues: streams.map { ($0, 0) })
    for _ in 0..<15 {
      lone.holdsReaders = true
      for stream in member.takeReadyWatchStreams() {
        while member.nextWatchResponse(on: stream) != nil { responseCounts[stream]? += 1 }
      }
      lone.pass(0)
      lone.releaseThreads()
    }
    // Two readers serve two streams in each round; no response is ready in the first round.
    let roundsPerTurn = (streamCount + 1) / 2
    #expect(responseCounts.values.allSatisfy { $0 >= 14 / roundsPerTurn }, "\(responseCounts)")
  }
}
