internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

extension LeafScan {
  /// Decodes one row of bucket `key`; reports M1 or M2 if it does not decode.
  mutating func takeRow(
    _ element: LeafElement,
    item: Int,
    _ bytes: RawSpan,
    hasRowChecksum: Bool
  ) {
    let at: RevisionKey
    do throws(RevisionKeyError) {
      at = try RevisionKey(parsing: bytes.extracting(element.key))
    } catch {
      result.isDamaged = true
      noteStray(bytes.extracting(element.key), value: bytes.extracting(element.value))
      return add(
        .revisionKeyFormat,
        item: item,
        observed: error.message,
        expected: "8 bytes, `_`, 8 bytes, and `t` on a tombstone"
      )
    }
    let value = bytes.extracting(element.value)
    let view: KeyValueView
    do throws(ProtoError) {
      view = try KeyValueView(decoding: value)
    } catch {
      result.isDamaged = true
      noteStray(bytes.extracting(element.key), value: value)
      return add(
        .rowDecode,
        item: item,
        revision: .at(at),
        observed: "\(error)",
        expected: "an mvccpb.KeyValue"
      )
    }
    let key = value.extracting(view.key)
    if element.value.upperBound > LostBlock.byteCount {
      checkZeros(in: view, at, item: item, offset: element.value.lowerBound, bytes)
    }
    let start = result.batch.keys.count
    result.batch.keys.append(key)
    let range = element.key.lowerBound..<element.value.upperBound
    result.batch.rows.append(
      ScannedRow(
        at: at,
        createRevision: view.createRevision,
        modRevision: view.modRevision,
        version: view.version,
        lease: view.lease,
        keyRange: start..<result.batch.keys.count,
        keyHash: key.tableHash,
        valueByteCount: view.value.count,
        byteCount: range.count,
        crc: hasRowChecksum ? CRC32C.checksum(bytes.extracting(range)) : 0,
        valueCRC: wants.contains(.valueChecksums)
          ? CRC32C.checksum(value.extracting(view.value)) : 0,
        page: page,
        item: item
      )
    )
  }

  /// M2: a value that has any other byte has no ``LostBlock``.
  private mutating func checkZeros(
    in row: KeyValueView,
    _ at: RevisionKey,
    item: Int,
    offset: Int,
    _ bytes: RawSpan
  ) {
    let value = offset + row.value.lowerBound..<offset + row.value.upperBound
    guard let zeros = LostBlock.zeros(in: value, of: bytes), zeros != value else { return }
    let key = bytes.array(offset + row.key.lowerBound..<offset + row.key.upperBound)
    let place = Place(
      file: database,
      page: page,
      item: item,
      bucket: bucket,
      revision: .at(at),
      key: .text(key, limit: 120)
    )
    let start = zeros.lowerBound - value.lowerBound
    let observed = "\(zeros.count) zeros from byte \(start) of \(value.count) on"
    result.findings.add(
      Finding(.valueZeroed, at: place, observed: observed, expected: "other bytes")
    )
  }

  /// Keeps a pair on which a server can fail when it restores the index.
  private mutating func noteStray(_ key: RawSpan, value: RawSpan) {
    guard result.strayRows.count < BackendFacts.strayCountMax else { return }
    let isReadable = KeyValueView(ifValid: value) != nil
    result.strayRows.append(StrayRow(key: key.array(), isReadable: isReadable))
  }
}
