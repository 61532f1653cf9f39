import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The verbs that read keys or objects give those that etcd had, or say that they may not.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ReadStateTests {
  @Test func `an earlier state lacks a write that only some releases refuse`() throws {
    let folder = try OutageFolder(.newest)
    let server = try folder.start("m")
    try server.control("role", "add", "writer")
    try server.control("role", "grant-permission", "writer", "write", "a")
    try server.control("user", "add", "app:x")
    try server.control("user", "grant-role", "app", "writer")
    try server.enableAuth()
    try server.control("put", "a", "granted", user: "root:x")
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint) --user app:x"
    let refused = try folder.run("printf '\\nput --prev-kv a refused\\n\\n\\n' | \(control) txn")
    try #require(refused.errors.contains("permission denied"), "\(refused)")
    for key in ["b", "c", "later"] { try server.control("put", key, "value", user: "root:x") }
    let expected = try server.control("get", "", "--prefix", "--rev", "4", user: "root:x")
    try server.control("snapshot", "save", folder.path("commit.db"), user: "root:x")
    server.kill()
    try #require(try folder.run("assay backup m early.db --revision 4").status == 0)
    // Later releases tell their status only after a login.
    let other = try OutageFolder()
    try other.run("cp '\(folder.path("early.db"))' .")
    try other.restore("early.db", as: "new")
    let served = try other.start("new").control("get", "", "--prefix", user: "root:x")
    #expect(served == expected && served.contains("c\n"))
  }

  /// Up to 3.5.2, a commit can have the index of an entry without its rows (etcd#13766).
  @Test func `a running member whose index is ahead of its rows loses no key in silence`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    try server.control("put", "first", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    try folder.run("cp m/member/snap/db old")
    try server.control("put", "skipped", "value")
    let status = try server.control("endpoint", "status", "-w", "json")
    let index = try #require(status.firstMatch(of: /"raftIndex":(\d+)/).flatMap { Int($0.1) })
    try server.control("put", "last", "value")
    server.kill()
    let run = try folder.run(
      "cp old m/member/snap/db && printf 'put meta consistent_index 0x%016x\\ncommit\\n' \(index)"
        + " | assay bolt exec m/member/snap/db > out"
        + " && flock m/member/snap/db \"$ASSAY\" export m --as etcdctl"
    )
    #expect(run.output.contains("skipped") && run.output.contains("last"), "\(run)")
  }

  private func put(_ path: String, _ json: String, to server: Peer) throws {
    try server.control("put", "/registry/" + path, json)
  }

  private func object(_ kind: String, _ name: String, version: String = "v1") -> String {
    #"{"apiVersion":"\#(version)","kind":"\#(kind)","metadata":{"name":"\#(name)"}}"#
  }

  @Test func `a selection finds what kubectl or etcdctl would`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    try put("persistentvolumes/disk", object("PersistentVolume", "disk"), to: server)
    let groups = ["example.com", "example.com.au", "prod.example.com"]
    for group in groups {
      let spec = #""spec":{"group":"\#(group)","names":{"plural":"widgets","kind":"Widget"}}}"#
      let head = object("CustomResourceDefinition", "widgets." + group).dropLast()
      let path = "apiextensions.k8s.io/customresourcedefinitions/widgets.\(group)"
      try put(path, "\(head),\(spec)", to: server)
      try put("\(group)/widgets/n/w", object("Widget", "w", version: group + "/v1"), to: server)
    }
    let control = "ETCDCTL_API=3 \(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run(#"\#(control) put "$(printf 'bin\377')" found"#)
    server.kill()
    for group in groups {
      let run = try folder.run("assay kube get widgets.\(group)/w m -o yaml")
      #expect(run.output.hasPrefix("apiVersion: \(group)/v1\n"), "\(run)")
    }
    #expect(try folder.run("assay kube get pv m -n other -o name").output.contains("disk"))
    let binary = try folder.run(#"assay export m --prefix "$(printf 'bin\377')" | wc -l"#)
    #expect(binary.output == "1\n", "\(binary)")
  }

  @Test func `each file for kubectl is one that it reads, or is named`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    for name in [195, 196, 199, 200, 253].map({ String(repeating: "a", count: $0) }) {
      try put("configmaps/n/" + name, object("ConfigMap", name), to: server)
    }
    try server.control("snapshot", "save", folder.path("known.db"))
    // A ConfigMap in protobuf with a field 9.
    let value =
      #"k8s\0\012\017\012\002v1\022\011ConfigMap\022\015\012\006\012\001u\032\001n\112\003new"#
    let control = "ETCDCTL_API=3 \(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run("printf '\(value)' | \(control) put /registry/configmaps/n/u")
    server.kill()
    let known = try folder.run("assay kube get --all known.db --output all > out")
    #expect(known.status == 0, "\(known)")
    #expect(try folder.run("find all -name '*.yaml' -type f | wc -l").output == "5\n")
    let run = try folder.run("assay kube get --all m --output more")
    #expect(run.status == 4 && run.errors.contains("n/u: its file has the field"), "\(run)")
  }

  @Test
  func
    `a later source does not hide a difference, and a torn write with a commit behind it is named`()
    throws
  {
    let folder = try OutageFolder()
    let server = try folder.start("m", options: ["--backend-batch-interval", "1h"])
    for name in ["old", "new"] {
      try put("configmaps/n/" + name, object("ConfigMap", name), to: server)
      try server.control("snapshot", "save", folder.path(name + ".db"))
    }
    let diff = try folder.run("assay kube diff old.db new.db --source new.db --summary")
    #expect(diff.status == 4 && diff.output.contains("1 object differs"), "\(diff)")
    try server.control("put", "torn", "start" + String(repeating: "x", count: 3_000))
    server.kill()
    let bare = try folder.run(
      "cp -a m bare && rm -r bare/member/wal && assay kube diff bare new.db --source new.db"
    )
    #expect(bare.status == 4 && bare.errors.contains("writes may be missing"), "\(bare)")
    try folder.run(
      "set -- m/member/wal/*.wal; at=$(head -c 99999 $1 | grep -abo startxxx | cut -d: -f1);"
        + " dd if=/dev/zero of=$1 bs=512 seek=$((at / 512 + 2)) count=1 conv=notrunc"
    )
    for verb in ["export m", "kube get cm m", "snap backup m out.db --source new.db"] {
      let run = try folder.run("assay \(verb)")
      #expect((run.output + run.errors).contains("writes may be missing"), "\(verb): \(run)")
    }
  }
}
