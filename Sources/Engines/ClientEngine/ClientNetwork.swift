package import GRPCFormat

/// The connections and the clock of a client: real ones, or those of a simulation.
///
/// Everything happens on one thread. No method calls a closure that it was given before it returns.
package protocol ClientNetwork: AnyObject {
  /// Monotonic time in milliseconds.
  var now: Int64 { get }
  /// Runs `work` once after a time.
  func after(milliseconds: Int64, _ work: @escaping () -> Void) -> any Cancellable
  /// Begins to connect to a server.
  func connect(to endpoint: String, _ changed: @escaping (ChannelChange) -> Void) -> any RPCChannel
}

/// Work that can be canceled.
package protocol Cancellable {
  /// Ends the work; its closure is not called again.
  func cancel()
}

/// A source of values whose receiver can fall behind.
package protocol Pausable: Cancellable {
  /// Makes the server wait or go on; what is under way still arrives.
  func setPaused(_ isPaused: Bool)
}

/// A connection to one server.
package protocol RPCChannel: AnyObject {
  /// Begins a call, after ``ChannelChange/ready``.
  func open(_ head: CallHead, _ receive: @escaping (StreamEvent) -> Void) -> any RPCStream
  /// Takes no more calls, and closes after the last open one.
  func drain()
}

/// A change of a channel's state.
package enum ChannelChange: Equatable, Sendable {
  /// Calls can be made.
  case ready
  /// No more calls can be made, for this reason. Nothing follows.
  case lost(String)
}

/// One call on a channel.
package protocol RPCStream: AnyObject, Pausable {
  /// Number of bytes that wait to be sent.
  var unsentByteCount: Int { get }
  /// Sends an encoded request.
  func send(_ message: [UInt8])
  /// Tells the server that no more requests follow.
  func finish()
}

/// What a server does on a stream.
package enum StreamEvent: Equatable, Sendable {
  /// It sent an encoded response.
  case message([UInt8])
  /// The call is over; a broken connection has the code `Unavailable`. Nothing follows.
  case ended(RPCError?)
  /// It has not looked at the call, so even a write can be sent again. Nothing follows.
  case refused
}

/// The method and the metadata of a call.
///
/// > Source: wire.md §3.
package struct CallHead: Equatable, Sendable {
  /// Path of the method, such as `/etcdserverpb.KV/Put`.
  package var path: String
  /// The auth token; nil for none.
  package var token: String?
  /// Whether a member without a leader refuses the call.
  package var requiresLeader: Bool
  /// Time that is left for the call; nil if it may last forever.
  package var timeoutMilliseconds: Int64?
}
