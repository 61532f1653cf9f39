package import Environment
package import EtcdMessages
package import SnapFormat

/// Summary of the v2 store in a `.snap` file.
package struct V2StoreSummary: Equatable, Sendable {
  /// Members, removed members and cluster version.
  package var membership: V2Membership
  /// Number of keys that v2 clients stored.
  package var customLeafCount: Int
  /// Directories with such keys; 3.6 refuses to start with them.
  package var customPaths: [String]

  /// Summarizes a store.
  package init(_ store: V2Store) {
    membership = store.membership
    customLeafCount = store.customLeafCount
    customPaths = store.directoriesWithClientData.map(\.path)
  }
}

/// Why a server cannot load a `.snap` file.
package enum SnapFault: Equatable, Sendable {
  /// The file could not be read.
  case unreadable(FileError)
  /// The file is longer than a protobuf message can be.
  case tooLong
  /// The file is damaged; a server renames it and loads an older one.
  case file(SnapFileError)
  /// The v2 store is damaged; a server loads the file and panics.
  case store(V2StoreError)

  /// The fault in one line of text.
  package var message: String {
    switch self {
    case .unreadable(let error): error.message
    case .tooLong: "the file is longer than 2 GiB, the limit of a protobuf message"
    case .file(let error): error.message
    case .store(let error): error.message
    }
  }
}

/// How far a database has come, as far as it can be read.
package struct DatabaseReach: Equatable, Sendable {
  /// Its consistent index; nil if that cannot be read.
  package var index: UInt64?
  /// The revision of its last readable row; it is only looked for without the index, and else 0.
  package var revision: Int64 = 0
}

/// One file of `member/snap`.
package struct SnapFileReport: Equatable, Sendable {
  /// File name.
  package var name: String
  /// Kind of the file, by its name.
  package var kind: SnapName
  /// Size in bytes.
  package var byteCount: Int
  /// Metadata of a `.snap` file whose checksum matches.
  package var metadata: SnapshotMetadata?
  /// Summary of its v2 store; nil if that does not decode.
  package var store: V2StoreSummary?
  /// What is wrong with a `.snap` file.
  package var fault: SnapFault?
  /// How far a `db.tmp.*` file has come; nil for other files, and if nothing in it can be read.
  package var reach: DatabaseReach?

  /// Creates the report of a file that was not read yet.
  package init(name: String, byteCount: Int) {
    self.name = name
    self.byteCount = byteCount
    kind = SnapName(name)
  }

  /// Whether servers up to 3.6 would try to load the file.
  package var isSnapshot: Bool {
    switch kind {
    case .snapshot, .unnumberedSnapshot: true
    case .databaseSnapshot, .database, .defragmentation, .reception, .broken, .other: false
    }
  }
}
