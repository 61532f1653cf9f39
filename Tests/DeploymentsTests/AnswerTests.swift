import ByteCoding
import Deployments
import Environment
import Foundation
import TestRunning
import Testing
import YAMLReading

/// Programs with fixed answers, each found by the words with which its question begins.
private struct Answers: HostPrograms {
  var outputs: [String: String] = [:]
  /// The command line of process 7.
  var process: [String]?

  func output(of words: [String]) -> String? {
    outputs.first { (words.joined(separator: " ") + " ").hasPrefix($0.key + " ") }?.value
  }

  func entries(_ name: String, ofProcess id: Int) -> [String]? {
    id == 7 ? name == "cmdline" ? process : [] : nil
  }
}

private func disk(_ texts: [String: String]) -> InMemoryFileSystem {
  InMemoryFileSystem(texts.mapValues { Array($0.utf8) })
}

/// A unit under a systemd that answers; Tools/vm has the same under the real one.
@Suite(.deadline)
struct SystemdAnswerTests {
  private static let unit = "/etc/systemd/system/store.service"
  private let files = disk([
    unit: "[Service]\nExecStart=/bin/etcd --data-dir /old\n", "/run/systemd/system/x": "",
  ])

  private func read(loaded command: String, process: [String]? = nil, unitPath: String? = nil)
    throws -> Deployment
  {
    let shown =
      "MainPID=7\nExecStart={ path=/bin/etcd ; argv[]=\(command) ; ignore_errors=no ; pid=0 }\n"
      + "Environment=\"ETCD_NAME=a b\"\nWorkingDirectory=\nLoadState=loaded\n"
    let programs = Answers(outputs: ["systemctl show": shown], process: process)
    return try Deployment(
      Self.unit,
      host: Deployments.Host(unitPath: unitPath, programs: programs),
      on: files
    )
  }

  @Test func `what systemd has loaded counts, and files that differ from it are not changed`()
    throws
  {
    let found = try read(loaded: "/bin/etcd --data-dir /new")
    #expect(found.dataDirectory == "/new" && found["name"] == "a b")
    #expect(throws: DeploymentError.self) {
      try found.texts(setting: [("initial-cluster-state", "existing")], on: files)
    }
  }

  @Test(arguments: [
    ("\u{7F}ELF etcd Version: %s", "3.5.16"), ("#!/bin/sh\n# etcd Version: 3\nexec server", nil),
    ("\u{7F}ELF of a wrapper", nil),
  ])
  func `only etcd itself is run to ask for its release`(program: String, release: String?) throws {
    files.set("/bin/etcd", Array(program.utf8))
    let programs = Answers(outputs: [
      "systemctl show":
        "ExecStart={ path=/bin/etcd ; argv[]=/bin/etcd --data-dir /old ; ignore_errors=no }\nLoadState=loaded\n",
      "/bin/etcd --version": "etcd Version: 3.5.16\n",
    ])
    #expect(
      try Deployment(Self.unit, host: Deployments.Host(programs: programs), on: files).release(
        on: files
      )
        == release
    )
  }

  @Test func `systemd is not asked about copies of units`() throws {
    let found = try read(loaded: "/bin/etcd --data-dir /new", unitPath: "/etc/systemd/system")
    #expect(found.dataDirectory == "/old")
  }

  @Test func `words whose quotes systemd does not show leave the directory unknown`() throws {
    #expect(try read(loaded: "/bin/etcd --data-dir /a b").dataDirectory == nil)
  }

  @Test func `a running server shows what an unknown program has given it`() throws {
    let found = try read(loaded: "/bin/launch", process: ["etcd", "--data-dir=/new"])
    #expect(found.dataDirectory == "/new" && found.supervisor == .systemd(unit: "store"))
  }

  @Test func `no step restarts a server that would come back on another directory`() throws {
    let found = try read(loaded: "/bin/etcd --data-dir /old", process: ["etcd", "--data-dir=/new"])
    #expect(found.dataDirectory == nil && found.supervisor == nil)
  }
}

/// A service under a Docker that answers; Tools/vm has the same under the real one.
@Suite(.deadline, .enabled(if: YAMLReader.isAvailable, "needs libyaml"))
struct DockerAnswerTests {
  private static let path = "/app/compose.yaml"
  private static let service = #""image": "etcd:v3.5.1", "command": ["etcd", "--data-dir=/d"]"#
  private static let options = "-p prod -f /app/compose.yaml -f /app/prod.yaml"
  private let files = disk([
    path: "services: {store: {\(service), volumes: [./old:/d]}}\n",
    "/app/prod.yaml": "services: {store: {volumes: ['data:/d']}}\nvolumes: {data: {}}\n",
    "/run/docker.sock": "",
  ])

  private static func container(project: String = "prod", files: String = "prod.yaml") -> String {
    """
    {"Name": "/\(project)-store-1", "Path": "etcd", "Args": ["--data-dir=/d"], "State": {"Pid": 0},
     "Mounts": [{"Type": "volume", "Name": "prod_data", "Destination": "/d"}],
     "Config": {"Image": "etcd:v3.5.1", "WorkingDir": "", "Labels": {
      "com.docker.compose.project": "\(project)", "com.docker.compose.service": "store",
      "com.docker.compose.project.working_dir": "/app",
      "com.docker.compose.project.config_files": "/app/compose.yaml,/app/\(files)"}}}
    """
  }

  private func read(
    _ containers: [String] = [container()],
    volume: String = #""Driver": "local", "Options": null"#,
    engine: String = "unix:///run/docker.sock",
    unit: String? = nil
  ) throws -> Deployment {
    func merged(_ mount: String) -> String {
      #"{"name": "app", "volumes": {"data": {"name": "prod_data"}}, "services": {"store": "#
        + #"{\#(Self.service), "volumes": [{"source": "\#(mount)", "target": "/d"}]}}}"#
    }
    let programs = Answers(outputs: [
      "docker context": engine + "\n", "docker ps": containers.map { _ in "id\n" }.joined(),
      "docker container inspect": "[\(containers.joined(separator: ","))]",
      "docker volume": #"[{"Name": "prod_data", "Mountpoint": "/volumes/data", \#(volume)}]"#,
      "docker compose version": "2.26.1\n", "docker compose \(Self.options)": merged("data"),
      "docker compose -f /app/compose.yaml": merged("/app/old"),
    ])
    return try Deployment(
      Self.path,
      unit: unit,
      host: Deployments.Host(programs: programs),
      on: files
    )
  }

  @Test func `the steps keep the container, its project, its files and its volume`() throws {
    let found = try read()
    #expect(found.dataDirectory == "/volumes/data" && found.doubt == nil)
    #expect(found.stopCommands.map(\.text) == ["docker stop prod-store-1"])
    #expect(found.supervisor?.start.text == "docker start prod-store-1")
    #expect(found.supervisor?.reload?.text.hasPrefix("docker compose \(Self.options) up") == true)
    #expect(try found.texts(setting: [("name", "a")], on: files).count == 1)
  }

  @Test func `a container whose files are gone is started, but never made anew`() throws {
    let found = try read([Self.container(files: "gone.yaml")])
    #expect(found.dataDirectory == "/volumes/data" && found.supervisor != nil)
    #expect(throws: DeploymentError.self) { try found.texts(setting: [("name", "a")], on: files) }
  }

  @Test(arguments: [
    (#""Driver": "local", "Options": {"o": "bind", "device": "/mnt/e"}"#, "/mnt/e"),
    (#""Driver": "local", "Options": {"type": "nfs", "device": ":/e"}"#, nil),
    (#""Driver": "other", "Options": null"#, nil),
  ])
  func `a volume counts only where it stays after the stop`(volume: String, place: String?) throws {
    #expect(try read(volume: volume).dataDirectory == place)
  }

  @Test func `of two projects of one file, the operator names the container`() throws {
    let both = [Self.container(), Self.container(project: "test")]
    #expect(throws: DeploymentError.self) { try read(both) }
    #expect(
      try read(both, unit: "test-store-1").supervisor?.start.text == "docker start test-store-1"
    )
  }

  @Test func `without a container, the start names the files that were read`() throws {
    let found = try read([])
    #expect(found.dataDirectory == "/app/old")
    #expect(
      found.supervisor?.start.text
        == "docker compose -p app -f /app/compose.yaml up -d --no-deps store"
    )
  }

  @Test func `a container of the same name from other files leaves the directory unknown`() throws {
    let found = try read([Self.container(project: "app").replacing("/app/compose.yaml,", with: "")])
    #expect(found.dataDirectory == nil && found.supervisor == nil)
  }

  @Test(arguments: ["ssh://other", "unix:///none"])
  func `without an engine on this host, no step stops or starts anything`(engine: String) throws {
    #expect(try read(engine: engine).supervisor == nil)
  }
}
