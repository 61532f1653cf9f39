import Foundation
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
  return run
}

@Suite(.serialized)
struct ChaosTests {
  @Test func `chaos accuses our server of nothing`() throws {
    let run = try chaos(#""$A" chaos --server "$D" --seed 1 --for 0s --shrink 0s"#)
    #expect(run.status == 0 && run.output.hasSuffix("every law held\n"), "\(run)")
    #expect(run.output.firstMatch(of: /1 cluster, seeds from 1: [1-9]\d+ requests served/) != nil)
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

extension MixedServerTests {
  @Test func `chaos finds a known bug of etcd 3.5.1, and draws it`() throws {
    let (scratch, real) = (try Scratch(), try #require(realReleases.last) + "/etcd")
    let run = try chaos(
      #""$A" chaos --server '\#(real)' --seed 1 --for 20s --shrink 5s --html '\#(scratch.path("run.html"))'"#
    )
    #expect(run.status == 4 && run.output.contains(", as by etcd#"), "\(run)")
    #expect(try scratch.text("run.html").contains("A law was broken"))
  }
}
