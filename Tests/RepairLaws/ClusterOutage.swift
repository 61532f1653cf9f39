internal import Environment
internal import EtcdMember
internal import MemberDriver
internal import SystemIO

/// The directories of several members on disk, after an outage.
package protocol ClusterOutage {
  /// The names of the members, which are those of their directories.
  var names: [String] { get }
  /// The backups that lie beside them, and are named too.
  var backups: [String] { get }
  /// The members whose files are as the server has left them.
  var undamaged: [String] { get }
  /// A member that has every write; nil if there may be none.
  var complete: String? { get }
  /// Whether the undamaged members are a quorum that can go on as it is.
  var hasMajority: Bool { get }

  /// Starts some members on their directories, then others on empty ones, and checks their data.
  func checkCluster(of started: [String]) throws
  /// Starts a single-member cluster on a directory, and checks its data.
  func checkLoneMember(in name: String) throws
}

extension ClusterOutage {
  /// No backup.
  package var backups: [String] { [] }
}

extension MemberGroup {
  /// Starts members on their files in `folder`, wave by wave.
  ///
  /// - Returns: What each member of the waves serves in the end.
  func serve(_ folder: String, starting waves: [[String]]) throws
    -> [(name: String, state: Ledger.State)]
  {
    let (names, started) = (options.map(\.name), Array(waves.joined()))
    for place in names.indices { try stop(place) }
    defer { for place in names.indices { _ = Result { try stop(place) } } }
    for place in names.indices { try replaceFiles(of: place, by: started, in: folder) }
    for wave in waves {
      for place in wave.compactMap(names.firstIndex) { try start(place) }
      pass(20_000)
    }
    return try names.enumerated().filter { started.contains($1) }.map { place, name in
      (name, try Ledger.State { try ask(place, $0, $1) })
    }
  }

  /// Loads a stopped member's files from `folder`; a member not in `names` gets none.
  func replaceFiles(of place: Int, by names: [String], in folder: String) throws {
    let name = options[place].name
    try disks[place].rename("member", to: "unused")
    guard names.contains(name) else { return }
    let files = try DiskFileSystem().storedFiles(in: "\(folder)/\(name)/member")
    for (path, bytes) in LedgerServer.padded(files, "\(folder)/\(name)/") {
      disks[place].set(path, bytes)
    }
  }
}

extension LedgerServer {
  /// Returns what the server serves from a data directory on disk.
  func serve(directory: String) throws -> Ledger.State {
    let files = try DiskFileSystem().storedFiles(in: directory + "/member")
    let moved = files.map { ("new" + $0.key.dropFirst(directory.count), $0.value) }
    return try serve(InMemoryFileSystem(Dictionary(uniqueKeysWithValues: moved)))
  }
}
