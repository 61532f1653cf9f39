import TestRunning
import Testing
import ToolDriver

/// `strace` kills a command as it enters a system call, and the operator runs the command again.
@Suite(.deadline)
struct KilledRunTests {
  /// The calls that change a name, or make one durable.
  private static let calls = [
    "mkdir", "link", "symlink", "rename", "renameat2", "unlink", "rmdir", "fsync",
  ]

  @Test(
    arguments: [
      "repair d --in-place", "restore backup.db --data-dir d --in-place", "member set-aside d",
    ]
    .flatMap { [$0, $0 + " --wal-dir w"] }.sampled(oneIn: 3)
  )
  func `the next run finishes it, whichever call was the last`(line: String) throws {
    try requireProgram("strace")
    let hasOuterLog = line.hasSuffix(" w")
    let log = hasOuterLog ? "--wal-dir w" : ""
    let desk = try Desk(
      "\(zeroMetaPages) && mkdir start && \(hasOuterLog ? "mv d/member/wal start/w && " : "")mv d start"
    )
    let begin = "rm -rf d w* && cp -a start/* ."
    // What is in place, and which directories have the damaged database and the old WAL.
    let state = """
      assay verify d \(log) 2>&1 | tail -n 1 | cut -c 1-40; find d w* -name 'assay*' -o -name '*.new*' 2>/dev/null
      for old in d/*/snap/db; do cmp -s $old start/d/member/snap/db && echo $old; done
      \(hasOuterLog ? "for old in w*; do diff -r -q $old start/w >/dev/null && echo $old; done" : "")
      """
    let expected = try desk.run("\(begin); assay \(line) >/dev/null 2>&1; \(state)").output
    try #require(expected.contains(/d\/member\.(old|before-repair)\/snap\/db/), "\(expected)")
    var (killCount, unfinishedCount) = (0, 0)
    for call in Self.calls {
      for number in 1... {
        let kill =
          "strace -f -qq -o /dev/null -e trace=?\(call) -e inject=?\(call):signal=KILL:when=\(number)"
        guard try desk.run("\(begin); \(kill) \"$ASSAY\" \(line); exit $?").status == 137 else {
          break
        }
        killCount += 1
        if try desk.run("ls d/*/assay-exchange.json").status == 0 {
          let report = try desk.run("assay verify d \(log)")
          #expect(
            (report.output + report.errors).contains("is unfinished"),
            "\(call) \(number): \(report)"
          )
          unfinishedCount += 1
        }
        let again = try desk.run("assay \(line)")
        #expect(again.status <= 1, "\(call) \(number): \(again)")
        // A run that has finished the exchange does not make a second one.
        if again.errors.contains("finished the exchange") {
          #expect(try desk.run("ls -d d/*-2").status != 0)
        }
        #expect(try desk.run(state).output == expected, "\(call) \(number)")
      }
    }
    #expect(killCount > 15 && unfinishedCount > 5)
  }
}
