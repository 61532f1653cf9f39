internal import CSystemCalls
internal import Glibc

/// Where the threads of a child process wait before they write a page, sync, rename or print.
///
/// The program is not changed, and no privilege is needed. It takes Linux 5.7 or later. A plain
/// `write` waits only if it goes to standard output or error, because sockets use that call too.
///
/// > Source: seccomp_unotify(2).
package final class CallGate {
  /// A system call that has not yet had any effect.
  ///
  /// If a signal interrupts its thread, it comes to the gate again.
  package struct Call: Sendable {
    /// What a call does.
    package enum Kind: Sendable {
      /// `pwrite`; `fsync` or `fdatasync`; a rename; a write to standard output or error.
      case write, sync, rename, output
    }

    /// What it does.
    package let kind: Kind
    /// The path of its file, the new path of a rename, or the start of the output.
    package let text: String
    fileprivate let id: UInt64
  }

  private static let textByteCountMax = 1_024
  private let gate: Descriptor

  /// Receives the gate of a child; nil if the kernel has given it none.
  init?(from socket: Descriptor) {
    let number = withExtendedLifetime(socket) { receive_gate(socket.number) }
    guard number >= 0 else { return nil }
    gate = Descriptor(number)
  }

  /// Returns the two ends through which a child sends its gate.
  static func socketPair() -> Result<[Descriptor], SystemError> {
    var numbers: [Int32] = [-1, -1]
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    return retryingInterrupts { unsafe socketpair(AF_UNIX, type, 0, &numbers) }
      .map { _ in numbers.map(Descriptor.init) }
  }

  /// A descriptor that is readable while a call waits to be taken.
  package var descriptor: Int32 { gate.number }

  /// Takes the next call, whose thread waits until it is passed; nil if there is none.
  package func take() -> Call? {
    var (id, text) = (UInt64(0), [CChar](repeating: 0, count: Self.textByteCountMax))
    let kinds: [Int32: Call.Kind] = [
      GATED_WRITE: .write, GATED_SYNC: .sync, GATED_RENAME: .rename, GATED_OUTPUT: .output,
    ]
    let number = unsafe take_gated_call(gate.number, &id, &text, UInt(Self.textByteCountMax))
    guard let kind = kinds[number] else { return nil }
    let bytes = text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
    return Call(kind: kind, text: String(decoding: bytes, as: UTF8.self), id: id)
  }

  /// Lets a call go on, unless its thread has ended.
  package func pass(_ call: Call) { pass_gated_call(gate.number, call.id) }
}
