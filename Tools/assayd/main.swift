internal import ServerProgram
internal import SystemIO

ThisProcess.enlargeAllocatorCache()
ThisProcess.ignoreClosedPipes()
ThisProcess.exit(Program.run(Array(CommandLine.arguments.dropFirst())))
