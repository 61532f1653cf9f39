internal import AuthCore
internal import EtcdMember
internal import Networking
internal import SystemIO

/// Hashes and compares passwords on a thread of its own, because bcrypt is slow.
final class PasswordQueue {
  private let loop: EventLoop
  private let hasher: any PasswordHasher & Sendable
  private var worker: WorkerThread?
  /// Callbacks that wait for a result, in the order in which the thread works.
  private var waiting: [([UInt8]?) -> Void] = []
  private lazy var results = loop.mailbox { [weak self] (hash: [UInt8]?) in
    self?.waiting.removeFirst()(hash)
  }

  /// Number of passwords that may wait; any client can send one.
  private static let waitingCountMax = 256

  init(_ loop: EventLoop, _ hasher: any PasswordHasher & Sendable) {
    (self.loop, self.hasher) = (loop, hasher)
  }

  deinit { worker?.end() }

  /// Passes on the hash of a password, or nil for an empty password.
  func hash(_ password: String, _ call: V2Call, then next: @escaping (String?) throws -> Void)
    throws
  {
    guard !password.isEmpty else { return try next(nil) }
    if password.utf8.contains(0) { throw V2Refusal(400, ClientError.passwordHasNUL.message) }
    try run(call) { [hasher] in
      hasher.hash(of: Array(password.utf8))
    } then: { hash in
      guard let hash else { throw V2Refusal(400, ClientError.passwordTooLong.message) }
      try next(String(decoding: hash, as: UTF8.self))
    }
  }

  /// Passes on whether a password matches a hash.
  func compare(
    _ password: [UInt8],
    with hash: [UInt8],
    _ call: V2Call,
    then next: @escaping (Bool) throws -> Void
  ) throws {
    try run(call) { [hasher] in
      hasher.matches(hash, password: password) ? hash : nil
    } then: {
      try next($0 != nil)
    }
  }

  private func run(
    _ call: V2Call,
    _ work: @escaping @Sendable () -> [UInt8]?,
    then next: @escaping ([UInt8]?) throws -> Void
  ) throws {
    guard waiting.count < Self.waitingCountMax else {
      throw V2Refusal(429, ClientError.tooManyRequests.message)
    }
    waiting.append { hash in call.attempt { try next(hash) } }
    if worker == nil { worker = WorkerThread() }
    worker?.run { [results] in results.send(work()) }
  }
}
