internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
package import Environment
internal import Findings
internal import Histories

/// The places near a data directory in which its data lies after a failed restore.
enum StrayData {
  /// What tools and operators append to the name of a data directory that they put aside.
  private static let words = ["old", "bak", "backup", "orig", "save", "broken"]

  /// Returns whether a path lies below a data directory, or has its name with such a word.
  static func isAside(_ path: String, of root: String) -> Bool {
    let (path, root) = (path.trimmingSlashes, root.trimmingSlashes)
    guard path.hasPrefix(root), let next = path.dropFirst(root.count).first else { return false }
    let rest = path.dropFirst(root.count + 1).lowercased()
    return next == "/"
      || "-._".contains(next) && !rest.contains("/") && words.contains { rest.hasPrefix($0) }
  }

  /// Returns the path of a place that a finding names from a data directory.
  static func path(of name: String, in root: String) -> String {
    name.hasPrefix("../") ? sibling(String(name.dropFirst(3)), of: root) : root + "/" + name
  }

  private static func sibling(_ name: String, of root: String) -> String {
    root.trimmingSlashes.prefix(
      upTo: root.trimmingSlashes.lastIndex(of: "/").map(root.index(after:)) ?? root.startIndex
    ) + name
  }

  /// Returns the directories with the files of a member, by their names from the data directory.
  ///
  /// `member.before-*` is left out: the repair that made it has reported its loss.
  fileprivate static func names(near root: String, on files: any FileSystem) throws -> [String] {
    func folders(in path: String) throws -> [String] {
      try files.list(path).filter { $0.status.kind == .directory && $0.name != "lost+found" }.map(
        \.name
      )
    }
    let own = try folders(in: root)
    let deeper = try own.filter { try files.exists("\(root)/\($0)/member/snap") }
      .map { $0 == "member" ? "member/member" : $0 }
    let setAside = own.filter { DataDirLayout.isSetAside($0) && !$0.hasPrefix("member.before-") }
    // The folder around a volume is often closed to the user.
    let around = Result { try folders(in: root.trimmingSlashes.parentDirectory) }
    guard case .success(let siblings) = around else { return setAside + deeper }
    let beside = try siblings.filter { name in
      let path = sibling(name, of: root)
      return try isAside(path, of: root) && files.exists(path + "/member/snap")
    }
    return setAside + deeper + beside.map { "../" + $0 }
  }
}

extension FileSystem {
  /// Returns the earlier `member.*` directories in a data directory.
  func setAsidePaths(in root: String) throws -> [String] {
    try list(root).filter { $0.status.kind == .directory }.map { root + "/" + $0.name }
      .filter(DataDirLayout.isSetAside)
  }
}

extension TargetReport {
  /// D12: warns if a killed run has left the note of an exchange.
  package mutating func addUnfinishedExchange(on files: any FileSystem) {
    guard kind == .dataDir else { return }
    do throws(FileError) {
      guard let pending = try PendingExchange(in: path, on: files) else { return }
      let side = try pending.isInPlace(on: files) ? "new" : "old"
      add([
        Finding(
          .exchangeUnfinished,
          at: Place(file: "member"),
          observed: "`member` has the \(side) files",
          expected:
            "no file \(DataDirLayout.exchangeNoteName) in it or in \(shown(pending.newPath))"
        )
      ])
    } catch {
      addUnproven("whether an exchange of `member` is unfinished: \(error.message) (D12)")
    }
  }

  /// D11: warns if the WAL starts at index 1, and a directory nearby has a higher applied index.
  package mutating func addDataSetAside(on files: any FileSystem) {
    guard let root = parts?.layout.rootPath, let wal = parts?.wal, wal.beginsWithoutDatabase,
      wal.isWhole
    else { return }
    let end = max(wal.lastValidIndex, parts?.backend?.consistentIndex ?? 0)
    let revision = parts?.backend?.revision ?? 1
    var later: [(name: String, index: UInt64)] = []
    do {
      for name in try StrayData.names(near: root, on: files) {
        let layout = try DataDirLayout(StrayData.path(of: name, in: root), on: files)
        let old = try SourceReader(layout, on: files, progress: SilentProgress())
        // A restore begins the indexes again, so there only the revision shows the data.
        guard let index = old.consistentIndex,
          try index > end
            || !name.hasPrefix("member.") && old.revision() > revision + Int64(clamping: end)
        else { continue }
        later.append((name, index))
      }
    } catch {
      addUnproven("whether a directory beside `member` has more data: \(error) (D11)")
    }
    guard let (name, index) = later.max(by: { $0.index < $1.index }) else { return }
    add([
      Finding(
        .dataSetAside,
        at: Place(file: name, index: index),
        observed: "entries up to \(index)",
        expected: "at most \(end), as in `member`"
      )
    ])
  }
}
