package import ByteCoding
internal import Findings

/// The JSON form of answers: absent fields are left out.
extension Answer {
  /// Writes the answer as an object.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("id", subject.id)
    writer.field("severity", subject.severity.rawValue)
    writer.field("guess", isGuess)
    if lineCount > 0 {
      writer.field("firstLine", firstLine)
      writer.field("lastLine", lastLine)
      writer.field("lineCount", lineCount)
      writer.field("text", printable(line))
    }
    switch subject {
    case .messages(let explanation):
      let message = message ?? explanation.messages.first
      writer.field("message", message?.text)
      writer.field("source", message?.source)
      writer.field("meaning", explanation.meaning)
      writer.strings("findings", explanation.findings)
      writer.field("check", explanation.check)
      explanation.advice.write(to: &writer)
      writer.strings("references", explanation.threads)
    case .finding(_, let rows):
      writer.objects("findings", rows) { writer, row in
        writer.field("name", row.name)
        writer.field("title", row.title)
        writer.field("severity", row.severity.rawValue)
        writer.field("layer", row.layer.rawValue)
        writer.field("consequence", row.consequence)
        writer.strings("references", row.references)
      }
      Advice.list(for: rows).write(to: &writer)
    }
    writer.endObject()
  }
}

extension [Advice] {
  fileprivate func write(to writer: inout JSONWriter) {
    writer.objects("advice", self) { writer, advice in
      writer.field("text", advice.text)
      writer.strings("commands", advice.commands)
      writer.field("loses", advice.loss)
    }
  }
}
