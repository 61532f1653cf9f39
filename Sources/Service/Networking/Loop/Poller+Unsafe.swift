internal import CSystemCalls
internal import Glibc

/// Events of a descriptor.
struct Readiness: OptionSet {
  let rawValue: UInt32

  /// Bytes or connections arrived, or the other end closed.
  static let read = Readiness(rawValue: EPOLLIN)
  /// There is room for more bytes.
  static let write = Readiness(rawValue: EPOLLOUT)
  /// The connection is gone; reading or writing tells why.
  static let broken = Readiness(rawValue: EPOLLERR | EPOLLHUP)
}

/// An epoll instance.
@safe final class Poller {
  /// A descriptor that is ready.
  struct Event {
    var descriptor: Int32
    var generation: UInt32
    var readiness: Readiness
  }

  private static let eventCountMax = 256
  private let descriptor: Int32
  private let events = UnsafeMutablePointer<epoll_event>.allocate(capacity: eventCountMax)

  init() throws(NetworkError) {
    descriptor = epoll_create1(O_CLOEXEC)
    if descriptor < 0 { throw .lastFailure("epoll_create", "") }
  }

  deinit {
    unsafe events.deallocate()
    if descriptor >= 0 { close(descriptor) }
  }

  func add(
    _ watched: Int32,
    generation: UInt32,
    _ readiness: Readiness
  ) throws(NetworkError) {
    if !control(EPOLL_CTL_ADD, watched, generation, readiness) {
      throw .lastFailure("epoll_ctl", "")
    }
  }

  func update(_ watched: Int32, generation: UInt32, _ readiness: Readiness) {
    _ = control(EPOLL_CTL_MOD, watched, generation, readiness)
  }

  func remove(_ watched: Int32) { _ = control(EPOLL_CTL_DEL, watched, 0, []) }

  /// Waits until a descriptor is ready, at most for a time; -1 means no limit.
  ///
  /// - Returns: How many events there are.
  func wait(milliseconds: Int64) -> Int {
    let timeout = Int32(clamping: milliseconds)
    return max(0, Int(unsafe epoll_wait(descriptor, events, Int32(Self.eventCountMax), timeout)))
  }

  func event(at index: Int) -> Event {
    let event = unsafe events[index]
    return Event(
      descriptor: Int32(truncatingIfNeeded: event.data),
      generation: UInt32(truncatingIfNeeded: event.data >> 32),
      readiness: Readiness(rawValue: event.events)
    )
  }

  private func control(
    _ operation: Int32,
    _ watched: Int32,
    _ generation: UInt32,
    _ readiness: Readiness
  ) -> Bool {
    let data = UInt64(generation) << 32 | UInt64(UInt32(bitPattern: watched))
    var event = epoll_event(events: readiness.rawValue, data: data)
    return unsafe epoll_ctl(descriptor, operation, watched, &event) == 0
  }
}

extension Poller {
  /// Monotonic time in milliseconds.
  static func monotonicMilliseconds() -> Int64 {
    var time = timespec()
    unsafe clock_gettime(CLOCK_MONOTONIC, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
  }

  /// Lets another thread run that is waiting for this processor.
  static func yieldProcessor() { sched_yield() }

  /// Creates an eventfd.
  static func makeCounter() throws(NetworkError) -> Int32 {
    let counter = eventfd(0, O_NONBLOCK | O_CLOEXEC)
    if counter < 0 { throw .lastFailure("eventfd", "") }
    return counter
  }

  static func increment(_ counter: Int32) {
    var one: UInt64 = 1
    unsafe write(counter, &one, 8)
  }

  static func reset(_ counter: Int32) {
    var value: UInt64 = 0
    unsafe read(counter, &value, 8)
  }
}

extension NetworkError {
  /// The failure of the last system call.
  static func lastFailure(_ operation: String, _ address: String) -> NetworkError {
    .failed(operation: operation, address: address, reason: reason(of: errno))
  }

  /// Text of an error number, in lower case.
  static func reason(of code: Int32) -> String {
    guard let text = unsafe strerror(code) else { return "error \(code)" }
    return unsafe String(cString: text).lowercased()
  }
}
