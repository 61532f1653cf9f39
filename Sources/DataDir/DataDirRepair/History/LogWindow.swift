internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import Replay

/// Entries of a log around revisions that a database lacks or has wrong.
///
/// A window lies between two ties, revisions whose entries are known:
///
///     revision   … 6290 │ 6291  6292  ····  ····  6295 │ 6296 …
///     write      …  812 │  813   814   815   816   817 │  818 …
///                   tie                                  tie
///
/// If its requests make exactly the revisions between the ties, these are the lost rows. At either
/// end of the log a tie is missing, and nothing checks the count.
struct LogWindow {
  /// The revision before the window.
  var base: Int64
  /// The last revision of the window; nil if no tie follows.
  var last: Int64?
  /// Numbers of its writes, from 1.
  var writes: Range<Int>
  /// Whether it begins at a tie.
  var isTiedBelow: Bool
  /// The requests that write, and those that grant a lease.
  var requests: [InternalRaftRequest.Request] = []
  /// Whether a server may have refused one of them, because of a user, a lease or an alarm.
  var isRefusable = false

  /// Greatest size of the entries of all windows, which are kept in memory.
  static let byteCountMax = 128 << 20

  /// Whether each write must have made a revision.
  var isForced: Bool { isTiedBelow && last.map { $0 - base == writes.count } ?? false }

  /// Returns the windows around some revisions, with their requests, in ascending order.
  ///
  /// - Throws: `FileError` if the log cannot be read.
  static func all(
    around wanted: [ClosedRange<Int64>],
    _ ties: LogTies,
    in run: (log: EntryLog, survey: LogSurvey)
  ) throws(FileError) -> [LogWindow] {
    var windows: [LogWindow] = []
    for range in wanted.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      guard let window = LogWindow(around: range, ties) else { continue }
      if let previous = windows.last, window.writes.lowerBound < previous.writes.upperBound {
        guard window.writes.upperBound > previous.writes.upperBound else { continue }
        windows[windows.count - 1].writes = previous.writes.lowerBound..<window.writes.upperBound
        windows[windows.count - 1].last = window.last
      } else {
        windows.append(window)
      }
    }
    windows = windows.flatMap { $0.divided(at: ties) }
    guard !windows.isEmpty else { return [] }
    var (next, byteCount, hasAlarm) = (0, 0, false)
    try run.log.forEach(of: run.survey) { entry, data, _ in
      while next < windows.count, entry.index > windows[next].indexes(ties).upperBound { next += 1 }
      guard next < windows.count, byteCount <= byteCountMax else { return false }
      let isInside = windows[next].indexes(ties).contains(entry.index)
      // An alarm is a small entry.
      guard isInside || data.byteCount < 128, let request = InternalRaftRequest(entry, data) else {
        return true
      }
      if case .alarm(let alarm) = request.request, alarm.action == .activate { hasAlarm = true }
      guard isInside else { return true }
      byteCount += data.byteCount
      windows[next].take(request, hasAlarm: hasAlarm)
      return true
    }
    return byteCount <= byteCountMax
      ? windows : Array(windows[..<min(next, windows.count)].dropLast(next < windows.count ? 0 : 1))
  }

  private init?(around range: ClosedRange<Int64>, _ ties: LogTies) {
    let all = ties.ties
    let below = all.partitioningIndex { $0.main >= range.lowerBound } - 1
    let above = all.partitioningIndex { $0.main > range.upperBound }
    let upper = above < all.count ? all[above] : nil
    let end = upper?.write ?? ties.writeIndexes.count + 1
    last = upper.map { $0.main - 1 }
    isTiedBelow = below >= 0
    if below >= 0 {
      (base, writes) = (all[below].main, all[below].write + 1..<max(end, all[below].write + 1))
    } else if let first = all.first, first.main > range.lowerBound || upper != nil {
      // Counts back from the first tie, as if each write had made a revision.
      let count = min(first.write - 1, Int(clamping: max(first.main - max(range.lowerBound, 2), 0)))
      (base, writes) = (first.main - 1 - Int64(count), first.write - count..<end)
    } else {
      return nil
    }
    guard !writes.isEmpty || last == nil, base >= 1, last ?? .max >= range.lowerBound else {
      return nil
    }
  }

  /// Divides the window after each tie in it, so that a wrong guess spoils no later rows.
  private func divided(at ties: LogTies) -> [LogWindow] {
    var (parts, rest) = ([LogWindow](), self)
    let inner = ties.ties[ties.ties.partitioningIndex { $0.main > base }...].prefix {
      writes.contains($0.write)
    }
    for tie in inner {
      var part = rest
      (part.last, part.writes) = (tie.main, rest.writes.lowerBound..<tie.write + 1)
      (rest.base, rest.writes, rest.isTiedBelow) = (
        tie.main, tie.write + 1..<writes.upperBound, true
      )
      parts.append(part)
    }
    return parts + (rest.writes.isEmpty && rest.last != nil ? [] : [rest])
  }

  /// Indexes of the entries from its first write to its last one.
  private func indexes(_ ties: LogTies) -> ClosedRange<UInt64> {
    guard let first = writes.first, let last = writes.last else { return 0...0 }
    return ties.writeIndexes[first - 1]...ties.writeIndexes[last - 1]
  }

  private mutating func take(_ request: InternalRaftRequest, hasAlarm: Bool) {
    guard let body = request.request else { return }
    var puts: [PutRequest] = []
    switch body {
    case .put(let put): puts = [put]
    case .txn(let txn): puts = txn.puts
    case .deleteRange, .leaseRevoke, .leaseGrant: break
    case _: return
    }
    requests.append(body)
    isRefusable =
      isRefusable || hasAlarm || puts.contains { $0.lease != 0 }
      || !(request.header?.username ?? "").isEmpty
  }
}

extension InternalRaftRequest {
  /// Decodes the request of an entry; nil if it has another payload.
  init?(_ entry: EntryView, _ data: RawSpan) {
    do throws(ProtoError) {
      guard case .request(let request) = try EntryPayload(decoding: data, type: entry.type) else {
        return nil
      }
      self = request
    } catch {
      return nil
    }
  }
}
