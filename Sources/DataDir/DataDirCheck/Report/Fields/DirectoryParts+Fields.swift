package import ByteCoding
internal import DataDirReading
package import EtcdMessages
package import ProtoWire
package import SchemaFormat
internal import SnapFormat

/// What a digest says about the parts: enough to compare members, and to plan their recovery.
///
/// > Source: digest.md, "The report".
extension DirectoryParts: JSONRecord {
  package static var blank: Self { Self(layout: .blank) }

  package mutating func visit(_ fields: inout JSONFields) {
    let found = fields.derived("layout", layout)
    fields.require(found != nil || !fields.isReading)
    layout = found ?? layout
    fields("wal", &wal)
    fields("snap", &snap)
    let isEmpty = if case .empty = database { true } else { false }
    let failure = if case .unreadable(let text) = database { text } else { String?.none }
    if fields.derived("isDatabaseEmpty", isEmpty) == true { database = .empty }
    if let text = fields.derived("databaseFailure", failure) { database = .unreadable(text) }
    if let facts = fields.derived("database", backend) { database = .read(facts) }
  }

  /// Takes out passwords; and for a digest that is stored, the roles, whose permissions name keys.
  package mutating func removeSecrets(keepsRoles: Bool) {
    guard var facts = backend else { return }
    facts.buckets = facts.buckets.filter { EtcdBucket(rawValue: $0.key) != nil }
    facts.buckets[EtcdBucket.authUsers.rawValue] = facts.pairs(.authUsers).compactMap { pair in
      guard var user = AuthUser(json: JSONBytes(pair.value).json) else { return nil }
      user.password = []
      return BucketPair(key: pair.key, value: user.encoded(as: .gogo), page: 0)
    }
    if !keepsRoles, facts.buckets.removeValue(forKey: EtcdBucket.authRoles.rawValue)?.first != nil {
      facts.truncatedBuckets.insert(EtcdBucket.authRoles.rawValue)
    }
    // Damage may have put the page of some rows in the place of another bucket.
    facts.buckets = facts.buckets.mapValues { pairs in
      pairs.filter {
        !(17...18).contains($0.key.count) || $0.key[8] != UInt8(ascii: "_") || $0.key[0] != 0
      }
    }
    database = .read(facts)
  }
}

extension BackendFacts: JSONRecord {
  package static var blank: Self { Self(file: "") }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("file", &file)
    for name in EtcdBucket.allCases.map(\.rawValue) { fields(name, &buckets[name]) }
    if let names = fields.derived("incomplete", truncatedBuckets.sorted()) {
      truncatedBuckets = Set(names)
    }
    fields("pageBytes", &pageByteCount)
    fields("pages", &pageCount)
    fields("fileBytes", &fileByteCount)
    fields("isWhole", &isWhole)
    fields("revision", &revision)
    fields.require(revision > 0)
    fields("finishedCompactRevision", &finishedCompactRevision)
    fields("scheduledCompactRevision", &scheduledCompactRevision)
    fields("rows", &rowCount)
    fields("keys", &keyCount)
  }
}

extension BucketPair: JSONRecord {
  package static var blank: Self { Self(key: [], value: [], page: 0) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("key", &key)
    fields("value", &value)
  }
}

extension SnapReport: JSONRecord {
  package static var blank: Self { Self(directory: "") }

  package mutating func visit(_ fields: inout JSONFields) {
    if let names = fields.derived("files", files.map(\.name)) {
      files = names.map { SnapFileReport(name: $0, byteCount: 0) }
    }
    fields("loaded", &loaded)
    let index = fields.derived("lastUsedIndex", lastUsedIndex) ?? 0
    fields.require(index < WALReport.indexBound)
    digested = (index, fields.derived("hasV2Keys", hasV2Keys) ?? false)
  }
}

extension LoadedSnapshot: JSONRecord {
  package static var blank: Self { Self(index: 0, term: 0, confState: nil) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("index", &index)
    fields("term", &term)
    fields("confState", &confState)
    fields("file", &file)
    let removed = fields.derived("removed", membership?.removed) ?? []
    let version = fields.derived("version", membership?.version)
    guard let members = fields.derived("members", membership?.members) else { return }
    membership = V2Membership(members: members, removed: removed, version: version)
  }
}

extension MemberRecord: JSONField {
  package var json: JSONValue { JSONBytes(encoded).json }

  package init?(json: JSONValue) {
    guard let bytes = JSONBytes(json: json)?.bytes else { return nil }
    self.init(ifValid: bytes)
  }
}

/// A message of etcd, whose encoded form is a field in Base64.
package protocol JSONMessage: ProtoMessage, JSONField {}

extension JSONMessage {
  package var json: JSONValue { JSONBytes(encoded(as: .gogo)).json }

  package init?(json: JSONValue) {
    guard let bytes = JSONBytes(json: json)?.bytes else { return nil }
    do throws(ProtoError) { try self.init(decoding: bytes.rawSpan) } catch { return nil }
  }
}

extension AuthUser: JSONMessage {}
extension ConfState: JSONMessage {}
extension Entry: JSONMessage {}
extension HardState: JSONMessage {}
extension MemberMetadata: JSONMessage {}
extension WALSnapshot: JSONMessage {}
