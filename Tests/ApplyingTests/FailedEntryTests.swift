import BackendStore
import ByteCoding
import Environment
import EtcdMessages
import ProtoWire
import SchemaFormat
import TestRunning
import Testing

@testable import Applying

@Suite(.deadline)
struct FailedEntryTests {
  /// The store ends the critical section of a write that fails, so a server can stop in order.
  @Test func `a member whose database refuses a write can still be closed`() throws {
    let machine = try StateMachine(in: InMemoryFileSystem(), path: "db", ApplyOptions())
    try machine.backend.write { batch throws(BackendError) in try batch.deleteBucket(.key) }
    let put = PutRequest.with { ($0.key, $0.value) = (Array("key".utf8), Array("value".utf8)) }
    let data = InternalRaftRequest(.put(put)).encoded(as: .gogo)
    let bytes = Entry(term: 1, index: 1, data: data).encoded(as: .gogo)
    let entry = try EntryView(decoding: bytes.rawSpan)
    #expect(throws: ApplyError.self) {
      try machine.apply(entry, data.rawSpan, isAnswered: false)
    }
    try machine.backend.close()
  }
}
