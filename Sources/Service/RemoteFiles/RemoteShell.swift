package import ByteCoding

/// How a program is started on another host.
package struct RemoteShell: Equatable, Sendable {
  /// The program that reaches the host, with its options; empty for `ssh`.
  package var transport: [String] = []
  /// What starts `assay` there, such as `sudo assay`; empty for `assay`.
  package var program: [String] = []

  /// Uses `ssh` and `assay`.
  package init() {}

  /// Divides a command into words at blanks outside of quotes; nil if a quote is not closed.
  package static func words(of command: String) -> [String]? {
    var (words, word, quote) = ([String](), String?.none, Character?.none)
    for letter in command {
      if letter == quote || quote == nil && "'\"".contains(letter) {
        (quote, word) = (quote == nil ? letter : nil, word ?? "")
      } else if quote == nil, letter.isWhitespace {
        if let ended = word.take() { words.append(ended) }
      } else {
        word = (word ?? "") + String(letter)
      }
    }
    return quote == nil ? words + [word].compactMap { $0 } : nil
  }

  /// Whether a command that it runs on a host can read the standard input of this one.
  package var passesInput: Bool { transportName == "ssh" }

  private var transportName: Substring { transport.first?.split(separator: "/").last ?? "ssh" }

  /// The words before those of a command on a host.
  private func reaching(_ place: RemotePath) -> [String] {
    guard transportName == "ssh" else {
      return transport + [place.host] + (["kubectl", "oc"].contains(transportName) ? ["--"] : [])
    }
    let (name, port) = place.nameAndPort
    return (transport.isEmpty ? ["ssh"] : transport) + (port.map { ["-p", $0] } ?? []) + [name]
  }

  /// Returns the shell with an option of `ssh`; any other transport stays as it is.
  func setting(_ option: String) -> RemoteShell {
    guard transportName == "ssh" else { return self }
    var shell = self
    shell.transport = (transport.isEmpty ? ["ssh"] : transport) + ["-o", option]
    return shell
  }

  /// Returns the words that start the other end of a connection; no path is among them.
  func wordsToConnect(to place: RemotePath) -> [String] {
    // Without a limit, a host that is down takes minutes to fail.
    // A terminal would change the bytes, and a port can be forwarded by only one connection.
    // `ssh` takes the first value of each option, so those of the operator count more.
    let settings = ["ConnectTimeout=20", "RequestTTY=no", "ClearAllForwardings=yes"]
    let shell = settings.reduce(self) { $0.setting($1) }
    let words = (program.isEmpty ? ["assay"] : program) + [RemoteFrame.verb]
    return shell.reaching(place) + (transportName == "ssh" ? words.map(shellWord) : words)
  }

  /// Returns a line for the shell of this host that runs a command on another one.
  ///
  /// The command gets the rights that `assay` gets there.
  package func running(_ command: ShellCommand, on place: RemotePath) -> ShellCommand {
    let rights = Array(program.dropLast())
    let inner = command.replacing("assay", with: program.last ?? "assay")
    guard transportName == "ssh" else {
      // Only some transports hand their words to a shell, but all have a standard input.
      return ShellCommand(["printf", "%s\\n", inner.text])
        .followed(by: .pipe, ShellCommand(reaching(place) + rights + ["sh"]))
    }
    let line =
      rights.isEmpty ? inner : ShellCommand(rights + (inner.words ?? ["sh", "-c", inner.text]))
    return ShellCommand(reaching(place) + [line.text])
  }

  /// The `--rsh` and `--remote-assay` flags to repeat in a printed command.
  package var options: [String] {
    func joined(_ words: [String]) -> String {
      words.map { word in
        guard word.isEmpty || word.contains(where: { $0.isWhitespace || "'\"".contains($0) })
        else { return word }
        return word.split(separator: "'", omittingEmptySubsequences: false).map { "'\($0)'" }
          .joined(separator: "\"'\"")
      }.joined(separator: " ")
    }
    return (transport.isEmpty ? [] : ["--rsh", joined(transport)])
      + (program.isEmpty ? [] : ["--remote-assay", joined(program)])
  }
}
