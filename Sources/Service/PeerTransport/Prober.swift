internal import ByteCoding
internal import Monitoring
internal import Networking
internal import StoreV2
internal import SystemIO

/// What the probes of another member have shown.
///
/// > Source: features.md NET-14; wire.md §11.6.
private struct ProbeStatus {
  /// Smoothed round-trip time; nil before the first answer.
  private(set) var roundTripMilliseconds: Double?
  /// How far the other clock is behind this one; nil if the last probe has failed.
  private(set) var driftMilliseconds: Double?

  /// Notes the response to a probe, how long it took, and the time of day at which it came.
  mutating func note(_ response: HTTPReply, after milliseconds: Double, at timeOfDay: Int64) {
    driftMilliseconds = nil
    guard response.status == 200, let answer = JSONValue(received: response.body),
      answer["OK"] == .bool(true),
      let time = answer["Now"]?.stringValue.flatMap({ V2Time(parsing: $0) })
    else { return }
    let smoothed = ((roundTripMilliseconds ?? milliseconds) * 7 + milliseconds) / 8
    let theirs = Double(time.seconds) * 1e3 + Double(time.nanoseconds) / 1e6
    roundTripMilliseconds = smoothed
    driftMilliseconds = Double(timeOfDay) - theirs - smoothed / 2
  }

  /// The warning for the log, and the time until it is repeated; nil if all is well.
  var warning: (text: String, repeatMilliseconds: Int64)? {
    guard let driftMilliseconds else { return ("prober detected unhealthy status", 5_000) }
    return abs(driftMilliseconds) > 1_000 ? ("prober found high clock drift", 30_000) : nil
  }
}

/// Asks another member for its time at regular intervals, until the prober is released.
final class Prober {
  private unowned let peer: RemotePeer
  private unowned let network: PeerNetwork
  private var status = ProbeStatus()
  private var nextWarning: Int64 = 0

  private static let intervalMilliseconds: Int64 = 4_000

  init(_ peer: RemotePeer, _ network: PeerNetwork) {
    (self.peer, self.network) = (peer, network)
    probeLater()
  }

  private func probeLater() {
    network.loop.after(milliseconds: Self.intervalMilliseconds) { [weak self] in self?.probe() }
  }

  private func probe() {
    let watch = Stopwatch()
    network.request("GET", peer.url, "/raft/probing") { [weak self] response in
      guard let self else { return }
      status.note(response, after: watch.seconds * 1e3, at: ThisProcess.timeOfDayMilliseconds)
      if response.status == 200 { peer.link.roundTrips.add(watch.seconds) }
      warn()
      probeLater()
    }
  }

  private func warn() {
    guard let warning = status.warning, network.loop.now >= nextWarning else { return }
    nextWarning = network.loop.now + warning.repeatMilliseconds
    let times = [("rtt", status.roundTripMilliseconds), ("clock-drift", status.driftMilliseconds)]
    let fields = times.compactMap { name, time in
      time.map { (name, JSONValue.milliseconds(Int64($0))) }
    }
    network.log.write(.warn, warning.text, [("remote-peer-id", .id(peer.id))] + fields)
  }
}
