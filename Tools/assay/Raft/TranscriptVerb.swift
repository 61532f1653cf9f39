internal import DataDriven
internal import Environment
internal import RaftInteraction
internal import Unpacking

extension Command {
  /// Declares a verb `exec`, which runs the commands of a file and prints the file with their
  /// answers.
  ///
  /// Each run has its own environment.
  static func transcriptVerb(
    _ summary: String,
    discussion: String,
    example: Example,
    suite: CommandSuite,
    takesBareLines: Bool = false
  ) -> Command {
    Command(
      "exec",
      summary,
      discussion: discussion + """

        Each command is followed by a line `----` and its answer. The file is printed with
        the new answers. An invalid command is answered with an error message, and the exit
        status is then 4.
        """,
      arguments: [transcript],
      examples: [example]
    ) { arguments, output in
      let path = arguments.one(transcript)
      var input = try TextInput(path)
      let text = String(decoding: try input.contents(byteCountMax: 16 << 20), as: UTF8.self)
      let file: DirectiveFile
      do throws(DirectiveFault) {
        file = try DirectiveFile(parsing: text, takesBareLines: takesBareLines)
      } catch {
        throw UnreadableInput("\(path): \(error)")
      }
      let run = file.run(suite.begin())
      output.write(run.text)
      for fault in run.faults { output.remark("\(path): \(fault)") }
      return run.faults.isEmpty ? .clean : .errorsFound
    }
  }
}

private let transcript = Argument("FILE", "file of commands and answers; - for standard input")
