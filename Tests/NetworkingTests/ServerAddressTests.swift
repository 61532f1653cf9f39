import Networking
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct ServerAddressTests {
  @Test(arguments: [
    "http://127.0.0.1:2379", "https://localhost:1", "http://[::1]:65535", "unix://localhost:20000",
    "unixs:///tmp/a",
  ])
  func `an address is written as it was read`(url: String) throws {
    #expect(try ServerAddress(parsing: url).description == url)
  }

  @Test func `a path behind the port is ignored, and a port may be left out`() throws {
    #expect(
      try ServerAddress(parsing: "https://a.example/b?c").description == "https://a.example:443"
    )
    #expect(try ServerAddress(parsing: "http://a.example").description == "http://a.example:80")
  }

  @Test(arguments: [
    "", "localhost:2379", "http://", "http://:2379", "http://a:65536", "http://a:b", "ftp://a:1",
    "http://a b:1", "unix://",
  ])
  func `what is no address is refused`(url: String) {
    #expect(throws: NetworkError.invalidAddress(url)) { try ServerAddress(parsing: url) }
  }
}
