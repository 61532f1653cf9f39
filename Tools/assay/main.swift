internal import SystemIO

ThisProcess.ignoreClosedPipes()
ThisProcess.returnLargeBlocks()
let output = Output()
var launch = Launch(.assay, output, setCrashMessage: ThisProcess.endTraps)
var exitStatus = launch.run(ThisProcess.arguments)
output.flush()
if let reason = output.failure {
  output.remark("assay: standard output: \(reason)")
  exitStatus = .unreadable
}
ThisProcess.exit(exitStatus.rawValue)
