import ByteCoding
import Deployments
import Environment
import TestRunning
import Testing

/// Settings are read as etcd and systemd read them.
@Suite(.deadline)
struct SpellingTests {
  private static let unit = "/etc/systemd/system/etcd.service"

  private func read(_ text: String, at path: String = "/e.env") throws -> Deployment {
    try Deployment(path, on: InMemoryFileSystem([path: Array(text.utf8)]))
  }

  @Test func `each of Go's spellings of a Boolean counts`() throws {
    for (words, isOn) in [("1 t T true TRUE True", true), ("0 f F false FALSE False", false)] {
      for word in words.split(separator: " ") {
        #expect(try read("ETCD_FORCE_NEW_CLUSTER=\(word)\n").forcesNewCluster == isOn, "\(word)")
      }
    }
  }

  @Test(arguments: ["[Member]", "  [Clustering] ", "Member settings", "a-b=1", "; note"])
  func `a line that systemd ignores changes nothing`(line: String) throws {
    for text in ["\(line)\nETCD_NAME=a\n", "ETCD_NAME=a\n\(line)\n"] {
      #expect(try read(text).flags == ["name": "a"])
    }
  }

  @Test(arguments: [
    ". /etc/other", "unset ETCD_NAME", "if true; then", "/usr/bin/etcd --name b", "ETCD_NAME b",
  ])
  func `a line that a shell would carry out is refused, unless systemd is known to read it`(
    line: String
  ) throws {
    #expect(throws: DeploymentError.self) { try read("ETCD_NAME=a\n\(line)\n") }
    let texts = [
      "/e.env": "ETCD_NAME=a\n\(line)\n",
      Self.unit: "[Service]\nEnvironmentFile=/e.env\nExecStart=/bin/etcd\n",
    ]
    #expect(
      try Deployment("/e.env", on: InMemoryFileSystem(texts.mapValues { Array($0.utf8) }))["name"]
        == "a"
    )
  }

  @Test func `the line after a comment that ends in a backslash is unknown`() throws {
    let found = try read(
      "# note \\\nETCD_DATA_DIR=/a\n# two \\\\\nETCD_NAME=a\n# three \\\n\nETCD_WAL_DIR=/w\n"
    )
    #expect(found.unresolved == ["data-dir"] && found["name"] == "a" && found["wal-dir"] == "/w")
    let start = "ExecStart=/bin/etcd \\\n# --name b \\\n --data-dir /a\n"
    #expect(try read("[Service]\n# old \\\n# more\n" + start, at: Self.unit).dataDirectory == "/a")
    #expect(try read("[Service]\n# old \\\n" + start, at: Self.unit).dataDirectory == nil)
  }

  @Test func `a comment in another encoding is read, and an edit keeps its bytes`() throws {
    let comment = Array("\t# f".utf8) + [0xFC] + Array("r etcd\n".utf8)
    let files = InMemoryFileSystem(["/e.env": comment + Array("ETCD_NAME=a\n".utf8)])
    let texts = try Deployment("/e.env", on: files).texts(setting: [("name", "b")], on: files)
    #expect(texts.map(\.text.systemBytes) == [comment + Array("ETCD_NAME=b\n".utf8)])
    files.set("/e.env", Array("ETCD_NAME=".utf8) + [0xFC])
    #expect(throws: FileError.self) { try Deployment("/e.env", on: files) }
  }
}
