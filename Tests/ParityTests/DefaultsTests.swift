import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// What the verbs do without any option, on the files of real etcd.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DefaultsTests {
  @Test func `no report has a part of a value that was changed, or compared`() throws {
    let (folder, secret) = (try OutageFolder(), "correct-horse-battery-staple")
    let server = try folder.start("m")
    try server.control("put", "old", "compared-password")
    let txn = #"value("old") = "compared-password"\n\nput new \#(secret)\n\n\n"#
    try #require(
      try Tool.shell("printf '\(txn)' | \(server.controlCommand(user: nil)) txn").status == 0
    )
    try server.control("put", "last", "write")
    try server.control("snapshot", "save", folder.path("backup.db"))
    server.kill()
    try folder.run("cp -a m sound")
    try folder.damage("m") { bytes in
      for range in bytes.ranges(of: Array("staple".utf8)) { bytes[range.lowerBound] ^= 1 }
    }
    for line in ["verify m", "verify m backup.db", "verify m sound", "repair m"] {
      let page = line.hasPrefix("verify") ? "assay \(line) -v --html page; cat page; rm page;" : ""
      let run = try folder.run("assay \(line); \(page) assay \(line) -w json")
      let text = run.output + run.errors
      #expect(run.status == 4 && (line == "repair m" || text.contains("from byte 22 on")), "\(run)")
      #expect(!text.contains(/horse|taple|compared-/), "\(run)")
    }
    #expect(try folder.run("assay backup m/member/snap/db new.db").status == 4)
    #expect(try folder.run("assay diff m backup.db").output.contains("staple"))
  }

  /// The name in the metadata has an illegal wire type, or that of a number; or the mark is gone.
  @Test(arguments: [#"k8s\0|\16"#, #"k8s\0|\10"#, #"j8s\0|\12"#])
  func `an object that an API server cannot decode is named in every list`(damage: String) throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    for (name, parts) in [("one", #"k8s\0|\12"#), ("two", damage)] {
      let value = parts.replacing("|", with: #"\12\12\12\2v1\22\4Node\22\6\12\4"#) + #"\2\22\0"#
      let put =
        "printf '\(value)' | \(server.controlCommand(user: nil)) put /registry/minions/\(name)"
      try #require(try Tool.shell(put).status == 0)
    }
    server.kill()
    for line in [
      "list m", "list m -w json", "get nodes m", "get nodes m -o name", "get nodes m -o yaml",
    ] {
      let run = try folder.run("assay kube \(line)")
      #expect(
        run.status == 4 && run.errors.contains("minions/two") && !run.errors.contains("/one"),
        "\(run)"
      )
    }
    #expect(try folder.run("assay kube get node/one m").status == 0)
  }
}
