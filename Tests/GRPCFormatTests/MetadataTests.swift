import EtcdMessages
import GRPCFormat
import TestRunning
import Testing

@Suite(.deadline)
struct MetadataTests {
  @Test func `an error reads back from its trailer and from its description`() {
    for text in ["", "100%", "%41", "größer\n"] {
      #expect(String(percentEncoded: text.percentEncoded) == text)
      for error in StatusCode.allCases.map({ RPCError($0, text) }) {
        #expect(RPCError(reason: error.description) == error)
      }
    }
    for text in ["%", "%4", "%zz", "%ö"] { #expect(String(percentEncoded: text) == text) }
  }

  @Test(arguments: [1, 999, 99_999_999, 100_000_000] as [Int64])
  func `a timeout reads back`(milliseconds: Int64) {
    #expect(
      RPCTimeout.milliseconds(of: RPCTimeout.text(milliseconds: milliseconds)) == milliseconds
    )
  }
}
