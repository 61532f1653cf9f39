package import ByteCoding

extension Finding {
  /// Writes the finding.
  ///
  /// - Parameters:
  ///   - writer: Receives the object.

  ///   - cause: Index of the finding that explains this one.
  package func write(to writer: inout JSONWriter, cause: Int? = nil) {
    writer.beginObject()
    writer.field("id", problem.id)
    writer.field("name", problem.name)
    writer.field("title", problem.title)
    writer.field("severity", severity.rawValue)
    writer.field("layer", problem.layer.rawValue)
    writer.key("place")
    place.write(to: &writer)
    writer.field("observed", observed)
    writer.field("expected", expected)
    writer.field("consequence", consequence)
    writer.field("cause", cause)
    if count > 1 { writer.field("count", count) }
    writer.key("repair")
    writer.beginObject()
    writer.field("class", repair.rawValue)
    writer.endObject()
    writer.strings("references", problem.references)
    writer.endObject()
  }

}

extension Place {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("file", file)
    writer.field("offset", offset)
    writer.field("page", page)
    writer.field("item", item)
    writer.field("bucket", bucket)
    writer.field("index", index)
    writer.field("revision", revision?.description)
    writer.field("key", key?.description)
    writer.endObject()
  }
}
