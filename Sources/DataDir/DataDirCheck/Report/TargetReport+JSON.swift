package import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// The JSON form of reports, schema version 2; unknown fields are left out.
///
/// > Source: verify.md, "JSON form".
extension TargetReport {
  /// Writes one report.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("path", path)
    writer.field("kind", kind.rawValue)
    writer.field("verdict", verdict.rawValue)
    writer.field("summary", impact?.text)
    writer.key("facts")
    facts.write(to: &writer)
    writer.key("findings")
    writer.beginArray()
    for (finding, cause) in zip(findings, findings.causes) {
      finding.write(to: &writer, cause: cause)
    }
    writer.endArray()
    writer.strings("unproven", unproven)
    if !digests.isEmpty { writer.objects("digests", digests) { $1.writeFields(to: &$0) } }
    if !start.isEmpty { writer.values("start", start) { $1.write(to: &$0) } }

    writer.key("covered")
    writer.beginObject()
    writer.field("bytes", covered.readByteCount)
    writer.field("records", covered.recordCount)
    writer.field("pages", covered.pageCount)
    writer.field("rows", covered.rowCount)
    writer.endObject()
    writer.endObject()
  }
}

extension Facts {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("etcdVersion", etcdVersion)
    writer.field("clusterID", clusterID)
    writer.field("memberID", memberID)
    writer.field("memberName", memberName)
    if !members.isEmpty { writer.values("members", members) { $1.write(to: &$0) } }
    writer.field("revision", revision)
    writer.field("compactRevision", compactRevision)
    writer.field("consistentIndex", consistentIndex)
    writer.field("term", term)
    writer.field("hashKV", hashKV)
    writer.field("walFirstIndex", walFirstIndex)
    writer.field("walLastIndex", walLastIndex)
    writer.field("commit", commit)
    writer.field("snapshotIndex", snapshotIndex)
    writer.field("keys", keys)
    writer.field("rows", rows)
    writer.field("pages", pages)
    writer.endObject()
  }
}

extension MemberRecord {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("id", idText)
    writer.field("name", name)
    writer.strings("peerURLs", peerURLs ?? [])
    writer.strings("clientURLs", clientURLs)
    if isLearner {
      writer.key("isLearner")
      writer.bool(true)
    }
    writer.endObject()
  }
}
