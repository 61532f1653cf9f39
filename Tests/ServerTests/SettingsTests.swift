import Networking
import SchemaFormat
import TestRunning
import Testing
import YAMLReading

@testable import ServerProgram

@Suite(.deadline)
struct SettingsTests {
  private func settings(
    _ words: String...,
    environment: [(name: String, value: String)] = [],
    file: String = ""
  ) throws(SettingsProblem) -> ServerSettings {
    try ServerSettings(words, environment) { _ in Array(file.utf8) }
  }

  private func problem(_ body: () throws(SettingsProblem) -> ServerSettings) -> SettingsProblem? {
    do throws(SettingsProblem) {
      _ = try body()
      return nil
    } catch {
      return error
    }
  }

  @Test func `flags are given as Go programs take them, and the last one counts`() throws {
    let found = try settings(
      "--name=a",
      "-name",
      "b",
      "--pre-vote=false",
      "--client-cert-auth",
      "--experimental-initial-corrupt-check=true"
    )
    #expect(found[\.member.name] == "b")
    #expect(!found[\.clustering.preVote])
    #expect(found[\.security.client.clientCertAuth])
    #expect(found[\.maintenance.initialCorruptCheck])
    #expect(found[\.member.dataDir] == "" && !found.isSet(\.member.dataDir))
  }

  @Test func `a flag that cannot be read ends the server with status 2`() {
    #expect(problem { () throws(SettingsProblem) in try settings("--nme=a") }?.status == 2)
    #expect(problem { () throws(SettingsProblem) in try settings("--name") }?.status == 2)
    #expect(
      problem { () throws(SettingsProblem) in try settings("--max-snapshots=many") }?.status == 2
    )
    #expect(problem { () throws(SettingsProblem) in try settings("start") }?.status == 1)
  }

  @Test func `a number outside its range is refused, whatever it is for`() {
    for flag in ServerFlags().flags {
      guard case .number(let range) = flag.kind, range.lowerBound > .min else { continue }
      let problem = problem { () throws(SettingsProblem) in try settings("--\(flag.name)=-1") }
      #expect(problem?.status == 2, "\(flag.name)")
    }
    let ttl = problem { () throws(SettingsProblem) in
      try settings("--auth-token-ttl=\(Int64.max)")
    }
    #expect(ttl?.status == 2)
  }

  @Test func `variables set flags, but never one that is given as well`() throws {
    let variable = (name: "ETCD_DATA_DIR", value: "x")
    #expect(try settings(environment: [variable])[\.member.dataDir] == "x")
    #expect(try settings(environment: [("ETCD_OTHER", "1")]).unknownVariables == ["ETCD_OTHER"])
    let conflict = problem { () throws(SettingsProblem) in
      try settings("--data-dir=y", environment: [variable])
    }
    #expect(conflict?.message.contains("ETCD_DATA_DIR") == true)
  }

  @Test(.enabled(if: YAMLReader.isAvailable, "needs libyaml"))
  func `a file takes the place of all flags`() throws {
    let yaml = """
      # a comment
      name: 'm1'   # another
      quota-backend-bytes: 5
      cipher-suites: [
        A, # one
        "B"
      ]
      log-outputs: [stderr]
      watch-progress-notify-interval: 2000000000
      peer-transport-security:
        cert-file: "p#1.crt"
        allowed-cn: etcd
      data-dir:
      """
    let found = try settings("--config-file=f", "--snapshot-count=7", file: yaml)
    #expect(found[\.member.name] == "m1")
    #expect(found[\.member.quotaBackendBytes] == 5)
    #expect(found[\.security.cipherSuites] == ["A", "B"])
    #expect(found[\.monitoring.logOutputs] == ["stderr"])
    #expect(found[\.member.watchProgressNotifyInterval] == 2_000)
    #expect(found[\.security.peer.certFile] == "p#1.crt")
    #expect(found[\.security.peerCertAllowedCN] == ["etcd"])
    #expect(!found.isSet(\.member.snapshotCount) && !found.isSet(\.member.dataDir))
    let json = #"{"name": "m2", "client-transport-security": {"auto-tls": true}}"#
    let other = try settings("--config-file=f", file: json)
    #expect(other[\.member.name] == "m2" && other[\.security.client.autoTLS])
  }

  @Test func `every flag is declared once, and the help lists it under its heading`() {
    let (names, help) = (ServerFlags().flags.map(\.name), ServerFlags().help)
    #expect(names.count > 140 && Set(names).count == names.count)
    #expect(help.count { $0.hasPrefix("  --") } == names.count)
    #expect(help.starts(with: ["Member:", "  --name 'default'", "    Name of this member."]))
  }

  @Test func `times are read as Go writes them`() {
    #expect(GoValue.milliseconds("1h0m0s") == 3_600_000)
    #expect(GoValue.milliseconds("1.5s") == 1_500)
    #expect(GoValue.milliseconds("100ms") == 100)
    #expect(GoValue.milliseconds("0") == 0)
    #expect(["", "5", "s", "1x", "1s2"].allSatisfy { GoValue.milliseconds($0) == nil })
  }

  @Test func `settings that contradict each other are refused`() throws {
    let contradictions: [(String, String)] = [
      ("--election-timeout=400", "5 times"), ("--initial-cluster-state=old", "state"),
      ("--listen-client-urls=http://0.0.0.0:1", "--advertise-client-urls is required"),
      ("--listen-peer-urls=http://example.com:1", "expected IP"), ("--log-level=loud", "log level"),
      ("--tls-min-version=TLS1.1", "TLS version"), ("--initial-cluster=a", "initial cluster"),
    ]
    for (flag, reason) in contradictions {
      let settings = try settings(flag)
      do throws(SettingsProblem) {
        _ = try ServerOptions(settings)
        Issue.record("\(flag) is accepted")
      } catch {
        #expect(error.message.contains(reason), "\(flag): \(error.message)")
      }
    }
  }

  @Test(.enabled(if: YAMLReader.isAvailable, "needs libyaml"))
  func `a list in a file may have a line for each item`() throws {
    let yaml = """
      log-outputs:
      - stderr
      - "a:b"
      client-transport-security:
        allowed-cn:
          - alice
          - bob
        auto-tls: true
      """
    let found = try settings("--config-file=f", file: yaml)
    #expect(found[\.monitoring.logOutputs] == ["stderr", "a:b"])
    #expect(
      found[\.security.clientCertAllowedCN] == ["alice", "bob"] && found[\.security.client.autoTLS]
    )
  }

  @Test(.enabled(if: YAMLReader.isAvailable, "needs libyaml"))
  func `a configuration file keeps the release, and no group of it is ignored`() throws {
    let found = try settings("--config-file=f", "--etcd-version=3.6.0", file: "name: a")
    #expect(found[\.member.etcdVersion] == "3.6.0")
    let text =
      "\u{FEFF}data-dir:\r\n  d\r\nx: &x {client-cert-auth: yes}\r\npeer-transport-security: {<<: *x}"
    let merged = try settings("--config-file=f", file: text)
    #expect(merged[\.member.dataDir] == "d" && merged[\.security.peer.clientCertAuth])
    for wrong in ["client-transport-security: true", "name: {a: b}", "name", "name: 'a"] {
      #expect(throws: SettingsProblem.self) { try settings("--config-file=f", file: wrong) }
    }
    #expect(try ServerOptions(settings("--etcd-version=3.6")).release.minor == 6)
  }

  @Test func `a limit of no streams means no limit`() throws {
    #expect(
      try ServerOptions(settings("--max-concurrent-streams=0")).listener(forPeers: false)
        .maxConcurrentStreams == .max
    )
  }
}
