internal import ByteCoding
internal import ProtoWire

/// A write in a log entry, as byte ranges of the entry's data.
///
/// > Source: formats.md §9.2, §10; `InternalRaftRequest`, `TxnRequest`, `PutRequest`,
/// > `DeleteRangeRequest`.
package enum LoggedWrite: Equatable {
  /// A put, with the byte ranges of key and value.
  case put(key: Range<Int>, value: Range<Int>, lease: Int64)
  /// A put that keeps the previous value or lease, so that the entry does not show the whole row.
  case update(key: Range<Int>)
  /// The deletion of one key.
  case deletion(key: Range<Int>)
  /// Deletion of a range of keys or of the keys of a lease, which the entry does not list.
  case deletions

  /// Calls `body` with every write of a normal entry, including both branches of transactions.
  ///
  /// Stops at data that does not decode: no member can have applied it.
  ///
  /// - Complexity: O(*fields*), without allocation
  package static func visit(_ data: RawSpan, _ body: (LoggedWrite) -> Void) {
    do throws(ProtoError) {
      var reader = ProtoReader(data)
      while !reader.isAtEnd {
        let tag = try reader.tag(data)
        switch (tag.number, tag.wireType) {
        // The method of a v2 request, whose value has the field number of a put.
        case (2, .lengthDelimited): return
        case (4, .lengthDelimited): body(try put(try reader.nested(data), data))
        case (5, .lengthDelimited): body(try deletion(try reader.nested(data), data))
        case (6, .lengthDelimited): try visitTxn(try reader.nested(data), data, body)
        case (9, .lengthDelimited):
          _ = try reader.lengthDelimited(data)
          body(.deletions)
        default: try reader.skip(tag, data)
        }
      }
    } catch {
      return
    }
  }

  /// Returns the number of the field with the request: 4 for a put, 6 for a transaction, 10 for an
  /// alarm, 1011 for the end of auth.
  ///
  /// > Source: formats.md §9.2, `InternalRaftRequest`.
  package static func requestField(of data: RawSpan) -> Int32? {
    do throws(ProtoError) {
      var reader = ProtoReader(data)
      while !reader.isAtEnd {
        let tag = try reader.tag(data)
        if tag.wireType == .lengthDelimited, tag.number != 100 { return tag.number }
        try reader.skip(tag, data)
      }
    } catch {
      return nil
    }
    return nil
  }

  private static func visitTxn(
    _ txn: ProtoReader,
    _ data: borrowing RawSpan,
    _ body: (LoggedWrite) -> Void
  ) throws(ProtoError) {
    var reader = txn
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      guard tag.wireType == .lengthDelimited, tag.number == 2 || tag.number == 3 else {
        try reader.skip(tag, data)
        continue
      }
      var operation = try reader.nested(data)
      while !operation.isAtEnd {
        let tag = try operation.tag(data)
        switch (tag.number, tag.wireType) {
        case (2, .lengthDelimited): body(try put(try operation.nested(data), data))
        case (3, .lengthDelimited): body(try deletion(try operation.nested(data), data))
        case (4, .lengthDelimited): try visitTxn(try operation.nested(data), data, body)
        default: try operation.skip(tag, data)
        }
      }
    }
  }

  private static func put(
    _ request: ProtoReader,
    _ data: borrowing RawSpan
  ) throws(ProtoError) -> LoggedWrite {
    var reader = request
    var (key, value, lease, keeps) = (0..<0, 0..<0, Int64(0), false)
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      switch (tag.number, tag.wireType) {
      case (1, .lengthDelimited): key = try reader.lengthDelimited(data)
      case (2, .lengthDelimited): value = try reader.lengthDelimited(data)
      case (3, .varint): lease = Int64(bitPattern: try reader.varint(data))
      case (5, .varint), (6, .varint): keeps = try reader.varint(data) != 0 || keeps
      default: try reader.skip(tag, data)
      }
    }
    return keeps ? .update(key: key) : .put(key: key, value: value, lease: lease)
  }

  private static func deletion(
    _ request: ProtoReader,
    _ data: borrowing RawSpan
  ) throws(ProtoError) -> LoggedWrite {
    var reader = request
    var (key, end) = (0..<0, 0..<0)
    while !reader.isAtEnd {
      let tag = try reader.tag(data)
      switch (tag.number, tag.wireType) {
      case (1, .lengthDelimited): key = try reader.lengthDelimited(data)
      case (2, .lengthDelimited): end = try reader.lengthDelimited(data)
      default: try reader.skip(tag, data)
      }
    }
    return end.isEmpty ? .deletion(key: key) : .deletions
  }
}
