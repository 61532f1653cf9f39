package import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

extension ReplayReport {
  /// Writes the report as one object.
  ///
  /// In `rows`, `proven` and `unproven` count rows of bucket `key`, `different` rows of all
  /// buckets.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.key("from")
    writer.beginObject()
    writer.field("index", firstIndex)
    writer.endObject()
    writer.key("to")
    writer.beginObject()
    writer.field("index", lastIndex)
    writer.field("term", term)
    writer.endObject()
    writer.field("revision", revision)
    writer.field("compactRevision", compactRevision)
    writer.field("hashKV", hashKV)
    writer.key("rows")
    writer.beginObject()
    writer.field("proven", rows.proven)
    writer.field("unproven", rows.unproven)
    writer.field("different", differentCount)
    writer.endObject()
    writer.key("firstDifference")
    if let firstDifference { firstDifference.write(to: &writer) } else { writer.null() }
    if !differences.isEmpty { writer.values("differences", differences) { $1.write(to: &$0) } }
    writer.endObject()
  }
}

extension ReplayDifference {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("bucket", bucket)
    writer.field("revision", revision?.description)
    writer.field("key", key.description)
    writer.field("observed", observed)
    writer.field("expected", expected)
    writer.field("index", index)
    writer.field("request", request)
    writer.endObject()
  }
}
