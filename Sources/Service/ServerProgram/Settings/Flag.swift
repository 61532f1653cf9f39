internal import ByteCoding

/// A flag as the command line and the help know it; its ``Setting`` gives its value a type.
///
/// Each can also be given as an environment variable, `--data-dir` as `ETCD_DATA_DIR`, and in a
/// configuration file. What etcd up to 3.5 calls `--experimental-NAME` is `--NAME` since 3.6; both
/// names are accepted.
struct Flag: Sendable {
  /// The type of a flag's value.
  enum Kind: Equatable {
    /// Any text.
    case text
    /// Texts with commas between them; each use of the flag adds some.
    case list
    /// `true` or `false`; the flag alone means `true`.
    case bool
    /// A whole number of a range.
    case number(ClosedRange<Int64>)
    /// A time, such as `1h0m0s` or `100ms`.
    case duration
  }

  let name: String
  let kind: Kind
  let initial: String
  /// Help text; nil if the flag is accepted without effect.
  let help: String?
}

/// A flag and the type of its value.
struct Setting<Value>: FlagList {
  let flag: Flag
  /// Parses the flag's text, which must already have been validated.
  let value: @Sendable (String) -> Value

  var flags: [Flag] { [flag] }

  private init(
    _ name: String,
    _ kind: Flag.Kind,
    _ initial: String,
    _ help: String?,
    value: @escaping @Sendable (String) -> Value
  ) {
    flag = Flag(name: name, kind: kind, initial: initial, help: help)
    self.value = value
  }
}

extension Setting<String> {
  static func text(_ name: String, _ initial: String, _ help: String?) -> Self {
    Self(name, .text, initial, help) { $0 }
  }
}

extension Setting<String?> {
  /// The path of a file; nil if it is empty.
  static func file(_ name: String, _ help: String?) -> Self {
    Self(name, .text, "", help) { $0.isEmpty ? nil : $0 }
  }
}

extension Setting<[String]> {
  /// Texts with commas between them; the last use of the flag counts.
  static func list(_ name: String, _ initial: String, _ help: String?) -> Self {
    Self(name, .text, initial, help) { $0.split(separator: ",").map(String.init) }
  }

  /// Texts with commas between them; each use of the flag adds some.
  static func repeatedList(_ name: String, _ initial: String, _ help: String?) -> Self {
    Self(name, .list, initial, help, value: list(name, initial, help).value)
  }
}

extension Setting<Bool> {
  static func bool(_ name: String, _ initial: Bool, _ help: String?) -> Self {
    Self(name, .bool, "\(initial)", help) { Bool(goText: $0) ?? initial }
  }
}

extension Setting<Int64> {
  static func number(
    _ name: String,
    _ initial: Int64,
    in range: ClosedRange<Int64> = 0...(1 << 40),
    _ help: String?
  ) -> Self {
    Self(name, .number(range), "\(initial)", help) { Int64($0) ?? initial }
  }

  /// A time; its value is in milliseconds.
  static func duration(_ name: String, _ initial: String, _ help: String?) -> Self {
    Self(name, .duration, initial, help) { GoValue.milliseconds($0) ?? 0 }
  }
}

/// Something that declares flags: by default, in those of its stored properties that do.
///
/// So one line declares a flag for the command line, for the help and for the code that reads it.
protocol FlagList: Sendable {
  /// The flags in the order of their declarations.
  var flags: [Flag] { get }
}

extension FlagList {
  var flags: [Flag] { parts.flatMap(\.flags) }

  fileprivate var parts: [any FlagList] {
    Mirror(reflecting: self).children.compactMap { $0.value as? any FlagList }
  }
}

extension Array: FlagList where Element: FlagList {
  var flags: [Flag] { flatMap(\.flags) }
}

/// Flags that stand under one heading of the help.
protocol FlagGroup: FlagList {
  /// The heading.
  static var title: String { get }
}

/// Flags that no code reads.
struct IgnoredFlags: FlagGroup {
  static let title = "Accepted without effect"

  let flags: [Flag]

  init(_ lists: [any FlagList]) { flags = lists.flatMap(\.flags) }
}

/// All flags of a program; each stored property is a ``FlagGroup``.
protocol ProgramFlags: FlagList {
  init()
}

extension ProgramFlags {
  /// The lines of the help.
  var help: [String] {
    parts.compactMap { $0 as? any FlagGroup }.flatMap { group in
      let lines = group.flags.flatMap {
        ["  --\($0.name) '\($0.initial)'"] + ($0.help.map { ["    " + $0] } ?? [])
      }
      return ["\(type(of: group).title):"] + lines + [""]
    }
  }
}
