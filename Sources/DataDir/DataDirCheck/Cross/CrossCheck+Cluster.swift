internal import ByteCoding
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// C6: cluster version, downgrade and alarms.
///
/// > Source: formats.md §6.1 (buckets `cluster` and `alarm`).
extension CrossCheck {
  mutating func checkCluster(_ backend: BackendFacts, _ states: [MembershipState]?) {
    checkVersion(backend, states)
    checkDowngrade(backend)
    for pair in backend.pairs(.alarm) { checkAlarmRow(backend, pair) }
    for alarm in backend.alarms(after: wal) { report(alarm, of: backend) }
  }

  private mutating func checkVersion(_ backend: BackendFacts, _ states: [MembershipState]?) {
    guard let pair = backend.cluster(.clusterVersion) else { return }
    let place = backend.place("cluster", pair)
    guard SemanticVersion(parsing: pair.value.rawSpan) != nil else {
      return add(
        .clusterMalformed,
        at: place,
        observed: shown(pair.value),
        expected: "a version such as 3.5.0"
      )
    }
    guard let states, let expected = states.first?.clusterVersion else { return }
    let text = String(decoding: pair.value, as: UTF8.self)
    guard !states.contains(where: { $0.clusterVersion == text }) else { return }
    add(
      .clusterVersion,
      at: place,
      observed: shown(pair.value),
      expected: "\(shown([expected])), according to the WAL"
    )
  }

  private mutating func checkDowngrade(_ backend: BackendFacts) {
    guard let pair = backend.cluster(.downgrade) else { return }
    let place = backend.place("cluster", pair)
    do throws(RecordError) {
      let downgrade = try DowngradeRecord(parsing: pair.value.rawSpan)
      guard downgrade.enabled else { return }
      guard SemanticVersion(downgrade.targetVersion) != nil else {
        return add(
          .clusterMalformed,
          at: place,
          observed: "target \(shown([downgrade.targetVersion]))",
          expected: "a version such as 3.5.0"
        )
      }
      // During a downgrade only servers of the target version may join, so a 3.5 server that is not
      // the target refuses to start.
      let isBarred =
        backend.schemaVersion?.minor == 5 && !downgrade.targetVersion.hasPrefix("3.5.")
      add(
        .downgradeActive,
        at: place,
        observed: "a downgrade to \(shown([downgrade.targetVersion]))",
        expected: "no downgrade",
        severity: isBarred ? .error : .notice,
        consequence: isBarred
          ? "etcd 3.5 refuses to start: server version is not allowed to join when downgrade is "
            + "enabled" : nil
      )
    } catch {
      add(
        .clusterMalformed,
        at: place,
        observed: error.message,
        expected: "the state of a downgrade as JSON"
      )
    }
  }

  private mutating func checkAlarmRow(_ backend: BackendFacts, _ pair: BucketPair) {
    do throws(ProtoError) {
      _ = try AlarmMember(decoding: pair.key.rawSpan)
    } catch {
      add(
        .clusterMalformed,
        at: backend.place("alarm", pair),
        observed: "\(error)",
        expected: "an AlarmMember as key"
      )
    }
  }

  private mutating func report(_ alarm: AlarmMember, of backend: BackendFacts) {
    let alarms = Place(file: backend.file, bucket: EtcdBucket.alarm.rawValue)
    let members = backend.pairs(.members).map { String(decoding: $0.key, as: UTF8.self) }
    let id = hexadecimal(alarm.memberID)
    let isKnown = alarm.memberID == 0 || members.isEmpty || members.contains(id)
    let observed = "\(alarm.alarm) of member \(id)" + (isKnown ? "" : ", which is not in members")
    switch alarm.alarm {
    case .noSpace: add(.noSpaceAlarm, at: alarms, observed: observed, expected: "no alarm")
    case .corrupt: add(.corruptAlarm, at: alarms, observed: observed, expected: "no alarm")
    default: add(.unknownAlarm, at: alarms, observed: observed, expected: "NOSPACE or CORRUPT")
    }
  }
}
