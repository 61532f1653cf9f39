internal import SystemIO

/// An event loop: serves sockets, timers and messages from other threads on one thread.
///
/// An event loop and its objects are used on one thread only. Other threads communicate through a
/// ``Mailbox``.
package final class EventLoop {
  /// Monotonic time in milliseconds, read once per iteration.
  package private(set) var now = Poller.monotonicMilliseconds()

  /// Whether the loop polls for a moment before it sleeps, while events follow each other closely.
  package var mayPoll = false

  /// Receive buffer, shared by all sockets of the loop.
  let readBuffer = ReceiveBuffer(byteCount: 1 << 17)
  /// Buffer for one decrypted TLS record.
  let plainBuffer = ReceiveBuffer(byteCount: 1 << 14)
  /// Unused output buffers of connections.
  private var writeBuffers: [[UInt8]] = []
  private let poller: Poller
  private var polling = BusyPolling()
  private let signal: LoopSignal
  private var sources: [Source] = []
  private var unflushed: [any EventSource] = []
  private var timers = TimerQueue()
  private var deferred: [() -> Void] = []
  private var mailboxes: [Int: () -> Void] = [:]
  private var mailboxCount = 0
  private var isStopped = false

  private struct Source {
    var object: (any EventSource)?
    /// Distinguishes events of a closed descriptor from those of a new one with the same number.
    var generation: UInt32 = 0
  }

  /// Creates a loop.
  ///
  /// - Throws: ``NetworkError/failed(operation:address:reason:)`` if the system has no descriptors.
  package init() throws(NetworkError) {
    poller = try Poller()
    signal = try LoopSignal()
    try poller.add(signal.descriptor, generation: 0, .read)
  }

  /// Serves sockets, timers and mailboxes until ``stop()``, or until a condition holds.
  package func run(until isDone: () -> Bool = { false }) {
    while !isStopped, !isDone() {
      let count = waitForEvents()
      now = Poller.monotonicMilliseconds()
      for index in 0..<count { deliver(poller.event(at: index)) }
      runTimers()
      runDeferred()
      flush()
    }
    isStopped = false
  }

  /// Makes ``run()`` return after the current iteration.
  package func stop() { isStopped = true }

  /// Drops all timers, mailboxes and posted work, which may refer to the loop, so that it is freed.
  package func dropWork() { (timers, deferred, mailboxes, unflushed) = (TimerQueue(), [], [:], []) }

  /// Runs `work` on this thread after the current event.
  package func post(_ work: @escaping () -> Void) { deferred.append(work) }

  /// Runs `work` once after a time, never in the current iteration, so that sockets are served too.
  ///
  /// - Returns: The ID of the timer, for ``cancel(_:)``.
  @discardableResult
  package func after(milliseconds: Int64, _ work: @escaping () -> Void) -> TimerID {
    timers.add(now + max(1, milliseconds), work)
  }

  /// Cancels a timer; one that has run is ignored.
  package func cancel(_ timer: TimerID) { timers.cancel(timer) }

  /// Opens a mailbox, to which any thread can send.
  ///
  /// - Parameter receive: Called on this thread with each value, in the order of sending.
  /// - Returns: The mailbox, which works as long as the loop runs.
  package func mailbox<Value: Sendable>(
    _ receive: @escaping (Value) -> Void
  ) -> Mailbox<Value> {
    mailboxCount += 1
    let mailbox = Mailbox<Value>(signal, number: mailboxCount)
    mailboxes[mailboxCount] = { for value in mailbox.take() { receive(value) } }
    return mailbox
  }

  /// Receives the values in a mailbox now, without waiting for the next iteration.
  package func receive<Value>(from mailbox: Mailbox<Value>) { mailboxes[mailbox.number]?() }

  /// Closes a mailbox: what is sent to it from now on is lost.
  package func close<Value>(_ mailbox: Mailbox<Value>) { mailboxes[mailbox.number] = nil }

  /// Waits for events or for the next timer; returns the number of events.
  private func waitForEvents() -> Int {
    let (timeout, watch) = (timeout(), mayPoll ? Stopwatch() : nil)
    guard timeout != 0, let watch else { return poller.wait(milliseconds: timeout) }
    var count = 0
    while polling.isWorthIt, count == 0, watch.seconds < BusyPolling.seconds {
      count = poller.wait(milliseconds: 0)
      // The thread that the next event depends on may be waiting for this processor.
      if count == 0 { Poller.yieldProcessor() }
    }
    if count == 0 { count = poller.wait(milliseconds: timeout) }
    polling.waitEnded(isShort: count > 0 && watch.seconds < BusyPolling.seconds)
    return count
  }

  private func timeout() -> Int64 {
    guard deferred.isEmpty, unflushed.isEmpty, !isStopped else { return 0 }
    guard let next = timers.next else { return -1 }
    return max(0, next - Poller.monotonicMilliseconds())
  }

  private func deliver(_ event: Poller.Event) {
    if event.descriptor == signal.descriptor {
      for number in signal.take() { mailboxes[number]?() }
      return
    }
    let source = sources[Int(event.descriptor)]
    guard source.generation == event.generation else { return }
    source.object?.ready(event.readiness)
  }

  private func runTimers() {
    while let work = timers.take(until: now) { work() }
  }

  private func runDeferred() {
    // Work that is posted meanwhile runs in the next iteration, after the sockets.
    let work = deferred
    deferred.removeAll()
    for piece in work { piece() }
  }

  /// Sends the output so far; only timers and posted work may call this.
  package func flush() {
    while let source = unflushed.popLast() { source.flush() }
  }
}

/// An object with a descriptor that the event loop watches.
protocol EventSource: AnyObject {
  /// The descriptor can be read or written, or is broken.
  func ready(_ readiness: Readiness)
  /// Sends the output of this iteration, after ``EventLoop/flushLater(_:)``.
  func flush()
}

extension EventLoop {
  /// Watches a descriptor.
  ///
  /// - Throws: ``NetworkError/failed(operation:address:reason:)`` if the system has no room for it.
  func watch(
    _ descriptor: Int32,
    _ readiness: Readiness,
    _ object: any EventSource
  ) throws(NetworkError) {
    let index = Int(descriptor)
    while sources.count <= index { sources.append(Source()) }
    try poller.add(descriptor, generation: sources[index].generation, readiness)
    sources[index].object = object
  }

  /// Changes the events that a descriptor is watched for.
  func update(_ descriptor: Int32, _ readiness: Readiness) {
    poller.update(descriptor, generation: sources[Int(descriptor)].generation, readiness)
  }

  /// Stops watching a descriptor, before it is closed.
  func unwatch(_ descriptor: Int32) {
    poller.remove(descriptor)
    sources[Int(descriptor)].object = nil
    sources[Int(descriptor)].generation &+= 1
  }

  /// Returns an empty array, if possible one with allocated memory.
  func takeWriteBuffer() -> [UInt8] { writeBuffers.popLast() ?? [] }

  /// Takes the array back.
  func giveBack(_ buffer: inout [UInt8]) {
    buffer.removeAll(keepingCapacity: buffer.capacity <= 4 * Connection.roundByteCount)
    var kept: [UInt8] = []
    swap(&kept, &buffer)
    writeBuffers.append(kept)
  }

  /// Calls ``EventSource/flush()`` once at the end of this iteration.
  func flushLater(_ object: any EventSource) { unflushed.append(object) }
}
