internal import ClientEngine
internal import EtcdMessages
internal import GRPCFormat

/// Why a request has failed.
public struct EtcdError: Error, Equatable, Sendable, CustomStringConvertible {
  /// A status code of gRPC.
  public enum Code: Int, Sendable {
    /// The client was closed.
    case canceled = 1
    /// The message tells more.
    case unknown = 2
    /// The request or the configuration is wrong.
    case invalidArgument = 3
    /// There was no answer in time.
    case deadlineExceeded = 4
    /// A lease, a member or the key of a lock does not exist.
    case notFound = 5
    /// The user may not do this.
    case permissionDenied = 7
    /// The database is full, or a message is too large.
    case resourceExhausted = 8
    /// The state of the cluster does not allow the request.
    case failedPrecondition = 9
    /// A revision is compacted or lies in the future.
    case outOfRange = 11
    /// The server does not have the method.
    case unimplemented = 12
    /// The server has violated the protocol.
    case `internal` = 13
    /// The server has no leader, or the connection broke.
    case unavailable = 14
    /// Data is corrupt.
    case dataLoss = 15
    /// The token is not valid.
    case unauthenticated = 16
  }

  /// The kind of error.
  public let code: Code
  /// The text, such as `etcdserver: requested lease not found`.
  public let message: String
  /// Whether a write may have been carried out all the same, or may still be.
  public private(set) var isUncertain = false
  /// For a watch that has fallen behind a compaction, the oldest revision that is left.
  public private(set) var compactRevision: Int64?

  /// Whether a read or a watch needs a revision that is compacted.
  public var isCompacted: Bool { message == RPCError.compacted.message }

  /// The message.
  public var description: String { message }

  init(_ code: Code, _ message: String) { (self.code, self.message) = (code, message) }

  init(_ error: RPCError) {
    self.init(Code(rawValue: error.code.rawValue) ?? .unknown, error.message)
  }

  init(_ failure: CallFailure) {
    self.init(failure.error)
    isUncertain = failure.isUncertain
  }

  init(compactedAt revision: Int64) {
    self.init(RPCError.compacted)
    compactRevision = revision
  }

  static func closed(isUncertain: Bool) -> Self {
    Self(CallFailure(RPCError(.canceled, "the client is closed"), wasSent: isUncertain))
  }
}
