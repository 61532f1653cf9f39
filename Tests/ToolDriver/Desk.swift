import Foundation
import TestSupport

/// A scratch folder in which lines of the shell run, with a member `d` and its `backup.db`.
package struct Desk {
  private struct Unprepared: Error, CustomStringConvertible {
    let description: String
  }

  /// The folder.
  package let scratch: Scratch

  /// Unpacks the member of `Fixtures/etcd-3.5-small.tar.gz`, and runs a line that damages it.
  package init(_ damage: String) throws {
    scratch = try Scratch()
    try prepare("tar -xmzf '\(Repository.path("Fixtures/etcd-3.5-small.tar.gz"))' --no-same-owner")
    try prepare(damage)
  }

  /// Does the same with `Fixtures/etcd-3.5`, for a test that knows its offsets, keys or revisions.
  package init(large damage: String) throws {
    scratch = try Scratch()
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "d")
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5-snapshot.db"), as: "backup.db")
    try prepare(damage)
  }

  /// Runs a line in the folder; `assay` is the built program.
  package func run(_ line: String) throws -> Run {
    try Tool.shell(
      #"assay() { "$ASSAY" "$@"; }; export SYSTEMD_UNIT_PATH='\#(scratch.path("units"))'; "#
        + "cd '\(scratch.path)' && \(line)"
    )
  }

  /// Returns the names in the folder, in order.
  package func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: scratch.path).sorted()
  }

  private func prepare(_ line: String) throws {
    let run = try run(line)
    guard run.status == 0 else { throw Unprepared(description: "\(line): \(run.errors)") }
  }
}

/// Leaves a database that cannot be opened.
package let zeroMetaPages = "dd if=/dev/zero of=d/member/snap/db bs=4096 count=2 conv=notrunc"
