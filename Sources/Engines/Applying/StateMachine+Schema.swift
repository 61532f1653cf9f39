internal import BackendStore
internal import ByteCoding
package import SchemaFormat

// The release whose schema the database follows.
extension StateMachine {
  /// Reads the storage version of a database; nil if there is none, as up to 3.5.
  ///
  /// > Source: formats.md §6.2; `server/storage/schema/meta.go`, `ReadStorageVersion`, in etcd.
  static func storageVersion(in backend: Backend) throws(ApplyError) -> SemanticVersion? {
    do throws(BackendError) {
      let value = try backend.value(for: Array(MetaKey.storageVersion.rawValue.utf8), in: .meta)
      return value.flatMap { SemanticVersion(parsing: $0.rawSpan) }
    } catch {
      throw .backend(error)
    }
  }

  /// The storage version that clients are told; nil up to 3.5, which has none.
  ///
  /// > Source: `server/storage/schema/schema.go`, `DetectSchemaVersion`, in etcd.
  package var detectedStorageVersion: SemanticVersion? {
    rules.hasV2Store ? nil : storageVersion ?? SemanticVersion(major: 3, minor: 5)
  }

  /// Changes the schema of the database to that of another release.
  ///
  /// Since 3.5, only the version itself differs: a database with the schema of 3.5 has none.
  ///
  /// > Deviation: Upstream first looks for entries in the log that the older release does not know.
  /// > There are none, because no client can propose them.
  ///
  /// > Source: formats.md §6.2, Schema steps; `server/storage/schema`, `UnsafeMigrate`, in etcd.
  package func migrate(to version: SemanticVersion) throws(ApplyError) {
    let new = version >= SemanticVersion(major: 3, minor: 6) ? version : nil
    let key = Array(MetaKey.storageVersion.rawValue.utf8)
    do throws(BackendError) {
      try backend.write { batch throws(BackendError) in
        if let new {
          try batch.put(Array(new.description.utf8), for: key, in: .meta)
        } else {
          try batch.delete(key, in: .meta)
        }
      }
    } catch {
      throw .backend(error)
    }
    storageVersion = new
  }
}
