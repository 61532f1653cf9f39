internal import BoltStore
internal import ByteCoding
internal import DataDirReading
internal import DataDirRepair
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import RemoteFiles
internal import Replay
internal import SnapStore
internal import WALStore

/// Why files could not be read or written; damage in them is no such error.
public struct AssayError: Error, Equatable, CustomStringConvertible {
  /// The place and the cause, in one line.
  public let description: String

  /// Whether the caller has canceled, by ``Assay/Options/isCanceled``.
  public var isCanceled: Bool { self == .canceled }

  static let canceled = AssayError(description: "canceled")
  /// Options of a repair were given that only a member can take.
  package static let needsDirectory = AssayError(
    description: "a single database has no members and no earlier states; name a data directory"
  )

  /// Returns the error for a data directory or a WAL directory that does not exist.
  package static func lostDirectory(_ path: String) -> AssayError {
    AssayError(
      description: "\(shown(path)): no such file or directory; check that its disk is mounted. If "
        + "it is lost, make it first, owned by the user of etcd, and run this again"
    )
  }

  init(description: String) { self.description = description }

  /// Runs work, and turns what it throws into this error.
  static func describing<Value>(_ work: () throws -> Value) throws(AssayError) -> Value {
    do {
      return try work()
    } catch {
      let text = (error as? FileError)?.messageWithHint ?? (error as? any DescribedError)?.message
      throw AssayError(description: text ?? "\(error)")
    }
  }
}

/// An error that says in one line what is wrong.
package protocol DescribedError: Error {
  /// What is wrong, lower case, without a full stop.
  var message: String { get }
}

extension AssayError: DescribedError {
  package var message: String { description }
}

extension BoltBrowserError: DescribedError {}
extension BoltStoreError: DescribedError {}
extension DeploymentError: DescribedError {}
extension FileError: DescribedError {}
extension LogMomentError: DescribedError {}
extension MemberFilesError: DescribedError {}
extension NotEtcd: DescribedError {}
extension RangeError: DescribedError {}
extension RepairError: DescribedError {}
extension ReplayError: DescribedError {}
extension RestoreError: DescribedError {}
extension SnapError: DescribedError {}
extension WALError: DescribedError {}
