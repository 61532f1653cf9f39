internal import DataDirAdvice
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings
internal import Histories

extension FileSystem {
  /// Returns the earlier `member.*` directories in a data directory.
  func setAsidePaths(in root: String) throws -> [String] {
    try list(root).filter { $0.status.kind == .directory }.map { root + "/" + $0.name }
      .filter(DataDirLayout.isSetAside)
  }
}

extension TargetReport {
  /// D11: warns if the WAL starts at index 1 and a `member.*` directory has a higher applied index.
  ///
  /// `member.before-*` directories are skipped: the repair that made them has reported its loss.
  package mutating func addDataSetAside(on files: any FileSystem) {
    guard let root = parts?.layout.rootPath, let wal = parts?.wal, wal.beginsWithoutDatabase,
      wal.isWhole
    else { return }
    let end = max(wal.lastValidIndex, parts?.backend?.consistentIndex ?? 0)
    var later: [(path: String, index: UInt64)] = []
    do {
      for path in try files.setAsidePaths(in: root) where !path.contains("/member.before-") {
        let old = try Witnesses(
          DataDirLayout(path, on: files),
          on: files,
          progress: SilentProgress()
        )
        if let index = old.consistentIndex, index > end { later.append((path, index)) }
      }
    } catch {
      addUnproven("whether a directory beside `member` has more data: \(error) (D11)")
    }
    guard let (path, index) = later.max(by: { $0.index < $1.index }) else { return }
    add([
      Finding(
        .dataSetAside,
        at: Place(file: String(path.dropFirst(root.count + 1)), index: index),
        observed: "entries up to \(index)",
        expected: "at most \(end), as in `member`"
      )
    ])
  }
}
