internal import DataDirReading

/// Follows a script of the shell to the command that starts etcd, and runs nothing.
///
/// It knows `=`, `+=`, `export`, `declare`, `unset`, `set -a`, `cd` and `.`. A variable that is set
/// under a condition is unknown. Whatever else can change the flags is a doubt.
///
/// > Source: POSIX, "Shell Command Language".
struct ShellScript {
  private let arguments: [String]
  private var exportsAll: Bool
  /// All variables of the shell, also those that are not exported.
  private var variables: [String: String] = [:]
  /// Number of open conditions and loops.
  private var depth = 0
  /// Whether the next command runs only if another program succeeds, or fails.
  private var isGuarded = false
  private var hasStarted = false
  private var budget = ExpansionBudget()
  /// The words of other commands, which may write a file that they name.
  private var otherWords: [String] = []

  /// Prepares a shell with the arguments of its script.
  init(arguments: [String], exportsAll: Bool) {
    (self.arguments, self.exportsAll) = (arguments, exportsAll)
  }

  /// Follows a script that is to start the server.
  mutating func start(_ text: String, _ server: inout ServerStart, _ files: SettingFiles) throws {
    variables = server.variables
    for (place, word) in arguments.enumerated() { variables["\(place + 1)"] = word }
    try follow(text, &server, files)
    if !hasStarted { server.doubts.append("no command of its script is seen to start etcd") }
    if server.configured != nil, let name = server.sources.last?.path.fileName,
      otherWords.contains(where: { $0.fileName == name })
    {
      server.doubts.append("its script may write the configuration file")
    }
  }

  private mutating func follow(_ text: String, _ server: inout ServerStart, _ files: SettingFiles)
    throws
  {
    var rest = text[...].unicodeScalars
    while !rest.isEmpty {
      var words = nextCommand(&rest, &server.doubts)[...]
      while let keyword = words.first, let change = Self.keywords[keyword] {
        (words, depth) = (words.dropFirst(), depth + change)
      }
      let mayFail = try carryOut(Array(words), &server, files)
      let link = rest.prefix { ";&|\n".unicodeScalars.contains($0) }
      rest = rest.dropFirst(link.count)
      let joint = String(link.filter { $0 != "\n" })
      if !words.isEmpty { isGuarded = joint == "||" || joint == "&&" && (mayFail || isGuarded) }
    }
  }

  /// Reserved words, with the number of conditions and loops that each opens.
  private static let keywords = [
    "if": 1, "for": 1, "while": 1, "until": 1, "case": 1, "fi": -1, "done": -1, "esac": -1,
    "then": 0, "else": 0, "elif": 0, "do": 0, "!": 0, "{": 1, "}": -1,
  ]

  private var isCertain: Bool { depth == 0 && !isGuarded }

  /// Does what a command does to the start of the server; returns whether it may fail.
  private mutating func carryOut(
    _ words: [String],
    _ server: inout ServerStart,
    _ files: SettingFiles
  ) throws -> Bool {
    let own = words.prefix { $0.assignment != nil }
    let command = words.dropFirst(own.count)
    let rest = Array(command.dropFirst())
    guard let program = command.first else {
      for word in own { assign(word, exports: exportsAll, &server) }
      return false
    }
    let started = program == "exec" ? rest : Array(command)
    let isStart =
      program == "exec" && !rest.isEmpty
      || ServerStart.isFollowed(program) && started.contains(where: ServerStart.isServer)
    guard !isStart else {
      if hasStarted || depth > 0 { server.doubts.append("its script starts etcd in several ways") }
      for (name, value) in own.compactMap(\.assignment) { server.variables[name] = value }
      hasStarted = true
      try server.run(started, files)
      return true
    }
    guard !hasStarted else { return true }
    switch program {
    case "export", "declare", "typeset", "readonly": declare(rest, by: program, &server)
    case "unset" where rest.first == "-f": break
    case "unset":
      for name in rest where variables[name] != nil {
        variables[name] = isCertain ? nil : .unknown
        if server.variables[name] != nil { server.variables[name] = variables[name] }
      }
    case "set": set(rest, &server)
    case "cd": server.directory = isCertain && rest.first?.first == "/" ? rest.first : nil
    case ".", "source": try include(rest.first ?? "", &server, files)
    case "eval", "shift", "read": server.doubts.append("its script uses `\(program)`")
    case _:
      otherWords += command
      return true
    }
    return false
  }

  private mutating func declare(_ words: [String], by program: String, _ server: inout ServerStart)
  {
    let options = words.prefix { $0.hasPrefix("-") || $0.hasPrefix("+") }
    let letters = options.joined()
    guard !letters.contains(where: "+n".contains) else {
      return server.doubts.append("its script uses `\(program) \(options.joined(separator: " "))`")
    }
    // These options name functions, or only print. `export -p` and `readonly -p` still assign.
    let isPrinting = letters.contains("p") && ["declare", "typeset"].contains(program)
    guard !isPrinting, !letters.contains(where: "fF".contains) else { return }
    // Options such as -i, -a and -u change the value, so it is unknown.
    let isPlain = letters.allSatisfy("-xrgp".contains)
    let exports = program == "export" || letters.contains("x")
    for word in words.dropFirst(options.count) {
      let unknown = (word.assignment?.name ?? word) + "=" + .unknown
      assign(
        isPlain ? word : unknown,
        exports: exports || exportsAll && word.assignment != nil,
        &server
      )
    }
  }

  private mutating func set(_ options: [String], _ server: inout ServerStart) {
    for (place, option) in options.enumerated() {
      if option == "--" { return server.doubts.append("its script changes its own arguments") }
      let isLong = options.dropFirst(place + 1).first == "allexport"
      if option.hasPrefix("-") || option.hasPrefix("+"), isLong || option.contains("a") {
        exportsAll = option.hasPrefix("-")
      }
    }
  }

  private mutating func include(_ path: String, _ server: inout ServerStart, _ files: SettingFiles)
    throws
  {
    guard let outer = server.hostPath(path), let text = files.readableText(outer) else {
      return server.doubts.append("its script reads \(shown(path)), which cannot be read here")
    }
    guard server.descend() else { return }
    server.sources.append(ServerStart.Source(path: outer, form: .environment))
    let (before, wasGuarded) = (depth, isGuarded)
    depth += isGuarded ? 1 : 0
    try follow(text, &server, files)
    (depth, isGuarded) = (before, wasGuarded)
  }

  /// Takes `NAME=VALUE`, or the `NAME` of an export.
  private mutating func assign(_ word: String, exports: Bool, _ server: inout ServerStart) {
    if word.isUnknown, word.assignment == nil {
      return server.doubts.append("its script exports variables whose names are not known")
    }
    let name = word.assignment?.name ?? word
    if let value = word.assignment?.value { variables[name] = isCertain ? value : .unknown }
    if exports || server.variables[name] != nil { server.variables[name] = variables[name] }
  }
}

// MARK: Words

extension ShellScript {
  /// Reads the words of one command, up to the operator or line end after it.
  private mutating func nextCommand(_ rest: inout Scalars, _ doubts: inout [String]) -> [String] {
    var words: [String] = []
    while true {
      rest = rest.drop(while: \.isBlank)
      if rest.first == "#" { rest = rest.drop { $0 != "\n" } }
      guard let first = rest.first, !";&|\n".unicodeScalars.contains(first) else { return words }
      let redirection = rest.drop { ("0"..."9").contains($0) }
      if first == "(" || first == ")" || rest.starts(with: "<<".unicodeScalars) {
        doubts.append("its script has a function, a subshell, a `case` or a here-document")
        rest = rest.dropFirst()
      } else if redirection.first == "<" || redirection.first == ">" {
        rest = redirection.drop { "<>&".unicodeScalars.contains($0) }.drop(while: \.isBlank)
        otherWords += nextWords(&rest, splits: false)
      } else if let all = ["\"$@\"", "$@"].first(where: { rest.starts(with: $0.unicodeScalars) }) {
        rest = rest.dropFirst(all.count)
        words += budget.take(arguments)
      } else {
        let (name, after) = (String(rest.prefix(while: \.isOfName)), rest.drop(while: \.isOfName))
        if !name.isEmpty, after.starts(with: "+=".unicodeScalars) {
          rest = after.dropFirst(2)
          let more = nextWords(&rest, splits: false).joined()
          words.append("\(name)=\(budget.take(variables[name] ?? .unknown))\(more)")
        } else {
          words += nextWords(&rest, splits: name.isEmpty || after.first != "=")
        }
      }
    }
  }

  /// Reads one word of the script, of which an expansion outside quotes can make any number.
  private mutating func nextWords(_ rest: inout Scalars, splits: Bool) -> [String] {
    var (words, word, quote) = ([String](), String?.none, Unicode.Scalar?.none)
    while let scalar = rest.first, quote != nil || !" \t\n;&|<>()".unicodeScalars.contains(scalar) {
      rest = rest.dropFirst()
      if scalar == quote {
        quote = nil
      } else if quote == "'" {
        word.extend(String(scalar))
      } else if quote == nil, scalar == "'" || scalar == "\"" {
        quote = scalar
        word.extend("")
      } else if scalar == "\\", let next = rest.popFirst() {
        if quote != nil, !"\"\\`$\n".unicodeScalars.contains(next) { word.extend("\\") }
        if next != "\n" { word.extend(String(next)) }
      } else if scalar == "`" {
        rest = rest.drop { $0 != "`" }.dropFirst()
        word.extend(.unknown)
      } else if scalar == "$" {
        for part in rest.expansion(variables, &budget).unicodeScalars {
          if splits, quote == nil, part.isBlank || part == "\n" {
            if let whole = word.take() { words.append(whole) }
          } else {
            word.extend(String(part))
          }
        }
      } else {
        word.extend(String(scalar))
      }
    }
    return words + (word.map { [$0] } ?? [])
  }
}
