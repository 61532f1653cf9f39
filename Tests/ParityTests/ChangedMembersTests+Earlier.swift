import Testing
import ToolDriver

/// Tests in which some files have an outdated member list.
extension ChangedMembersTests {
  /// Returns the output of `assay` in the cluster's folder as one line, without comment marks.
  func words(of arguments: String) throws -> String {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(arguments)").output
      .split(whereSeparator: \.isWhitespace).filter { $0 != "#" }.joined(separator: " ")
  }

  /// Adds `m2` as kubeadm does, and writes enough for a snapshot file.
  private func growByPromotion() throws {
    try grow(to: [0, 1], options: "--learner")
    try cluster.run(
      """
      E='etcdctl --endpoints \(cluster.members[0].clientURL)'
      id=$($E member list | grep -F \(cluster.members[1].peerURL), | cut -d, -f1)
      timeout 60 sh -c "until $E member promote $id; do sleep 0.2; done" &&
      for n in $(seq 100); do $E put later value; done
      """
    )
  }

  @Test func `a promoted learner counts as a voter if only the database shows it`() throws {
    try growByPromotion()
    try put("later", on: [1, 0])
    cluster.kill()
    try cluster.run("rm -r m1/member/wal m1/member/snap/*.snap && cp -a old/member/wal m1/member")
    let text = try words(of: "verify -v m1")
    #expect(!text.contains("learner") && !text.contains("next: assay re"), "\(text)")
    let repair = try words(of: "repair m1 --keep database --in-place --accept-loss")
    #expect(repair.hasPrefix("not repaired"), "\(repair)")
  }

  @Test func `a founder whose files have lost all other members is led to a replacement`() throws {
    try put("middle", on: [0])
    try growToThree()
    cluster.kill()
    try tearLog(of: "m1", at: "middle")
    try cluster.run("truncate -s 8192 m1/member/snap/db")
    for verb in ["verify", "repair"] {
      let text = try words(of: "\(verb) m1")
      #expect(text.contains("If the cluster has some, do not repair this member alone"), "\(text)")
    }
    try cluster.start(1, 2, options: Self.options)
    let replace =
      "assay member replace m1 --endpoints \(cluster.members[1].clientURL) --no-start --yes"
    try cluster.carryOut([replace, "rmdir m1/member/snap/db"])
    try start(0, knowing: [0, 1, 2], promotedBy: replace)
    #expect(try cluster.keys(0) == ["first", "middle", "later"])
  }

  /// In each case, the WAL of the founder ends before the others join, and another file lists them.
  @Test(arguments: [
    (damage: "dd if=/dev/zero of=db bs=4096 count=2 conv=notrunc && rm *.snap", source: ""),
    (damage: "cp ../../../old/member/snap/db db", source: ""),
    (damage: "truncate -s 8192 db && rm *.snap", source: "commit.db"),
  ])
  func `a founder is not repaired as the only voter if a file shows others`(
    damage: String,
    source: String
  ) throws {
    try put("middle", on: [0])
    try growByPromotion()
    try put("later", on: [1, 0])
    cluster.kill()
    try tearLog(of: "m1", at: "middle")
    try cluster.run("cd m1/member/snap && " + damage)
    let steps = try words(of: "verify -v m1 \(source)").matches(of: /assay repair [^|`]*\|\|/)
    #expect(steps.allSatisfy { $0.output.contains("--alone") })
    let text = try words(of: "repair m1 \(source) --in-place --accept-loss")
    try #require(text.hasPrefix("not repaired") && text.contains("--alone"), "\(text)")
    try cluster.run("assay repair m1 \(source) --alone --in-place --accept-loss")
    try start(0, knowing: [0])
    #expect(try cluster.keys(0).contains("first"))
  }

  @Test(arguments: ["m2/member/wal", "m2/member"])
  func `the advice for a member that has lost its id names its deployment`(lost: String) throws {
    try growToThree()
    cluster.kill(1)
    let member = cluster.members[1]
    let urls = cluster.members.prefix(3).map { "\($0.name)=\($0.peerURL)" }
    let settings = [
      "NAME=m2", "DATA_DIR=\(scratch.path("m2"))", "INITIAL_CLUSTER=\(urls.joined(separator: ","))",
      "INITIAL_ADVERTISE_PEER_URLS=\(member.peerURL)", "LISTEN_PEER_URLS=\(member.peerURL)",
      "ADVERTISE_CLIENT_URLS=\(member.clientURL)", "LISTEN_CLIENT_URLS=\(member.clientURL)",
    ]
    try cluster.run(
      "rm -r \(lost) && printf 'ETCD_%s\\n' \(settings.joined(separator: " ")) >m2.env"
    )
    let text = try words(of: "verify -v --deployment m2.env 2>&1")
    let printed = text.firstMatch(
      of: /assay member replace [^#`]*?--deployment [^ `]+(?: --no-start)?/
    )
    let command = String(try #require(printed, "\(text)").0)
    try cluster.carryOut([command + " --yes", "rmdir m2/member/snap/db"])
    try start(1, knowing: [0, 1, 2], promotedBy: command + " --yes")
    #expect(try cluster.keys(1) == ["first", "later"])
  }

  @Test func `a founder that keeps an old database drops no later voter unasked`() throws {
    try put("middle", on: [0])
    try growToThree()
    cluster.kill()
    try tearLog(of: "m1", at: "middle")
    try cluster.run("cp old/member/snap/db m1/member/snap")
    let text = try words(of: "repair m1 commit.db --keep database --in-place --accept-loss")
    try #require(text.hasPrefix("not repaired"), "\(text)")
    let printed = try #require(text.firstMatch(of: /go on alone: (assay repair .*--alone)/))
    try cluster.run(printed.1 + " --in-place --accept-loss")
    try start(0, knowing: [0])
    #expect(try cluster.keys(0).contains("first"))
  }

  @Test func `a member that has joined can go on alone after all have lost their WALs`() throws {
    try growToThree()
    cluster.kill()
    try cluster.run("rm -r m?/member/wal")
    let summary = try plan("m2", "m1", "m3").summary
    try repair("m2", as: summary.replacing("NAME=URL", with: "m2=\(cluster.members[1].peerURL)"))
    try start(1, knowing: [1])
    #expect(try cluster.keys(1) == ["first", "later"])
  }

  @Test func `one of two voters is not taken back to when it was alone`() throws {
    try put("middle", on: [0])
    try grow(to: [0, 1])
    try put("later", on: [0, 1])
    cluster.kill()
    try tearLog(of: "m1", at: "middle")
    let text = try words(of: "repair m1 --in-place --accept-loss")
    try #require(
      text.hasPrefix("not repaired") && text.contains("assay repair m1 --alone"),
      "\(text)"
    )
    try cluster.run("assay repair m1 --alone --in-place --accept-loss")
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "middle", "later"])
  }

  @Test func `a voter without a WAL is not asked for again beside one that never started`() throws {
    try grow(to: [0, 1])
    try put("later", on: [0, 1])
    try cluster.control(0, "member", "add", "m3", "--peer-urls", cluster.members[2].peerURL)
    try put("last", on: [0, 1])
    cluster.kill()
    try cluster.run("rm -r m2/member/wal")
    let summary = try plan("m1", "m2").summary
    #expect(!summary.contains("verify the directory of m2"), "\(summary)")
    try repair("m1", as: summary)
    try start(0, knowing: [0])
    #expect(try cluster.keys(0) == ["first", "later", "last"])
  }

  @Test func `the old directory of a replaced member gets no steps if the new one is also given`()
    throws
  {
    try growToThree()
    cluster.kill(1)
    try cluster.run("mv m2 earlier")
    try removeSecond()
    try grow(to: [0, 2, 1])
    try put("last", on: [0, 1, 2])
    cluster.kill()
    let text = try words(of: "verify -v m1 m2 m3 earlier")
    #expect(text.contains("Never start etcd on earlier: m2 has replaced it"), "\(text)")
    #expect(!text.contains("member replace earlier"), "\(text)")
    try cluster.start(0, 2, options: Self.options)
    let plan = try words(of: "member replace earlier --no-start")
    #expect(plan.contains("these files are of an earlier member"), "\(plan)")
  }
}
