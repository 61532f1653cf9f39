import ByteCoding
import EtcdMessages
import GRPCFormat
import ProtoWire
import TestRunning
import Testing

@testable import ClientAPI

@Suite(.deadline)
struct JSONTests {
  private let json = MessageJSON.ofMethods

  private func text(_ message: some ProtoMessage) -> String {
    var writer = JSONWriter()
    json.write(message, to: &writer)
    return String(decoding: writer.bytes, as: UTF8.self)
  }

  private func read<Message: ProtoMessage>(_ text: String) throws -> Message {
    let bytes = try json.read(Array(text.utf8), as: Message.self)
    return try Message(decoding: bytes.rawSpan)
  }

  @Test func `a message is written by its schema`() {
    let response = RangeResponse.with {
      $0.header = ResponseHeader(revision: 1 << 60)
      $0.kvs = [.with { ($0.key, $0.version) = ([1, 2, 3, 4], 1) }, KeyValue()]
      $0.more = true
    }
    #expect(
      text(response)
        == #"{"header":{"revision":"1152921504606846976"},"kvs":[{"key":"AQIDBA==","version":"1"},"#
        + #"{}],"more":true}"#
    )
    let watch = WatchCreateRequest.with { $0.filters = [.noPut, .noDelete] }
    #expect(text(watch) == #"{"filters":["NOPUT","NODELETE"]}"#)
    #expect(text(AlarmMember.with { $0.alarm = AlarmType(rawValue: 9) }) == #"{"alarm":9}"#)
  }

  @Test func `names, numbers and enums are read in both forms`() throws {
    let expected = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.limit) = ([97], [98], 5)
      ($0.sortOrder, $0.sortTarget, $0.serializable) = (.descend, .mod, true)
    }
    let texts = [
      """
      {"key":"YQ==","range_end":"Yg==","limit":"5","sort_order":"DESCEND","sort_target":"MOD",
       "serializable":true,"new":{"field":[1]},"revision":null}
      """,
      """
      {"key":"YQ==","rangeEnd":"Yg==","limit":5,"sortOrder":2,"sortTarget":3,"serializable":true}
      """,
    ]
    for text in texts { #expect(try read(text) == expected) }
  }

  @Test(
    arguments: [
      "", "{", "[]", "5", #"{"key":5}"#, #"{"key":"***"}"#, #"{"limit":"x"}"#, #"{"limit":1.5}"#,
      #"{"limit":9223372036854775808}"#, #"{"serializable":"true"}"#, #"{"sort_order":"UP"}"#,
      #"{"key":"YQ=="}}"#,
    ]
  )
  func `what does not fit is refused`(text: String) {
    #expect(throws: RPCError.self) { let _: RangeRequest = try read(text) }
  }

  @Test func `objects are found wherever their text is cut`() {
    let objects = [#"{"a":"}\"{"}"#, #"{"b":[{},{"c":1}]}"#, "{}"]
    let text = Array((objects[0] + "\n " + objects[1] + objects[2] + " \n").utf8)
    for cut in 0...text.count {
      var splitter = JSONSplitter()
      var found: [String] = []
      for piece in [text[..<cut], text[cut...]] {
        splitter.append(Array(piece))
        while let object = splitter.next() {
          let text = String(decoding: object, as: UTF8.self)
          found.append(String(text.trimmingPrefix { $0.isWhitespace }))
        }
      }
      #expect(found == objects && splitter.takeRest() == nil)
    }
  }
}
