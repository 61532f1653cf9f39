internal import AssayKit

/// Times the public calls of `AssayKit` that read a whole data directory.
enum KitBench: String {
  case verify, planRepair, digest, forEachRow, forEachRecord

  func run(on path: String) throws {
    let assay = Assay()
    try measure(rawValue, 1) {
      var count: UInt64 = 0
      func counted(_: some Any) -> Bool {
        count += 1
        return true
      }
      switch self {
      case .verify: _ = counted(try assay.verify([path]))
      case .planRepair: _ = counted(try assay.planRepair(of: path))
      case .digest: _ = counted(try assay.digest(of: path))
      case .forEachRow: try assay.forEachRow(at: path, counted)
      case .forEachRecord: try assay.forEachRecord(inLogAt: path, counted)
      }
      return count
    }
  }
}
