internal import ByteCoding
internal import ProtoWire

/// What the writes of an entry depend on.
///
/// Kubernetes writes with a transaction that compares the `mod_revision` of the one key that it
/// changes. So the rows of that key alone tell whether such a write took effect.
package struct WriteCondition: BitwiseCopyable, Equatable, Sendable {
  /// The expected `mod_revision`, or one of the negative numbers below.
  package private(set) var word: Int64

  /// Nothing.
  package static let always = WriteCondition(word: -1)
  /// Other comparisons; the entry makes all its writes or none.
  package static let unknown = WriteCondition(word: -2)
  /// The transaction has writes in several branches, so it may make only some of them.
  package static let branching = WriteCondition(word: -3)

  /// The `mod_revision` that the first written key must have, 0 if it must not exist; nil for other conditions.
  package var modRevision: Int64? { word >= 0 ? word : nil }

  /// Creates a condition from its number.
  package init(word: Int64) { self.word = word }

  /// Reads the condition of the transaction in the data of an entry.
  ///
  /// > Source: formats.md §10, `TxnRequest`, `Compare`, `RequestOp`.
  package init(ofTransactionIn data: RawSpan) {
    self = .branching
    do throws(ProtoError) {
      var request = ProtoReader(data)
      while !request.isAtEnd {
        let tag = try request.tag(data)
        guard tag.number == 6, tag.wireType == .lengthDelimited else {
          try request.skip(tag, data)
          continue
        }
        self = try Self.read(try request.nested(data), data)
      }
    } catch {
      self = .branching
    }
  }

  private static func read(_ txn: ProtoReader, _ data: borrowing RawSpan) throws(ProtoError) -> Self
  {
    var (reader, compared, written) = (txn, [(key: Range<Int>, word: Int64)](), [Range<Int>]())
    var branches: Set<Int32> = []
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      guard tag.wireType == .lengthDelimited else { return .branching }
      var part = try reader.nested(data)
      if tag.number == 1 {
        compared.append(try comparison(part, data))
        continue
      }
      let operation = try part.tag(data)
      guard operation.wireType == .lengthDelimited, operation.number <= 3 else { return .branching }
      // After a failed comparison, Kubernetes reads the key.
      if operation.number == 1 { continue }
      var write = try part.nested(data)
      let first = try write.tag(data)
      guard first.number == 1, first.wireType == .lengthDelimited else { return .branching }
      written.append(try write.lengthDelimited(data))
      branches.insert(tag.number)
    }
    guard branches.count == 1 else { return .branching }
    guard branches == [2], compared.count <= 1 else { return .unknown }
    guard let (key, word) = compared.first else { return .always }
    return data.extracting(key).isEqual(to: data.extracting(written[0]))
      ? Self(word: word) : .unknown
  }

  private static func comparison(_ compare: ProtoReader, _ data: borrowing RawSpan)
    throws(ProtoError) -> (key: Range<Int>, word: Int64)
  {
    var (reader, key, target, operand, field) = (compare, 0..<0, 0 as UInt64, 0 as UInt64, 0)
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      switch (tag.number, tag.wireType) {
      case (2, .varint): target = try reader.varint(data)
      case (3, .lengthDelimited): key = try reader.lengthDelimited(data)
      case (4...6, .varint): (operand, field) = (try reader.varint(data), Int(tag.number))
      case (_, _): return (key, unknown.word)
      }
    }
    // A version or a create revision of 0 says the same as a mod revision of 0.
    let isKnown = target <= 2 && (operand == 0 || target == 2 && field == 6)
    return (key, isKnown ? Int64(exactly: operand) ?? unknown.word : unknown.word)
  }
}
