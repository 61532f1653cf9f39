import TestRunning
import Testing
import ToolDriver

/// `assay kube` and `assay cluster` on a member in which `verify` finds an error.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedObjectsTests {
  private let folder: OutageFolder

  /// Creates the ConfigMaps `kept` and `gone`, saves `early.db`, and deletes `gone`.
  init() throws {
    folder = try OutageFolder()
    let server = try folder.start("m", options: ["--snapshot-count", "5"])
    for name in ["kept", "gone"] {
      let object = """
        {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"\(name)","namespace":"shop"},\
        "data":{"color":"red-\(name)"}}
        """
      try server.control("put", "/registry/configmaps/shop/\(name)", object)
    }
    try server.control("snapshot", "save", folder.path("early.db"))
    try server.control("put", "marker", "value")
    try server.control("del", "/registry/configmaps/shop/gone")
    for number in 0..<8 { try server.control("put", "key\(number)", "value") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test func `a deleted object is not shown with status 0 after its deletion is lost`() throws {
    try folder.run("head -c -32 early.db > m/member/snap/db")
    try folder.cutLog(of: "m", before: "marker")
    let run = try folder.run("assay kube get cm/gone m -n shop")
    #expect(run.status == 4 && run.errors.contains("writes may be missing"), "\(run)")
  }

  @Test func `an object that has changed in the database is shown as the WAL has it`() throws {
    try folder.run("LC_ALL=C sed -i s/red-kept/rXd-kept/ m/member/snap/db")
    let run = try folder.run("assay kube get cm/kept m -n shop -o yaml")
    #expect(run.status == 0 && run.output.contains("color: red-kept"), "\(run)")
  }

  @Test func `a history without its older versions does not end with status 0`() throws {
    try folder.restore("commit.db", as: "restored")
    let server = try folder.start("restored")
    try server.control("put", "/registry/configmaps/shop/kept", #"{"kind":"ConfigMap"}"#)
    try server.control("compaction", "--physical", "14")
    try server.control("snapshot", "save", folder.path("late.db"))
    try server.control("del", "/registry/configmaps/shop/kept")
    server.kill()
    try folder.zeroPages(of: "restored", with: "consistent_index")
    let run = try folder.run("assay kube history cm/kept restored -n shop --source late.db")
    #expect(run.status == 4 && run.output.contains("revision 15: deleted"), "\(run)")
  }

  @Test func `the WAL gives the history of an object if the database has no buckets`() throws {
    try folder.zeroPages(of: "m", with: "consistent_index")
    #expect(try folder.run("assay cluster users m").status == 4)
    for (verb, text) in [("history", "revision 5: deleted"), ("undelete", "after revision 4")] {
      let run = try folder.run("assay kube \(verb) cm/gone m -n shop")
      #expect(run.status == 0 && run.output.contains(text), "\(run)")
    }
  }
}
