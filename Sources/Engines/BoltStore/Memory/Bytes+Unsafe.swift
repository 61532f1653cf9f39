internal import ByteCoding
internal import CPrefetch

/// Unowned bytes: a key, a value or a page.
///
/// This is only an address and a length, so a node's hundred items need no allocation and no
/// reference counting. The code must ensure that the owner of the bytes outlives them:
///
/// | bytes of | owner |
/// |---|---|
/// | a page | the transaction's ``PageMemory`` |
/// | a key or value written by the transaction | the transaction's ``Arena`` |
/// | an argument | the caller, during the call |
///
/// This type is not visible outside the module. Callers get spans that cannot outlive their cursor.
struct Bytes {
  /// Address of the first byte; undefined if `count` is zero.
  let address: UInt
  /// Number of bytes.
  let count: Int

  @inline(__always)
  init(address: UInt, count: Int) {
    self.address = address
    self.count = count
  }

  /// Refers to borrowed bytes, which are valid as long as the span.
  @inline(__always)
  init(borrowing span: RawSpan) {
    self.init(
      address: unsafe span.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) },
      count: span.byteCount
    )
  }

  /// Number of bytes that a processor loads into its cache at once.
  static var cacheLineByteCount: Int { 64 }

  /// An empty value.
  static var none: Bytes { Bytes(address: 0, count: 0) }

  /// The bytes as a span, valid as long as their owner exists.
  @inline(__always)
  var span: RawSpan {
    @_lifetime(immortal)
    get {
      let buffer = unsafe UnsafeRawBufferPointer(
        start: UnsafeRawPointer(bitPattern: address),
        count: count
      )
      return unsafe _overrideLifetime(buffer.bytes, copying: ())
    }
  }

  /// The address after the last byte.
  var end: UInt { address &+ UInt(bitPattern: count) }

  /// A copy of the bytes.
  var array: [UInt8] { count == 0 ? [] : span.array() }

  /// Returns part of the bytes.
  ///
  /// - Precondition: The range is within the bytes.
  @inline(__always)
  func slice(_ range: Range<Int>) -> Bytes {
    precondition(range.upperBound <= count && range.lowerBound >= 0, "\(range) of \(count) bytes")
    return Bytes(address: address &+ UInt(bitPattern: range.lowerBound), count: range.count)
  }

  /// Compares bytewise; the result is negative, zero or positive, and a prefix comes first.
  ///
  /// - Complexity: O(*n*) in the shorter length, eight bytes at a time.
  @inline(__always)
  func compare(_ other: Bytes) -> Int {
    let common = Swift.min(count, other.count)
    guard common > 0, let left = unsafe UnsafeRawPointer(bitPattern: address),
      let right = unsafe UnsafeRawPointer(bitPattern: other.address)
    else { return count &- other.count }
    var offset = 0
    while offset &+ 8 <= common {
      let a = unsafe left.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
      let b = unsafe right.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
      if a != b { return a.bigEndian < b.bigEndian ? -1 : 1 }
      offset &+= 8
    }
    while offset < common {
      let a = unsafe left.load(fromByteOffset: offset, as: UInt8.self)
      let b = unsafe right.load(fromByteOffset: offset, as: UInt8.self)
      if a != b { return a < b ? -1 : 1 }
      offset &+= 1
    }
    return count &- other.count
  }

  /// Whether both have equal contents.
  @inline(__always)
  func isEqual(to other: Bytes) -> Bool { count == other.count && compare(other) == 0 }

  /// The first eight bytes as a big-endian number; zero if there are fewer.
  @inline(__always)
  var firstWord: UInt64 { count < 8 ? 0 : load(0, as: UInt64.self).byteSwapped }

  /// Starts to load some of the bytes into the processor's cache, and does not wait for them.
  ///
  /// Nothing is read, so the range need not be within the bytes.
  ///
  /// - Complexity: O(*n*) in `byteCount`
  @inline(__always)
  func prefetch(from offset: Int, byteCount: Int) {
    prefetch_bytes(address &+ UInt(bitPattern: offset), byteCount)
  }

  /// Loads a little-endian integer.
  ///
  /// - Precondition: The integer is within the bytes. Callers compare offsets from a file with the
  ///   size first and throw; this check keeps a mistake in one of them from reading other memory.
  @inline(__always)
  func load<T: FixedWidthInteger & BitwiseCopyable>(_ offset: Int, as type: T.Type = T.self) -> T {
    precondition(offset >= 0 && offset <= count &- T.bitWidth / 8, "\(offset) of \(count) bytes")
    guard let start = unsafe UnsafeRawPointer(bitPattern: address) else { return 0 }
    return T(littleEndian: unsafe start.loadUnaligned(fromByteOffset: offset, as: T.self))
  }
}
