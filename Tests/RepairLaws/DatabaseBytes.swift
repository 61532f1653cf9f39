internal import ByteCoding

/// The bytes of a sound database that have a meaning, by their kinds.
///
/// Most of a file is values and free space, so a random offset seldom hits anything else. The pages
/// are followed here without the readers that the laws test.
///
/// > Source: formats.md §5.
struct DatabaseBytes {
  /// For each kind, such as `lease key` or `key header`, its places in the file.
  private(set) var ranges: [String: [Range<Int>]] = [:]
  private let bytes: [UInt8]

  /// Follows the last commit of a file with pages of 4 KiB.
  init(_ bytes: [UInt8]) {
    self.bytes = bytes
    let meta = number(at: 64) > number(at: 4096 + 64) ? 0 : 4096
    takePage(at: number(at: meta + 32) * 4096, of: "root")
  }

  private func number(at offset: Int) -> Int {
    Int(bytes.rawSpan.littleEndian(at: offset) as UInt32)
  }

  private mutating func take(_ kind: String, at offset: Int, count: Int) {
    if count > 0 { ranges[kind, default: []].append(offset..<offset + count) }
  }

  private mutating func takePage(at page: Int, of bucket: String) {
    take("\(bucket) header", at: page, count: 16)
    for element in (0..<number(at: page + 8) >> 16).map({ page + 16 + 16 * $0 }) {
      let fields = (0..<4).map { number(at: element + 4 * $0) }
      guard bytes[page + 8] == 2 else {
        take("\(bucket) branch", at: element, count: 16)
        take("\(bucket) separator", at: element + fields[0], count: fields[1])
        takePage(at: fields[2] * 4096, of: bucket)
        continue
      }
      let (key, value) = (element + fields[1], element + fields[1] + fields[2])
      take("\(bucket) element", at: element, count: 16)
      take("\(bucket) key", at: key, count: fields[2])
      // A row begins with its key and its numbers.
      let count = fields[0] == 1 ? 16 : bucket == "key" ? min(fields[3], 20) : fields[3]
      let name = String(decoding: bytes[key..<value], as: UTF8.self)
      take("\(bucket) \(bucket == "meta" ? name : "value")", at: value, count: count)
      guard fields[0] == 1 else { continue }
      let root = number(at: value)
      takePage(at: root == 0 ? value + 16 : root * 4096, of: name)
    }
  }
}
