internal import Networking
internal import SystemIO

/// Lets the calls of one process pass its gate, but for those that a fault waits for.
final class Tripwire {
  private let gate: CallGate
  private var watch: DescriptorWatch?
  /// The moment that it waits for, how often that may still pass, and whom to tell.
  private var trap: (moment: Moment, skipCount: Int, tripped: () -> Void)?
  /// The moments at which threads are delayed, and what runs their release later.
  private var delay: (moments: [Moment], later: (@escaping () -> Void) -> Void)?
  private var held: [CallGate.Call] = []

  init(_ gate: CallGate, on loop: EventLoop) throws {
    self.gate = gate
    watch = try DescriptorWatch(loop, gate.descriptor) { [weak self] in self?.serve() }
  }

  deinit { watch?.cancel() }

  /// Holds the thread that reaches a moment, after letting some pass, and tells of that once.
  func hold(at moment: Moment, skipping skipCount: Int, then tripped: @escaping () -> Void) {
    trap = (moment, skipCount, tripped)
  }

  /// Holds each thread that reaches one of some moments, until `later` runs the work that it gets.
  func delay(at moments: [Moment], by later: @escaping (@escaping () -> Void) -> Void) {
    delay = (moments, later)
  }

  /// Lets all threads go on, now and from now on.
  func release() {
    (trap, delay) = (nil, nil)
    for call in exchange(&held, with: []) { gate.pass(call) }
  }

  private func serve() {
    while let call = gate.take() {
      if let (moment, skipCount, tripped) = trap, moment.isReached(by: call) {
        trap = skipCount > 0 ? (moment, skipCount - 1, tripped) : nil
        if skipCount == 0 {
          held.append(call)
          return tripped()
        }
      }
      if let delay, delay.moments.contains(where: { $0.isReached(by: call) }) {
        held.append(call)
        delay.later { [gate] in gate.pass(call) }
      } else {
        gate.pass(call)
      }
    }
  }
}
