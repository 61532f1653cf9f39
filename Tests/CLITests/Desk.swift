import Foundation
import TestSupport
import Testing
import ToolDriver

/// A scratch folder with a copy of a member as `d`, in which lines of the shell run.
struct Desk {
  let scratch: Scratch

  init(_ damage: String) throws {
    scratch = try Scratch()
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "d")
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5-snapshot.db"), as: "backup.db")
    let prepared = try run(damage)
    try #require(prepared.status == 0, "\(prepared.errors)")
  }

  func run(_ line: String) throws -> Run {
    try Tool.shell(
      #"assay() { "$ASSAY" "$@"; }; export SYSTEMD_UNIT_PATH='\#(scratch.path("units"))'; "#
        + "cd '\(scratch.path)' && \(line)"
    )
  }

  func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted()
  }
}

/// Leaves a database that cannot be opened.
let zeroMetaPages = "dd if=/dev/zero of=d/member/snap/db bs=4096 count=2 conv=notrunc"
