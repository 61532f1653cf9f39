internal import DataDirReading
package import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

extension BackendFacts {
  /// Returns the alarms that are on once a server has applied the rest of the WAL.
  ///
  /// A row that does not decode is left out; C6 reports it.
  package func alarms(after wal: WALReport?) -> [AlarmMember] {
    var alarms = pairs(.alarm).compactMap { AlarmMember(ifValid: $0.key) }
    guard let wal, let applied = consistentIndex else { return alarms }
    for entry in wal.keptEntries where entry.index > applied && entry.index <= wal.lastValidIndex {
      guard let request = entry.alarmChange else { continue }
      let alarm = AlarmMember.with { ($0.memberID, $0.alarm) = (request.memberID, request.alarm) }
      alarms.removeAll { $0 == alarm }
      if request.action == .activate { alarms.append(alarm) }
    }
    return alarms
  }
}

extension AlarmRequest {
  /// Whether it raises or clears an alarm.
  ///
  /// Listing alarms also writes a WAL entry, and `etcdctl endpoint health` lists them.
  package var isChange: Bool { action == .activate && alarm.rawValue != 0 || action == .deactivate }
}

extension LoggedEntry {
  /// The request if it raises or clears an alarm; otherwise nil.
  package var alarmChange: AlarmRequest? {
    guard case .request(let logged) = payload, case .alarm(let request) = logged.request else {
      return nil
    }
    return request.isChange ? request : nil
  }
}
