/// A time limit for another program, which runs only as fast as the machine lets that program work.
///
/// By the clock alone, a busy or suspended machine would make a healthy program look stuck.
package struct Patience {
  /// The interval at which to ask it; a longer one means that this process has not run.
  package static let tickMilliseconds = 100

  private var leftSeconds: Double
  /// The time up to which it has counted.
  private var countedSeconds = 0.0

  /// Creates a limit that is this long on an idle machine.
  package init(seconds: Int) { leftSeconds = Double(seconds) }

  /// Whether it still lasts at a time since its start, under a load as in `ThisProcess.machineLoad`.
  package mutating func lasts(at seconds: Double, load: @autoclosure () -> Double) -> Bool {
    let (passed, tick) = (seconds - countedSeconds, Double(Self.tickMilliseconds) / 1_000)
    // Most waits are shorter than it takes to read the load.
    if passed >= tick / 2 {
      leftSeconds -= min(passed, tick) / max(1, load())
      countedSeconds = seconds
    }
    return leftSeconds > 0
  }
}
