internal import Glibc

/// The service manager that may have started this process.
package enum Systemd {
  /// Reports that the service is ready.
  ///
  /// - Parameter name: Value of `NOTIFY_SOCKET`: a path, or `@` and an abstract name.
  /// - Throws: ``NetworkError``
  ///
  /// > Source: `sd_notify(3)`.
  package static func notifyReady(at name: String) throws(NetworkError) {
    var path = Array(name.utf8)
    if path.first == UInt8(ascii: "@") { path[0] = 0 }
    var address = sockaddr_un()
    guard path.count < MemoryLayout.size(ofValue: address.sun_path) else {
      throw .invalidAddress(name)
    }
    address.sun_family = sa_family_t(AF_UNIX)
    unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: path) }
    let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
    guard descriptor >= 0 else { throw .lastFailure("socket", name) }
    defer { close(descriptor) }
    let message = Array("READY=1".utf8)
    let length = socklen_t(MemoryLayout<sa_family_t>.size + path.count)
    let sent = unsafe withUnsafePointer(to: address) {
      unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        unsafe sendto(descriptor, message, message.count, 0, $0, length)
      }
    }
    guard sent >= 0 else { throw .lastFailure("write", name) }
  }
}
