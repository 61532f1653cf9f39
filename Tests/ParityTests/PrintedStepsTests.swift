import Environment
import Foundation
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// What `assay verify` prints as steps, carried out as an operator would, with a server started on
/// the result.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct PrintedStepsTests {
  /// Number of directories to treat in parallel; most of the time is waiting for servers.
  private static let runner = ThreadRunner(workerCount: 8)

  /// Damage that leaves neither log nor database, so that no step can help.
  private static let helpless: Set<String> = ["only snapshot files are left"]

  /// Parts of the purposes that can be printed for the directory of a single member.
  private static let purposes = [
    "cuts the torn write at offset",
    "of the WAL, up to the damaged",
    "writes the database anew from the WAL",
    "writes a new WAL that begins where the database ends",
    "writes a new database from what can be read",
    "writes the database anew without the lost pages",
    "takes out what no server writes",
    "unpack it",
    "writes the original to",
    "gives all files to user",
  ]

  @Test(arguments: Lab.releases(turn: 0))
  func `after the printed steps a server has what they keep, and answers writes`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let server = ServerRelease(version: release.rawValue, program: release.program("etcd"))
    let members = try [true, false].map { hasSnapshots in
      try StartTrial.member(server, scratch.path("b\(hasSnapshots)"), hasSnapshots: hasSnapshots)
    }
    let damages = [StartDamage.remedied, StartDamage.files, StartDamage.log, StartDamage.database]
      .flatMap { Lab.sample(2, of: $0) }
    var failures: [String] = []
    var carriedOut: Set<String> = []
    Self.runner.inOrder(damages.count) { place -> (failure: String?, purposes: [String]) in
      let damage = damages[place]
      var operation = Operation(release: release, path: scratch.path("damaged-\(place)"))
      do {
        let source = damage.hasSnapshots ? members[0] : members[1]
        try FileManager.default.copyItem(atPath: source, toPath: operation.path)
        try damage.damage(DamagedMember(path: operation.path))
        try operation.run()
        let isHelpless = Self.helpless.contains(damage.name)
        let failure =
          isHelpless ? try operation.falseHope() : try operation.failure(server)
        return (failure.map { "\(damage.name): \($0)" }, operation.purposes)
      } catch { return ("\(damage.name): \(error)", operation.purposes) }
    } consume: { result in
      failures += [result.failure].compactMap { $0 }
      carriedOut.formUnion(result.purposes)
      return true
    }
    #expect(failures == [])
    let missing = Self.purposes.filter { purpose in
      !carriedOut.contains { $0.contains(purpose) }
    }
    #expect(Lab.isWhole ? missing.isEmpty : !carriedOut.isEmpty, "never printed: \(missing)")
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a first start that ended before its first entry is made anew`(release: Release) throws {
    let scratch = try Scratch()
    let server = ServerRelease(version: release.rawValue, program: release.program("etcd"))
    let path = try StartTrial.member(server, scratch.path("member"), hasSnapshots: false)
    let member = DamagedMember(path: path)
    try member.keepRecords(3)
    try member.edit(member.database) { $0 = [] }
    #expect(try StartTrial(release: server, path: path).run() == .waits)
    var operation = Operation(release: release, path: path)
    try operation.run()
    #expect(!operation.commands.isEmpty)
    let end = try StartTrial(release: server, path: path).run()
    #expect(end == .serves(revision: 1, keyCount: 0, firstAnswered: 1))
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a member is replaced by the steps for its own directory`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    for number in 1...20 { try cluster.control(0, "put", "key\(number)", "value") }
    Thread.sleep(forTimeInterval: 1)
    cluster.kill(1)
    let member = DamagedMember(path: cluster.folder + "/m2")
    // With the database or with all entries, the member could be repaired.
    try member.editRecords(try member.lastSegment()) { bytes in
      if let key = bytes.firstRange(of: Array("key10".utf8)) { bytes[key.lowerBound] ^= 8 }
    }
    try member.edit(member.database) { $0 = [UInt8](repeating: 7, count: $0.count) }
    let steps = try Verdict.steps(for: member.path)
    try #require(steps.contains { $0.command.contains("member replace") })
    let commands = steps.map(\.command).map { command in
      let command = command.replacing("ENDPOINT", with: cluster.members[0].clientURL)
      // The text says to add the flags that the server has otherwise.
      let url = cluster.members[1].clientURL
      let isServer = command.hasPrefix("etcd ") && !command.contains("--listen-client-urls")
      let flags = " --listen-client-urls \(url) --advertise-client-urls \(url)"
      return isServer ? command + flags : command
    }
    try cluster.carryOut(commands)
    #expect(try cluster.keys(1).count == 20)
    #expect(try cluster.control(1, "member", "list").split(separator: "\n").count == 3)
    try cluster.control(1, "put", "after", "it")
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a removed member joins again by the steps for its old directory`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    for number in 1...20 { try cluster.control(0, "put", "key\(number)", "value") }
    let list = try cluster.control(0, "member", "list").split(separator: "\n")
    let line = try #require(list.first { $0.contains(" m2,") })
    // etcd refuses to remove a member as long as the others have not been connected for 5 s.
    Thread.sleep(forTimeInterval: 6)
    try cluster.control(0, "member", "remove", String(line.prefix { $0 != "," }))
    Thread.sleep(forTimeInterval: 2)
    cluster.kill(1)
    let steps = try Verdict.steps(for: cluster.folder + "/m2")
    #expect(steps.contains { $0.purpose.contains("is to join again") })
    try cluster.carryOut(steps.map(\.command))
    #expect(try cluster.keys(1).count == 20)
    #expect(try cluster.control(1, "member", "list").split(separator: "\n").count == 3)
  }

  @Test(arguments: Lab.releases(turn: 0))
  func `a member without space takes writes again after the steps`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1"])
    let options = ["--quota-backend-bytes", "1048576"]
    try cluster.start(0, options: options)
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "small", "value")
    let value = String(repeating: "x", count: 100_000)
    #expect(throws: PeerError.self) {
      for _ in 0..<40 { try cluster.control(0, "put", "large", value) }
    }
    Thread.sleep(forTimeInterval: 1)
    cluster.kill(0)
    let steps = try Verdict.steps(for: cluster.folder + "/m1")
    #expect(steps.contains { $0.command.hasSuffix("alarm disarm") })
    try cluster.start(0, options: options)
    try cluster.waitForLeader(0)
    #expect(throws: PeerError.self) { try cluster.control(0, "put", "small", "x") }
    try cluster.carryOut(steps.map(\.command))
    try cluster.control(0, "put", "after", "it")
    #expect(try cluster.keys(0) == ["small", "large", "after"])
  }

  @Test(arguments: Lab.releases(turn: 1))
  func `a backup without its digest is restored by the steps`(release: Release) throws {
    let scratch = try Scratch()
    let server = ServerRelease(version: release.rawValue, program: release.program("etcd"))
    let member = try StartTrial.member(server, scratch.path("member"), hasSnapshots: false)
    let revision = try Verdict.of(member).facts.revision
    let database = try Data(contentsOf: URL(fileURLWithPath: member + "/member/snap/db"))
    for (name, trailer) in [("bare", 0), ("changed", 32)] {
      let folder = scratch.path(name)
      try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
      let backup = folder + "/backup.db"
      try (database + Data(repeating: 7, count: trailer)).write(to: URL(fileURLWithPath: backup))
      var operation = Operation(release: release, path: folder)
      let steps = try Verdict.steps(for: backup)
      #expect(steps.contains { $0.command.contains("assay restore") }, "\(name)")
      try operation.carryOut(steps)
      let trial = StartTrial(release: server, path: folder + "/restored.etcd")
      guard case .serves(let served, 7, 1) = try trial.run() else {
        Issue.record("\(name): no server")
        continue
      }
      #expect(served == revision.map { $0 + 1_000_000_000 })
    }
  }
}

/// An operator who knows nothing but what is printed.
private struct Operation {
  let release: Release
  /// The directory to start the server on.
  var path: String
  /// Commands that were run.
  private(set) var commands: [String] = []
  /// What they were said to do.
  private(set) var purposes: [String] = []
  /// Whether a command was said to lose something.
  private var hasLoss = false
  /// The revision that the last restore was said to lead to.
  private var promisedRevision: Int64 = 0

  init(release: Release, path: String) {
    self.release = release
    self.path = path
  }

  /// Verifies, and does what is printed, until nothing is.
  mutating func run() throws {
    for _ in 0..<4 {
      let steps = try Verdict.steps(for: path)
      guard !steps.isEmpty else { return }
      try carryOut(steps)
    }
    throw PeerError(description: "the steps do not end: \(commands)")
  }

  /// Runs commands in the folder that holds the directory.
  mutating func carryOut(_ steps: [Verdict.Step]) throws {
    let programs = URL(fileURLWithPath: release.program("etcd")).deletingLastPathComponent().path
    for step in steps {
      commands.append(step.command)
      purposes.append(step.purpose)
      hasLoss = hasLoss || step.loses != nil
      if let told = step.purpose.firstMatch(of: /at revision ([0-9]+)/) {
        promisedRevision = Int64(told.output.1) ?? 0
      }
      let run = try Tool.run(
        "/bin/sh",
        [
          "-c",
          "cd '\(path)' && PATH='\(programs)':$PATH; assay() { '\(Tool.path)' \"$@\"; }; "
            + step.command,
        ],
        environment: ["ETCDCTL_API": "3"]
      )
      // `assay repair` says 1 for repaired.
      guard run.status == 0 || run.status == 1 && step.command.contains("assay repair") else {
        throw PeerError(description: "\(step.command): \(run.errors)")
      }
    }
    // A copy that no step puts in the place of the directory is to be used itself.
    let copy = path + ".repaired"
    if FileManager.default.fileExists(atPath: copy + "/member") { path = copy }
  }

  /// What is wrong with the verdict on a directory that no step can help; nil if it says so.
  func falseHope() throws -> String? {
    let verdict = try Verdict.of(path).verdict
    return commands.isEmpty && verdict == "errors" ? nil : "\(verdict) after \(commands)"
  }

  /// What is wrong with the server after the steps; nil if all is well.
  func failure(_ server: ServerRelease) throws -> String? {
    let end = try StartTrial(release: server, path: path).run()
    let done = commands.isEmpty ? "without steps" : "after \(commands)"
    guard case .serves(let revision, let count, 1) = end else {
      if case .ends(let isPanic, let log) = end {
        return "panic \(isPanic) \(done): \(log.suffix(400))"
      }
      return "\(end) \(done)"
    }
    guard revision >= promisedRevision else {
      return "revision \(revision), not \(promisedRevision) \(done)"
    }
    guard !hasLoss, revision < 41 || count < 7 else { return nil }
    return "revision \(revision) with \(count) keys \(done), and no loss was printed"
  }
}
