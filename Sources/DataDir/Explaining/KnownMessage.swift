/// The pattern of a message that etcd, one of its tools or the system prints.
package struct KnownMessage: Sendable {
  /// The program that prints a message.
  package enum Program: String, CaseIterable, Sendable {
    /// The server.
    case server = "etcd"
    /// Its command line tools and the client library.
    case tool = "etcdctl, etcdutl or a client"
    /// The operating system, the Go runtime or TLS; any program can print these messages.
    case system = "the system"
    /// Kubernetes, or a distribution of it.
    case kubernetes = "Kubernetes"
    /// A store that some distributions of Kubernetes use in place of etcd.
    case otherStore = "dqlite, SQLite or kine"
  }

  /// What a message says about an error, compared with others in the same line.
  package enum Role: Comparable, Sendable {
    /// It says only that the program failed, such as an index out of range.
    case symptom
    /// It says what the program was doing when the error occurred.
    case context
    /// It says what is wrong.
    case cause
    /// It says that the line is about another store than etcd, whatever else it says.
    case origin
  }

  /// The text, with `…` for parts that vary; numbers need no `…`.
  package let text: String
  /// First release that prints it, such as `3.4`; nil if 2.3 does.
  package let since: String?
  /// Last release that prints it; nil if the newest does.
  package let through: String?
  /// The program that prints it.
  package let program: Program
  /// What it says about an error, compared with others in the same line.
  package let role: Role

  /// Creates a message that every release prints unless a range is given.
  package init(
    _ text: String,
    since: String? = nil,
    through: String? = nil,
    by program: Program = .server,
    as role: Role = .cause
  ) {
    self.text = text
    self.since = since
    self.through = through
    self.program = program
    self.role = role
  }

  /// The program that prints it and its releases, such as `etcd, 3.4 to 3.6`.
  package var source: String {
    guard program == .server || program == .tool else { return program.rawValue }
    return switch (since, through) {
    case (nil, nil): "\(program.rawValue), every release"
    case (let first?, nil): "\(program.rawValue), \(first) and later"
    case (nil, let last?): "\(program.rawValue), up to \(last)"
    case (let first?, let last?):
      "\(program.rawValue), \(first)" + (first == last ? "" : " to \(last)")
    }
  }
}
