extension RawSpan {
  /// Returns the first length-delimited field with a number; nil if there is none before damage.
  ///
  /// - Parameters:
  ///   - number: The number of the field.
  ///   - message: Where the message lies in these bytes.
  /// - Returns: Where the contents of the field lie.
  package func field(_ number: Int32, of message: Range<Int>) -> Range<Int>? {
    var reader = ProtoReader(range: message, depth: 0)
    do throws(ProtoError) {
      while !reader.isAtEnd {
        let tag = try reader.tag(self)
        if tag.number == number, tag.wireType == .lengthDelimited {
          return try reader.lengthDelimited(self)
        }
        try reader.skip(tag, self)
      }
    } catch { return nil }
    return nil
  }
}
