import Glibc
import Synchronization

/// Hands out ports of 127.0.0.1, so that no test talks to the server of another.
package enum Ports {
  /// Above the ports of the manual's examples, and below those of the fixtures.
  private static let range = 15_000..<24_600
  /// Processes that run at the same time begin far from each other.
  private static let last = Mutex(Int(getpid()) * 1_486 % range.count)

  /// Returns the lower of two ports that are free, and that this process has not handed out lately.
  package static func takeTwo() -> Int {
    while true {
      let port = last.withLock { offset in
        offset = (offset + 2) % range.count
        return range.lowerBound + offset
      }
      if isFree(port), isFree(port + 1) { return port }
    }
  }

  /// Whether a server could listen on a port.
  ///
  /// The probe allows reuse and never listens, so a child that inherits it blocks nobody.
  private static func isFree(_ port: Int) -> Bool {
    let probe = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    defer { close(probe) }
    var isOn: Int32 = 1
    _ = unsafe setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(4))
    var address = sockaddr_in()
    (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), UInt16(port).bigEndian)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    return unsafe withUnsafeBytes(of: &address) { bytes in
      let start = unsafe bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
      return unsafe bind(probe, start, socklen_t(bytes.count)) == 0
    }
  }
}
