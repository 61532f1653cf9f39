/// The reads that run on other threads.
///
/// Calls have a limit of their own, and so have watch streams with the member's own reads. Thus
/// neither can starve the other.
struct Readers {
  /// The reads in the order in which they began.
  private(set) var running: [BackgroundWork] = []
  private let countMax: Int

  init(countMax: Int) { self.countMax = countMax }

  /// Whether a further call may read on another thread.
  var admitsCall: Bool { running.count(where: { $0.call != nil }) < countMax }
  /// Whether a further watch stream may.
  var admitsStream: Bool { running.count(where: { $0.call == nil }) < countMax }

  mutating func add(_ work: BackgroundWork) { running.append(work) }
  mutating func remove(_ work: BackgroundWork) { running.removeAll { $0 === work } }
}
