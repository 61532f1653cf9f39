internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import KubernetesObjects
internal import Replay
internal import SchemaFormat
internal import Unpacking
internal import YAMLReading

/// Makes objects of stored values, and says on stderr which it cannot.
final class ObjectReader {
  /// Whether a value could not be read, so that something is left out.
  var hasFailed = false
  /// The prefix of `--etcd-prefix`; nil if it is to be guessed.
  let prefix: [UInt8]?
  /// The keys of which stderr has said that they are left out.
  private var named: Set<[UInt8]> = []
  /// The decryption keys from `--encryption-config`; nil without that option.
  let keys: EncryptionKeys?
  private let output: Output

  /// Loads the decryption keys from `--encryption-config`, if that option is given.
  init(_ arguments: ParsedArguments, _ output: Output) throws {
    self.output = output
    prefix = arguments.text(.etcdPrefix).map { Array($0.utf8) }
    keys = try arguments.text(.encryption).map { path in
      do {
        let text = try userFiles.text(of: path, byteCountMax: YAMLReader.byteCountMax)
        return try EncryptionKeys(try YAMLReader.documents(in: text, limit: 1).first ?? .null)
      } catch let error as YAMLError {
        throw UnreadableInput("\(path): \(error.message)")
      } catch let error as EncryptionError {
        throw UnreadableInput("\(path): \(error.message)")
      }
    }
  }

  /// Returns a value decrypted, as far as there are keys; a failure is reported.
  func plain(_ value: [UInt8], of key: [UInt8]) -> [UInt8]? {
    do throws(EncryptionError) {
      return try keys?.decrypt(value, of: key) ?? value
    } catch {
      fail(key, error.message)
      return nil
    }
  }

  /// Returns a value decrypted, or else as it is, without a report.
  func decrypted(_ value: [UInt8], of key: [UInt8]) -> [UInt8] {
    do throws(EncryptionError) { return try keys?.decrypt(value, of: key) ?? value } catch {
      return value
    }
  }

  /// Returns the object in a value; nil if it cannot be read.
  func object(_ value: [UInt8], of key: [UInt8]) -> JSONValue? {
    guard let plain = plain(value, of: key) else { return nil }
    let (object, fault) = Self.decoded(plain)
    if let fault { fail(key, fault) }
    return object
  }

  /// Returns the object in a decrypted value, as far as it can be read, and what is wrong with it.
  static func decoded(_ plain: [UInt8]) -> (object: JSONValue?, fault: String?) {
    do throws(ObjectError) {
      var fault: ObjectError?
      return switch try StoredObject(decoding: plain.rawSpan, fault: &fault) {
      case .object(let object): (object, fault?.message)
      case .encrypted("kms"): (nil, "encrypted by a KMS plugin, whose keys no file has")
      case .encrypted(let provider): (nil, "encrypted by \(provider); give --encryption-config")
      case .other: (nil, "not a Kubernetes object")
      }
    } catch {
      return (nil, error.message)
    }
  }

  /// Whether a value has been reported as one that cannot be read.
  func hasFailed(_ key: [UInt8]) -> Bool { named.contains(key) }

  /// Says that some objects are left out, because their keys do not fit the prefix.
  func leaveOut(_ keys: [[UInt8]], prefix: [UInt8]) {
    guard let first = keys.first else { return }
    let others = keys.count > 1 ? " with \(countedGrouped(keys.count - 1, "more object"))" : ""
    let taken = printable(output.redaction.key(prefix), limit: .max)
    fail(first, "left out\(others), because the prefix is taken to be \(taken); see --etcd-prefix")
  }

  /// Says why a value is left out, once for each key.
  func fail(_ key: [UInt8], _ reason: String) {
    hasFailed = true
    guard named.insert(key).inserted else { return }
    output.remark("\(printable(output.redaction.key(key), limit: .max)): \(reason)")
  }
}

/// The objects of a cluster at one moment.
struct ClusterObjects {
  /// Their keys.
  let keys: ExportedKeys
  /// The objects by kind, namespace and name.
  let catalog: ObjectCatalog
  let reader: ObjectReader

  /// Reads the keys; prints to stderr which rows could not be read.
  ///
  /// With a selection, the catalog may lack the objects of other kinds.
  init(
    _ history: ClusterHistory,
    at moment: LogMoment,
    for selection: String? = nil,
    _ reader: ObjectReader,
    _ output: Output
  ) throws {
    var query = ExportQuery(history, .all, at: moment)
    if let selection, let filter = SelectionFilter(selection) { query.isWanted = filter.passes }
    let keys = try query.run()
    output.describeDoubts(of: keys, by: output.remark)
    (self.keys, self.reader) = (keys, reader)
    catalog = ObjectCatalog(
      keys.keys.map(\.bytes),
      prefix: reader.prefix,
      decrypt: reader.decrypted
    ) { try keys.pair(of: keys.keys[$0]).value }
    let strays = try catalog.strayPositions(isOnlyInside: reader.prefix != nil)
    reader.leaveOut(strays.map { keys.keys[$0].bytes }, prefix: catalog.prefix)
  }

  /// Reads a path at the moment that the command line names.
  init(_ path: String, for selection: String? = nil, _ arguments: ParsedArguments, _ output: Output)
    throws
  {
    let (moment, reader) = (try arguments.moment(), try ObjectReader(arguments, output))
    try self.init(arguments.history(of: path, output), at: moment, for: selection, reader, output)
  }

  /// Reads an object; nil if it cannot be read, which is reported.
  func object(_ entry: ObjectCatalog.Entry) throws -> JSONValue? {
    reader.object(try catalog.value(of: entry), of: keys.keys[entry.position].bytes)
  }

  /// Reports an object that does not decode; a list has its name even without a key to decrypt it.
  func check(_ entry: ObjectCatalog.Entry) throws {
    let key = keys.keys[entry.position].bytes
    guard let plain = reader.plain(try catalog.value(of: entry), of: key),
      StoredObject.provider(of: plain.rawSpan) == nil,
      let fault = ObjectReader.decoded(plain).fault
    else { return }
    reader.fail(key, fault)
  }

  /// The exit status: errors were found if rows or objects could not be read.
  var status: ExitStatus { keys.damage.isEmpty && !reader.hasFailed ? .clean : .errorsFound }
}
