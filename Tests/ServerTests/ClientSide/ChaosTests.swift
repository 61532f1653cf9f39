import Foundation
import TestRunning
import Testing
import ToolDriver

/// Runs `assay chaos` with a folder for temporary files, which must be empty afterwards.
private func chaos(_ line: String) throws -> Run {
  let scratch = try Scratch()
  let run = try Tool.run(
    "/bin/sh",
    ["-c", line],
    environment: [
      "TMPDIR": scratch.path, "A": Tool.path, "D": Tool.path(of: "assayd"), "PATH": "/usr/bin:/bin",
    ]
  )
  #expect(try FileManager.default.contentsOfDirectory(atPath: scratch.path) == [])
  let processes = try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap {
    FileHandle(forReadingAtPath: "/proc/\($0)/cmdline").flatMap { try? $0.readToEnd() }
  }
  #expect(
    !processes.contains {
      String(decoding: $0, as: UTF8.self).contains("--data-dir=" + scratch.path)
    }
  )
  #expect(try !String(contentsOfFile: "/proc/mounts", encoding: .utf8).contains(scratch.path))
  return run
}

@Suite(.deadline, .serialized)
struct ChaosTests {
  @Test func `chaos accuses our server of nothing, and says that it mounts nothing`() throws {
    let run = try chaos(#""$A" chaos --server "$D" --seed 1 --for 0s --shrink 0s --no-mount"#)
    #expect(run.output.contains("--no-mount forbids it"), "\(run)")
    #expect(run.status == 0 && run.output.hasSuffix("every law held\n"), "\(run)")
    #expect(run.output.firstMatch(of: /1 cluster, seeds from 1: [1-9]\d+ requests served/) != nil)
  }

  @Test func `a guest of our server is both permitted and denied, and each time rightly`() throws {
    let run = try chaos(#""$A" chaos --server "$D" --traffic users --seed 1 --for 0s --shrink 0s"#)
    #expect(run.status == 0 && run.output.contains(/permitted [1-9]\d* and denied [1-9]/), "\(run)")
    #expect(run.output.contains("traffic of keys, traffic of kubernetes; otherwise"), "\(run)")
  }

  @Test func `the history of Kubernetes' traffic is decided, and its cache gets events`() throws {
    let run = try chaos(
      #""$A" chaos --server "$D" --traffic kubernetes --seed 1 --for 0s --shrink 0s"#
    )
    #expect(
      run.status == 0 && run.output.contains(/, [1-9][\d,]* events watched\nkubernetes: 1 cluster/),
      "\(run)"
    )
  }

  @Test(arguments: [(4, "slow link"), (18, "slow watcher"), (34, "kill")])
  func `our server keeps every law in the episodes`(seed: Int, fault: String) throws {
    let run = try chaos(
      #""$A" chaos --server "$D" --traffic keys --seed \#(seed) --for 0s --shrink 0s"#
    )
    #expect(run.status == 0 && run.output.hasSuffix("every law held\n"), "\(run)")
    #expect(try run.output.contains(Regex("\nfaults: .*\\d \(fault)")), "\(run)")
  }

  @Test func `without the right to mount, the last line says what was not tried`() throws {
    let programs = try Scratch()
    try programs.write(Array("#!/bin/sh\necho must be superuser; exit 32\n".utf8), to: "mount")
    let run = try chaos(
      #"chmod +x '\#(programs.path)/mount'; PATH='\#(programs.path)':$PATH "$A" chaos --server "$D" "#
        + "--seed 1 --for 0s --shrink 0s"
    )
    let last = run.output.split(separator: "\n").last ?? ""
    #expect(run.status == 0 && last.hasPrefix("not tried: "), "\(run)")
    #expect(last.contains("power cuts, full disks"), "\(run)")
  }

  @Test func `the last words of a member are those of its last start`() throws {
    let scratch = try Scratch()
    let script = """
      #!/bin/sh
      [ $1 = --version ] && exec "$D" --version
      mkdir "$0$1" 2>/dev/null || { echo 'panic: second life 0x1f'; exit 2; }
      echo 'panic: first life'; exec "$D" "$@"
      """
    try scratch.write(Array(script.utf8), to: "etcd")
    let path = scratch.path("etcd")
    let run = try chaos(
      #"chmod +x '\#(path)'; "$A" chaos --server '\#(path)' --seed 1 --for 0s --shrink 0s"#
    )
    #expect(
      run.status == 4 && run.output.contains("ends with status 2: panic: second life"),
      "\(run)"
    )
    #expect(
      run.output.contains("in 1: Keeps running, by no known bug: panic: second life\n"),
      "\(run)"
    )
  }

  @Test func `an interrupted run leaves no server and no file`() throws {
    let run = try chaos(
      #""$A" chaos --server "$D" --for 1h & until ls "$TMPDIR"/*/*/m1 >/dev/null 2>&1; do sleep 0.1; done; "#
        + "kill $!; wait $!"
    )
    #expect(run.status == 8 && !run.output.contains("every law held"), "\(run)")
  }

  @Test(arguments: [
    (
      "echo 'etcd Version: 3.5.1'; [ $1 = --version ] || { echo no disk; exit 3; }",
      "ends with status 3: no disk"
    ),
    ("echo hello", "prints no line 'etcd Version: X.Y.Z', but: hello"),
  ])
  func `a server that does not start gets one line with its last output`(
    script: String,
    cause: String
  ) throws {
    let scratch = try Scratch()
    try scratch.write(Array("#!/bin/sh\n\(script)\n".utf8), to: "etcd")
    let path = scratch.path("etcd")
    let run = try chaos(#"chmod +x '\#(path)'; "$A" chaos --server '\#(path)'"#)
    #expect(run.status == 8 && run.errorLines.count == 1 && run.errors.contains(cause), "\(run)")
  }
}

/// Whether this process may mount a loop image.
private func mayMount() throws -> Bool {
  let scratch = try Scratch()
  let script = "truncate -s 8M i && mkfs.ext4 -q i && mkdir m && mount -o loop i m && umount m"
  return try Tool.shell("cd '\(scratch.path)' && PATH=$PATH:/usr/sbin:/sbin && \(script)").status
    == 0
}

extension MixedServerTests {
  @Test(.enabled(if: try mayMount(), "needs the right to mount loop images"))
  func `power cuts find the lost writes of an etcd that does not sync`() throws {
    let real = try #require(realReleases.last) + "/etcd"
    let line = #""$A" chaos --server '\#(real)' --traffic keys --seed 2 --for 0s --shrink 0s"#
    let run = try chaos("ETCD_UNSAFE_NO_FSYNC=true " + line)
    #expect(run.status == 4 && run.output.contains(/faults: .*power cut/), "\(run)")
  }

  @Test func `a server that gives the guest more than it was granted breaks a law`() throws {
    let (scratch, real) = (try Scratch(), try #require(realReleases.last))
    let script = """
      #!/bin/sh
      for word; do
        case $word in --listen-client-urls=*)
          until '\(real)/etcdctl' --endpoints "${word#*=}" --user root:root user grant-role guest root
          do sleep 0.1; done &
        esac
      done
      exec "$D" "$@"
      """
    try scratch.write(Array(script.utf8), to: "etcd")
    let path = scratch.path("etcd")
    let run = try chaos(
      #"chmod +x '\#(path)'; "$A" chaos --server '\#(path)' --traffic users --seed 1 --for 0s --shrink 0s"#
    )
    #expect(run.status == 4 && run.output.contains("broken  Permissions"), "\(run)")
    #expect(run.output.contains(/as the guest: .* served without the permission/), "\(run)")
  }

  @Test func `chaos finds a known bug of etcd 3.5.1, and draws it`() throws {
    let (scratch, real) = (try Scratch(), try #require(realReleases.last) + "/etcd")
    let run = try chaos(
      #""$A" chaos --server '\#(real)' --traffic keys --seed 1 --for 20s --shrink 5s --html '\#(scratch.path("run.html"))'"#
    )
    #expect(run.status == 4 && run.output.contains(", as by etcd#"), "\(run)")
    #expect(try scratch.text("run.html").contains("A law was broken"))
  }

  /// Two rows of the record in `Tools/Manual/chaos.md`, each with a seed whose cluster shows the bug.
  @Test(arguments: [(17529, 62), (17780, 34)])
  func `a bug of the record is found in a release that has it, and not in one with its fix`(
    bug: Int,
    seed: Int
  ) throws {
    func run(_ folder: String) throws -> Run {
      try chaos(
        #""$A" chaos --server '\#(folder)/etcd' --traffic keys --seed \#(seed) --for 0s --shrink 0s"#
      )
    }
    // A seed fixes the requests and the faults, but not the timing of real processes.
    var found = try run(#require(realReleases.last))
    for _ in 0..<3 where !found.output.contains("as by etcd#\(bug)") {
      found = try run(#require(realReleases.last))
    }
    #expect(found.status == 4 && found.output.contains("as by etcd#\(bug)"), "\(found)")

    // `Tools/check peers` names etcd 3.5.16 first, and then the release of Debian sid.
    let others = ProcessInfo.processInfo.environment["ASSAY_ETCD_OTHERS"]?.split(separator: ":")
    let fixed = try run(String(#require(others?.dropFirst().first)))
    #expect(fixed.status == 0 && fixed.output.hasSuffix("every law held\n"), "\(fixed)")
  }
}
