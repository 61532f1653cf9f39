package import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// The JSON form of a comparison, which `verify` prints as the member `comparison`.
///
/// > Source: verify.md, "JSON form".
extension MembersReport {
  /// Writes the comparison as an object.
  ///
  /// `firstDivergence` is null if the rows are equal, and absent if they were not compared.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("clusterID", clusterID)
    writer.field("voters", voterCount == 0 ? nil : voterCount)
    writer.field("logMatching", logMatching)
    writer.field("commonRevision", commonRevision)
    writer.field("commonHashKV", commonHash)
    if let firstDivergence {
      writer.key("firstDivergence")
      firstDivergence.write(to: &writer)
    } else if commonRevision != nil {
      writer.key("firstDivergence")
      writer.null()
    }

    writer.objects("members", members) { writer, member in member.write(to: &writer) }
    if isUndecided {
      writer.objects("histories", histories) { writer, history in history.write(to: &writer) }
    }
    writer.values("findings", findings) { $1.write(to: &$0) }
    writer.strings("unproven", unproven)
    writer.endObject()
  }
}

extension MembersReport.Member {
  /// Writes the members of the object.
  fileprivate func write(to writer: inout JSONWriter) {
    writer.field("path", path)
    writer.field("standing", standing.word)
    writer.field("memberID", memberID)
    writer.field("name", name)
    writer.field("lastTerm", lastTerm)
    writer.field("lastIndex", lastIndex)
    writer.field("revision", revision)
    if !ownKeys.isEmpty { writer.keys(ownKeys) }
    guard let source else { return }
    writer.key("source")
    writer.beginObject()
    writer.field("usable", source.isUsable)
    if case .unusable(let reason) = source.method {
      writer.field("reason", reason)
    } else {
      writer.field("keptIndex", source.keptIndex)
      writer.field("lostEntries", source.lostEntryCount)
      writer.field("lostSeconds", source.lostSeconds)
    }
    writer.endObject()
  }
}

extension MembersReport.Divergence {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("revision", revision)
    writer.field("key", key)
    writer.field("index", index)
    writer.field("term", term)
    writer.field("request", request)
    writer.objects("holdings", holdings) { writer, holding in
      writer.field("path", holding.path)
      writer.field("row", holding.text)
    }
    writer.strings("wrong", wrongPaths)
    writer.field("proof", proof)
    writer.endObject()
  }
}

extension MembersReport.History {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.strings("paths", paths)
    writer.field("lastIndex", lastIndex)
    writer.field("revision", revision)
    writer.strings("buckets", ownBuckets.map(\.rawValue))
    writer.field("lackedKeyCount", lackedKeyCount)
    if let ownKeys { writer.keys(ownKeys) }
    if !deletedKeys.isEmpty { writer.keys(deletedKeys, as: "deletedKeys") }
  }
}

extension JSONWriter {
  fileprivate mutating func keys(_ keys: [[UInt8]], as name: String = "keys") {
    objects(name, keys) { writer, key in
      writer.field("key", Base64.encode(key))
      writer.field("text", printable(key, limit: .max))
    }
  }
}
