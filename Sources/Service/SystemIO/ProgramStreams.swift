internal import ByteCoding
package import Environment
internal import Glibc

/// The standard input and output of a program that may ask at the terminal, as `ssh` does.
///
/// It is not thread-safe: only one thread may use it at a time.
package final class ProgramStreams: @unchecked Sendable {
  /// Why no more bytes can be exchanged.
  package enum Fault: Error, Equatable {
    /// The program has ended or closed its output; with the last line of its standard error.
    case ended(ChildProcess.Ending?, complaint: String?)
    /// It has sent nothing for too long.
    case silent
  }

  private let process: ChildProcess
  /// Our end of its standard input and output, and that of its standard error.
  private let socket: Descriptor
  private var errors: Descriptor?
  /// The last bytes of its standard error.
  private var errorTail: [UInt8] = []
  private var piece = [UInt8](repeating: 0, count: 256 << 10)

  /// Starts a program.
  package init(_ words: [String]) throws(FileError) {
    let name = words.first ?? ""
    let (data, remarks) = (try Descriptor.pair(for: name), try Descriptor.pair(for: name))
    (socket, errors) = (data.0, remarks.0)
    let streams = [data.1, data.1, remarks.1]
    process = try ChildProcess(words, streams: streams, isBound: false, hasGroup: false)
  }

  /// Writes bytes to its standard input.
  package func send(_ bytes: [UInt8]) throws(Fault) {
    var rest = bytes[...]
    while !rest.isEmpty {
      let sent = unsafe rest.withUnsafeBytes { source in
        retryingInterrupts {
          unsafe Glibc.send(socket.number, source.baseAddress, source.count, Int32(MSG_NOSIGNAL))
        }
      }
      guard case .success(let count) = sent else { throw ended() }
      rest = rest.dropFirst(count)
    }
  }

  /// Waits for the next bytes of its standard output, and appends them.
  package func receive(into bytes: inout [UInt8], seconds: Double) throws(Fault) {
    let watch = Stopwatch()
    while watch.seconds < seconds {
      var wanted = [socket.number, errors?.number ?? -1].map {
        pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
      }
      unsafe poll(&wanted, 2, 500)
      if wanted[1].revents != 0 { readErrors() }
      // A child of the program may keep the socket open.
      let hasEnded = process.ending != nil
      let count = unsafe recv(socket.number, &piece, piece.count, Int32(MSG_DONTWAIT))
      if count > 0 { return bytes += piece[..<count] }
      if count == 0 || hasEnded || errno != EAGAIN && errno != EINTR { throw ended() }
    }
    throw .silent
  }

  private func readErrors() {
    guard let number = errors?.number else { return }
    let count = unsafe recv(number, &piece, piece.count, Int32(MSG_DONTWAIT))
    if count == 0 { errors = nil }
    if count > 0 { errorTail = (errorTail + piece[..<count]).suffix(4_096) }
  }

  private func ended() -> Fault {
    for _ in 0..<200 where process.ending == nil { SystemThread.sleep(milliseconds: 5) }
    readErrors()
    let line = errorTail.split { $0 == 10 || $0 == 13 }.last
    let complaint = line.map { harmless(String(decoding: $0.prefix(300), as: UTF8.self)) }
    return .ended(process.ending, complaint: complaint)
  }
}

extension Descriptor {
  /// Returns two connected sockets; unlike a pipe, they can be written without the risk of SIGPIPE.
  static func pair(for program: String) throws(FileError) -> (Descriptor, Descriptor) {
    var ends: [Int32] = [0, 0]
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    _ = try retryingInterrupts { unsafe socketpair(AF_UNIX, kind, 0, &ends) }
      .orThrow(program, "start")
    return (Descriptor(ends[0]), Descriptor(ends[1]))
  }
}
