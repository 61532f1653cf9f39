import DamageRecipes
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct RedactionTests {
  /// Parts of keys, values and user names of the fixtures and recipes, also in hex and base64.
  private static let secrets = [
    "registry", "obj-", "shop", "alice", "/dir", "/folder", "web-", "key-", "value of", "nginx",
    "widget",
    "7265676973", "72 65 67 69", #"\x72\x65\x67"#, "L3JlZ2lz", "azhzA",
  ]

  private func secrets(in text: String) -> [String] {
    let data = Data(text.utf8)
    return Self.secrets.filter { data.range(of: Data($0.utf8)) != nil }
  }

  @Test(
    arguments: [
      "diff etcd-3.5 --rev 6400", "mvcc space etcd-3.5 --keys",
      "mvcc history etcd-3.5-three-members/m1 --prefix /", "wal dump etcd-3.5 --index 6900..",
      "wal dump etcd-3.5 --kind auth_user_add,auth_role_grant_permission",
      "wal dump etcd-3.4 --kind v2",
      "bolt keys etcd-3.5 key", "bolt keys etcd-3.5 authUsers", "bolt keys etcd-3.5 authRoles",
      "bolt get etcd-3.5 key 6415", "bolt get etcd-3.5 key 6415 --raw",
      "bolt page etcd-3.5 $(seq 0 115)", "bolt page kubernetes/cluster.db $(seq 0 60) --full",
      "snap show storev2/00000136.snap --nodes", "cluster users etcd-3.5", "cluster roles etcd-3.5",
      "kube get deploy,secrets,widgets kubernetes/cluster.db", "kube list kubernetes/cluster.db",
      "kube history deploy/web kubernetes/cluster.db", "kube diff kubernetes/cluster.db --rev 764",
    ].sampled(oneIn: 3)
  )
  func `no format of a verb has keys or values when it is redacted`(line: String) throws {
    let verb = try #require(Verb.all.first { line.hasPrefix($0.words.joined(separator: " ")) })
    let option = try #require(verb.command.options.first { ["w", "o"].contains($0.shorthand) })
    let ofObjects = "table wide yaml json name 'jsonpath={.items[*].metadata}'"
    let formats = (option.placeholder ?? "").replacing("|", with: " ").replacing(
      "FORM",
      with: ofObjects
    )
    func run(_ flag: String) throws -> String {
      let command =
        "\"$ASSAY\" \(line) --\(option.name) $format \(flag) 2>&1 || test $? = 4 || exit"
      let run = try Tool.shell(
        "cd '\(Repository.path("Fixtures"))'; for format in \(formats); do \(command); done"
      )
      #expect(run.status == 0, "\(run.output.suffix(200))")
      return run.output
    }
    #expect(secrets(in: try run("")) != [])
    #expect(secrets(in: try run("--redact")) == [])
  }

  @Test(arguments: Verb.offline)
  func `a verb whose examples print keys or values can redact them`(verb: Verb) throws {
    if verb.command.options.contains(where: { $0.name == Option.redact.name }) { return }
    let path = Repository.path(
      "Tests/CLITests/Transcripts/\(verb.words.joined(separator: "-")).txt"
    )
    #expect(secrets(in: try String(contentsOfFile: path, encoding: .utf8)) == [])
  }

  @Test func `no report of damage has keys or values when it is redacted`() throws {
    var directories = DatabaseRecipe.all.map { ($0.files(), "./" + $0.target(of: $0.files())) }
    directories += MembersRecipe.all.map { ($0.files(), "m*") }
    for (files, paths) in directories {
      let scratch = try Scratch()
      let run = try Tool.shell(
        """
        cd '\(scratch.write(files, below: "d"))'; exec 2>&1; "$ASSAY" replay --redact \(paths)
        "$ASSAY" verify --redact -w json --html ../page \(paths); cat ../page
        """
      )
      #expect(run.status == 0 && secrets(in: run.output) == [], "\(run.output.prefix(2000))")
    }
  }

  @Test func `a key has the same digest in every verb`() throws {
    let (path, key) = (Repository.path("Fixtures/etcd-3.5"), "/registry/pods/last")
    let exported = Verb.run("export", path, "--prefix", key, "--redact").output
    let digest = try #require(exported.firstMatch(of: /"text":"(.*?)"/)).1
    #expect(digest.split(separator: "/").map(\.count) == [16, 16, 16])
    for words in [
      ["wal", "dump", path, "--key", key], ["bolt", "get", path, "key", "6415"],
      ["diff", path, "--rev", "6414"], ["mvcc", "history", path, key, "--prefix"],
    ] {
      #expect(Verb.run(words + ["--redact"]).output.contains(digest), "\(words)")
    }
  }
}
