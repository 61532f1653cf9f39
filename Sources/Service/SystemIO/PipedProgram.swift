internal import ByteCoding
package import Environment
internal import Glibc

/// A program that reads lines from its standard input, and answers some of them with a line.
///
/// It is not thread-safe: only one thread may use it at a time.
package final class PipedProgram: @unchecked Sendable {
  /// Why the program gives no answer.
  package struct Fault: Error, Equatable, CustomStringConvertible {
    /// What it did instead.
    package let description: String
  }

  private static let secondsMax = 10
  private static let lineByteCountMax = 16 << 20
  private static let errorLineCountMax = 20

  private let process: ChildProcess
  /// Our end of its standard input and output.
  private let socket: Descriptor
  /// Our end of its standard error.
  private let errors: Descriptor
  private var received: [UInt8] = []
  /// The first bytes that it has printed as errors since its last answer.
  private var complaints: [UInt8] = []
  /// The last bytes of its standard error.
  private var errorTail: [UInt8] = []
  private var piece = [UInt8](repeating: 0, count: 64 << 10)

  /// Starts a command of the shell.
  package init(_ command: String) throws(FileError) {
    let (lines, remarks) = (try Descriptor.pair(for: command), try Descriptor.pair(for: command))
    (socket, errors) = (lines.0, remarks.0)
    process = try ChildProcess(
      ["/bin/sh", "-c", command],
      streams: [lines.1, lines.1, remarks.1],
      isBound: false
    )
  }

  /// Sends lines, and returns the next line of its output.
  package func answer(to lines: [UInt8]) throws(Fault) -> [UInt8] {
    var (unsent, searched) = (lines[...], 0)
    let watch = Stopwatch()
    var patience = Patience(seconds: Self.secondsMax)
    while true {
      if !unsent.isEmpty {
        let flags = Int32(MSG_NOSIGNAL | MSG_DONTWAIT)
        let count = unsafe unsent.withUnsafeBytes {
          unsafe send(socket.number, $0.baseAddress, $0.count, flags)
        }
        if count < 0, errno != EAGAIN, errno != EINTR { throw ended() }
        unsent = unsent.dropFirst(max(count, 0))
      }
      if unsent.isEmpty, let end = received[searched...].firstIndex(of: 10) {
        defer { received.removeFirst(end + 1) }
        complaints = []
        return Array(received[..<end])
      }
      if unsent.isEmpty { searched = received.count }
      guard received.count < Self.lineByteCountMax else { throw fault("prints without end") }
      guard patience.lasts(at: watch.seconds, load: ThisProcess.machineLoad) else {
        throw fault("has not answered for \(Self.secondsMax) s; does it flush its output?")
      }
      try wait(toSend: !unsent.isEmpty)
    }
  }

  /// Returns the last lines that it has printed on standard error since the previous call.
  package func takeErrorLines() -> [String] {
    // The limit is for a program that prints without end.
    for _ in 0..<64 { guard readComplaints() else { break } }
    return exchange(&errorTail, with: []).split(separator: 10).suffix(Self.errorLineCountMax).map {
      harmless(String(decoding: $0.prefix(300), as: UTF8.self))
    }
  }

  private func wait(toSend: Bool) throws(Fault) {
    var wanted = [
      pollfd(fd: socket.number, events: Int16(toSend ? POLLIN | POLLOUT : POLLIN), revents: 0),
      pollfd(fd: errors.number, events: Int16(POLLIN), revents: 0),
    ]
    unsafe poll(&wanted, 2, Int32(Patience.tickMilliseconds))
    if wanted[1].revents != 0 { readComplaints() }
    guard wanted[0].revents & ~Int16(POLLOUT) != 0 else { return }
    let count = unsafe recv(socket.number, &piece, piece.count, Int32(MSG_DONTWAIT))
    if count == 0 || count < 0 && errno != EAGAIN && errno != EINTR { throw ended() }
    received += piece[..<max(count, 0)]
  }

  /// Reads from standard error without waiting; returns whether there was anything.
  @discardableResult
  private func readComplaints() -> Bool {
    let count = unsafe recv(errors.number, &piece, piece.count, Int32(MSG_DONTWAIT))
    guard count > 0 else { return false }
    if complaints.count < 4_096 { complaints += piece[..<count] }
    errorTail += piece[..<count]
    if errorTail.count > 64 << 10 { errorTail.removeFirst(errorTail.count - 32 << 10) }
    return true
  }

  private func ended() -> Fault {
    for _ in 0..<100 where process.ending == nil { SystemThread.sleep(milliseconds: 5) }
    return fault(process.ending.map { "has ended with \($0)" } ?? "has closed its output")
  }

  private func fault(_ text: String) -> Fault {
    readComplaints()
    let first = complaints.split(separator: 10).first.map {
      ": " + String(decoding: $0.prefix(300), as: UTF8.self)
    }
    return Fault(description: harmless("the program \(text)\(first ?? "")"))
  }
}
