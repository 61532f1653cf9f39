internal import Environment
internal import Synchronization
internal import SystemIO

/// Asks the supervisors and the processes of a machine; no question changes anything.
package protocol HostPrograms: Sendable {
  /// Returns the standard output of a program; nil if it is missing, fails or does not answer.
  func output(of words: [String]) -> String?
  /// Returns the entries of `/proc/ID/NAME`, such as `cmdline`; nil if they cannot be read.
  func entries(_ name: String, ofProcess id: Int) -> [String]?
}

/// What the files of a deployment leave to the machine on which they run.
package struct Host: Equatable, Sendable {
  /// The host name; nil if it is not known.
  let name: String?
  /// The folders in which systemd looks for units; the first one counts most.
  let unitFolders: [String]
  /// Whether these are the folders of the systemd that runs here, and not those of copies.
  let hasOwnUnits: Bool
  /// Its programs; nil if only files are at hand.
  private(set) var programs: (any HostPrograms)?

  /// Describes a machine.
  ///
  /// - Parameters:
  ///   - name: Its host name.
  ///   - unitPath: The value of `SYSTEMD_UNIT_PATH`; the usual folders follow a colon at its end.
  ///   - programs: What answers for its supervisors; nil if only files are at hand.
  ///
  /// > Source: systemd.unit(5), "Unit file load path".
  package init(name: String? = nil, unitPath: String? = nil, programs: (any HostPrograms)? = nil) {
    // Transient units are left out: one that is stopped cannot be started again.
    let usual = [
      "/etc/systemd/system.control", "/run/systemd/system.control",
      "/run/systemd/generator.early", "/etc/systemd/system", "/etc/systemd/system.attached",
      "/run/systemd/system", "/run/systemd/system.attached", "/run/systemd/generator",
      "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
      "/run/systemd/generator.late",
    ]
    let own = (unitPath ?? "").split(separator: ":").map(String.init)
    (self.name, self.programs, hasOwnUnits) = (name, programs, own.isEmpty)
    unitFolders = own + (unitPath?.hasSuffix(":") == false && !own.isEmpty ? [] : usual)
  }

  /// The machine on which this process runs.
  package static var current: Host {
    Host(
      name: ThisProcess.hostName,
      unitPath: ThisProcess.environment("SYSTEMD_UNIT_PATH"),
      programs: LocalPrograms()
    )
  }

  /// A copy of this host that caches the output of each command.
  var askedOnce: Host {
    var host = self
    host.programs = programs.map { RememberedPrograms($0) }
    return host
  }

  package static func == (left: Host, right: Host) -> Bool {
    left.name == right.name && left.unitFolders == right.unitFolders
  }
}

/// The programs of this machine.
private struct LocalPrograms: HostPrograms {
  /// Timeout for systemctl and docker, so that a hung daemon does not block `verify`.
  private static let silenceSeconds = 60.0
  private static let byteCountMax = 64 << 20

  func output(of words: [String]) -> String? {
    var bytes: [UInt8] = []
    do {
      let streams = try ProgramStreams(words)
      while bytes.count <= Self.byteCountMax {
        try streams.receive(into: &bytes, seconds: Self.silenceSeconds)
      }
      return nil
    } catch {
      guard case ProgramStreams.Fault.ended(.status(0), _) = error else { return nil }
      return String(decoding: bytes, as: UTF8.self)
    }
  }

  func entries(_ name: String, ofProcess id: Int) -> [String]? {
    var bytes: [UInt8] = []
    do throws(FileError) {
      let input = try SequentialInput("/proc/\(id)/\(name)")
      while case let piece = try input.next(), !piece.isEmpty { bytes += piece }
    } catch {
      return nil
    }
    return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast()
      .map { String(decoding: $0, as: UTF8.self) }
  }
}

/// Keeps the answers of programs, because each edit that is tried reads the deployment again.
private final class RememberedPrograms: HostPrograms {
  private let programs: any HostPrograms
  private let outputs = Mutex<[[String]: String?]>([:])

  init(_ programs: any HostPrograms) { self.programs = programs }

  func output(of words: [String]) -> String? {
    if let known = outputs.withLock({ $0[words] }) { return known }
    let output = programs.output(of: words)
    outputs.withLock { $0[words] = .some(output) }
    return output
  }

  func entries(_ name: String, ofProcess id: Int) -> [String]? {
    programs.entries(name, ofProcess: id)
  }
}
