package import ByteCoding
internal import DataDirReading
internal import Findings

/// The fields of a report in a digest.
///
/// > Source: digest.md, "The report".
extension TargetReport: JSONRecord {
  package static var blank: Self { Self(path: "", kind: .dataDir) }

  package mutating func visit(_ fields: inout JSONFields) {
    fields(path: "path", &path)
    fields("kind", &kind)
    fields("facts", &facts)
    if let found = fields.derived("findings", findings) { add(found) }
    fields("unproven", &unproven)
    fields("covered", &covered)
    let layers = fields.derived("summarized", summaries.map(\.layer)) ?? []
    if let texts = fields.derived("summaries", summaries.map(\.text)) {
      summaries = zip(layers, texts).map { ($0, $1) }
    }
    fields("start", &start)
    fields("prospect", &prospect)
    if let found = fields.derived("parts", parts) { take(found) }
    fields.require(parts?.layout.kind ?? kind == kind)
  }
}

extension Facts: JSONRecord {
  package static var blank: Self { Self() }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("etcdVersion", &etcdVersion)
    fields("clusterID", &clusterID)
    fields("memberID", &memberID)
    fields("revision", &revision)
    fields("compactRevision", &compactRevision)
    fields("consistentIndex", &consistentIndex)
    fields("term", &term)
    fields("hashKV", &hashKV)
    fields("walFirstIndex", &walFirstIndex)
    fields("walLastIndex", &walLastIndex)
    fields("commit", &commit)
    fields("snapshotIndex", &snapshotIndex)
    fields("keys", &keys)
    fields("rows", &rows)
    fields("pages", &pages)
  }
}

extension Coverage: JSONRecord {
  package static var blank: Self { Self() }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("bytes", &byteCount)
    fields("readBytes", &readByteCount)
    fields("records", &recordCount)
    fields("pages", &pageCount)
    fields("rows", &rowCount)
  }
}
