import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import Histories
import TestRunning
import TestSupport
import Testing
import WALFormat

@Suite(.deadline)
struct MovedCommitTests {
  /// The records that overwrite entries 2 and 3 are damaged, and a later hard state is misplaced.
  @Test func `a misdirected hard state does not commit the overwritten entries after it`() throws {
    var log = SmallLog()
    log.append(snapshot: 0, term: 0)
    log.append(1, term: 2)
    log.append(state: HardState(term: 2, vote: 7, commit: 1))
    log.append(state: HardState(term: 3, vote: 7, commit: 4))
    for index in UInt64(2)...3 { log.append(index, term: 2) }
    for index in UInt64(2)...4 { log.append(index, term: 3) }
    log.append(state: HardState(term: 3, vote: 7, commit: 4))
    var bytes = log.encoder.preallocated(to: 1 << 14)
    // The first byte of a frame is the length of a short record, whose data is at its end.
    for frame in log.encoder.frameOffsets.suffix(4).prefix(2) {
      bytes[frame + 7 + Int(bytes[frame])] ^= 1
    }
    let path = "wal/0000000000000000-0000000000000000.wal"
    let read = try LogFacts(segment: path, on: InMemoryFileSystem([path: bytes]))
    #expect(read.entries.map(\.term) == [2, 2, 2, 3])
    #expect(read.committed == [1...1, 4...4])
  }
}
