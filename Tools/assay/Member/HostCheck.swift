internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import WALFormat

/// What the host must allow a replacement, checked while the member can still stay as it is.
struct HostCheck {
  private let directory: MemberDirectory
  private let deployment: Deployment?
  private var files: any WritableFileSystem { directory.files }

  /// A kubelet ignores a name that begins with a dot.
  private static let probeName = "/.assay-probe"

  init(_ directory: MemberDirectory, _ deployment: Deployment?) {
    (self.directory, self.deployment) = (directory, deployment)
  }

  /// Throws unless a database of this size and a new WAL fit beside the old files.
  func requireRoom(for databaseByteCount: Int64) throws {
    let wal = directory.log ?? directory.root + "/member/wal"
    // etcd allocates a whole segment, and the next one in advance.
    let needs = try [
      (directory.root + "/member/snap", Int(clamping: min(max(databaseByteCount, 0), 1 << 50))),
      (wal, 2 * SegmentEncoder.segmentByteCount),
    ].map { path, byteCount in
      let folder = try files.exists(path) ? path : directory.root
      return (folder: folder, device: try files.details(folder)?.device, byteCount: byteCount)
    }
    for need in needs {
      let sum = needs.filter { $0.device == need.device }.map(\.byteCount).reduce(0, +)
      guard let free = try files.room(at: need.folder)?.byteCount, free < sum else { continue }
      throw Refusal(
        reason: "the new member needs \(grouped(sum)) bytes beside the old files, and the disk of "
          + "\(shown(need.folder)) has \(grouped(free)) free. Make room; if only the old files can "
          + "give it, stop etcd and move member/snap/db to another disk"
      )
    }
  }

  /// Throws unless the files can be changed; it tries that on a file of its own beside each.
  func requireRights(toMove movesFiles: Bool) throws {
    var paths = [directory.root + "/member"]
    if movesFiles, deployment?.product != nil { paths.append(directory.root) }
    if movesFiles, let log = directory.log { paths.append(log) }
    var edited: [String] = []
    if let deployment, deployment.product == nil {
      // The real list is not known yet, and may be the one that the files have.
      let changes = deployment.changes(toJoin: "new=http://new:2380")
      edited = try deployment.texts(setting: changes, on: files).map(\.path)
    }
    do throws(FileError) {
      for path in paths { try probe(beside: path, isEdited: false) }
      for path in edited { try probe(beside: path, isEdited: true) }
    } catch {
      throw Refusal(
        reason: "a replacement must write here, and cannot (\(shown(error.message))); run it as "
          + "root, and on disks that can be written"
      )
    }
  }

  private func probe(beside path: String, isEdited: Bool) throws(FileError) {
    let exists = try files.exists(path)
    let real = exists ? try files.realPath(path) : path
    let probe = real.parentDirectory + Self.probeName
    if try files.exists(probe) { try files.remove(probe) }
    do throws(FileError) {
      try files.createFile(probe, [0x0A])
      if exists, let owner = try files.details(real) {
        try files.setOwnership(of: probe, to: owner)
      }
    } catch {
      if try files.exists(probe) { try files.remove(probe) }
      throw error
    }
    try files.remove(probe)
    // The old text is kept under a second name, which an immutable or mounted file cannot get.
    guard isEdited else { return }
    try files.link(real, as: probe)
    try files.remove(probe)
  }
}
