internal import BackendStore
internal import BoltStore
package import ClientEngine
package import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
package import MemberDriver
package import PropertyTesting

/// Connects clients with the real members of a ``MemberGroup``, in simulated time.
///
/// The endpoint of the member at position 0 is `m1`, and so on. A run depends on its seed alone.
package final class SimulatedNetwork: ClientNetwork {
  package let group: MemberGroup
  package let dice: Dice
  package private(set) var now: Int64 = 0
  /// Every call that a client has opened.
  package private(set) var calls: [(member: Int, method: String, time: Int64)] = []
  /// When clients have tried to connect.
  package private(set) var dialTimes: [Int64] = []
  /// Decides whether the connection breaks instead of delivering a response of a method.
  package var losesResponse: (String) -> Bool = { _ in false }
  /// Whether no connection can be made.
  package var isDown = false { didSet { if isDown { breakConnections() } } }
  private var timers: [Timer] = []
  private var channels: [Channel] = []

  private final class Timer: Cancellable {
    let time: Int64
    var work: (() -> Void)?

    init(_ time: Int64, _ work: @escaping () -> Void) { (self.time, self.work) = (time, work) }
    func cancel() { work = nil }
  }

  final class Channel: RPCChannel {
    unowned let network: SimulatedNetwork
    let member: Int
    var changed: ((ChannelChange) -> Void)?
    var streams: [SimulatedStream] = []

    init(_ network: SimulatedNetwork, _ member: Int) {
      (self.network, self.member) = (network, member)
    }

    func open(_ head: CallHead, _ receive: @escaping (StreamEvent) -> Void) -> any RPCStream {
      let stream = SimulatedStream(self, head, receive)
      network.calls.append((member, stream.method, network.now))
      streams.append(stream)
      return stream
    }

    func drain() { changed = nil }

    func fail() {
      changed.take()?(.lost("connection to m\(member + 1) is broken"))
      for stream in streams { stream.end(RPCError(.unavailable, "connection closed")) }
    }
  }

  /// Founds a cluster.
  package init(
    members count: Int = 3,
    in directory: String = "",
    seed: UInt64 = 1,
    _ change: (inout MemberOptions) -> Void = { _ in }
  ) throws {
    dice = Dice(seed: seed)
    group = try MemberGroup(count, in: directory) {
      ($0.clientURLs, $0.hasher) = ([$0.name], PlainHasher())
      // Small files, because clients that are never closed keep the members in memory.
      ($0.segmentByteCount, $0.backend.storage.growthByteCount) = (1 << 18, 1 << 16)
      change(&$0)
    }
  }

  /// Returns a client of all members, after it has had time to connect.
  package func client(_ change: (inout ClientOptions) -> Void = { _ in }) -> ClientCore {
    var options = ClientOptions()
    change(&options)
    defer { pass(20) }
    return ClientCore(group.members.indices.map { "m\($0 + 1)" }, on: self, options)
  }

  @discardableResult
  package func after(milliseconds: Int64, _ work: @escaping () -> Void) -> any Cancellable {
    let timer = Timer(now + max(1, milliseconds), work)
    timers.insert(timer, at: timers.firstIndex { $0.time > timer.time } ?? timers.count)
    return timer
  }

  package func connect(to endpoint: String, _ changed: @escaping (ChannelChange) -> Void)
    -> any RPCChannel
  {
    let channel = Channel(self, (Int(endpoint.dropFirst()) ?? 1) - 1)
    channel.changed = changed
    channels.append(channel)
    dialTimes.append(now)
    after(milliseconds: 1) { [unowned self] in
      isDown || group.members[channel.member] == nil ? channel.fail() : channel.changed?(.ready)
    }
    return channel
  }

  /// Lets time pass, in steps of 10 ms, but not beyond the step in which a condition holds.
  package func pass(_ milliseconds: Int64, until isDone: () -> Bool = { false }) {
    let end = now + milliseconds
    while now < end, !isDone() {
      group.pass(10)
      now += 10
      for stream in channels.flatMap(\.streams) { stream.poll() }
      while let timer = timers.first, timer.time <= now { timers.removeFirst().work.take()?() }
      timers.removeAll { $0.work == nil }
      channels.removeAll { $0.changed == nil && $0.streams.isEmpty }
    }
  }

  /// Makes a call, and lets time pass until it ends.
  @discardableResult
  package func call<Request: RPCRequest>(_ request: Request, _ client: ClientCore)
    throws(CallFailure) -> Request.Response
  {
    var result: Result<Request.Response, CallFailure>?
    client.call(request) { result = $0 }
    pass(client.options.timeoutMilliseconds + 10) { result != nil }
    guard let result else { preconditionFailure("a call has outlived its time limit") }
    return try result.get()
  }

  /// How often clients have called a method, such as `Put`.
  package func count(of method: String) -> Int { calls.count { $0.method == method } }

  /// Number of watch streams that the members serve now.
  package var watchCount: Int { channels.flatMap(\.streams).count { $0.method == "Watch" } }

  // MARK: Faults

  /// Breaks the connections to one member, or to all.
  package func breakConnections(to member: Int? = nil) {
    for channel in channels where member ?? channel.member == channel.member { channel.fail() }
  }

  /// Stops a member.
  package func stop(_ member: Int) throws {
    breakConnections(to: member)
    try group.stop(member)
  }

  /// Ends the last fault; then stops a member, cuts it off, or breaks its connections.
  package func disturb() throws {
    try heal()
    let member = dice.int(in: 0...group.members.count - 1)
    switch dice.int(in: 0...2) {
    case 0: try stop(member)
    case 1: group.setCut(member, true)
    default: breakConnections(to: member)
    }
    losesResponse = { [dice] _ in dice.oneIn(25) }
  }

  /// Ends all faults.
  package func heal() throws {
    losesResponse = { _ in false }
    for member in group.members.indices {
      group.setCut(member, false)
      if group.members[member] == nil { try group.start(member) }
    }
  }
}
