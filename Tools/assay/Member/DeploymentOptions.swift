internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import DataDirWriting
internal import Deployments
internal import Environment
internal import Unpacking

extension Option {
  /// `--deployment`: the file that starts the member.
  static let deployment = Option.text(
    "deployment",
    "FILE",
    "the file that starts etcd, such as its manifest or unit"
  )
  /// `--unit`: what runs that file.
  static let unit = Option.text("unit", "NAME", "etcd's unit of systemd, or its service of Compose")
}

extension ParsedArguments {
  /// Returns the deployment that the command line names; nil if it names none.
  func deployment() throws -> Deployment? {
    try Assay(userFiles, progress: SilentProgress()).deployment(
      at: text(.deployment),
      unit: text(.unit)
    )
  }
}

extension VerifyOptions {
  /// Names the deployment of the only member of this host, or else returns its directory.
  mutating func takeMemberOfThisHost(_ output: Output) throws -> [String] {
    let found = try Deployment.all(of: .current, on: userFiles)
    let options = found.map { deployment in
      ShellCommand(deployment.unit.map { ["--unit", $0] } ?? ["--deployment", deployment.path]).text
    }
    guard found.count <= 1 else {
      throw UsageError(
        "this host has several members; name one: \(options.joined(separator: ", or "))"
      )
    }
    if let own = found.first {
      let place = own.dataDirectory.map { " in \(shown($0))" } ?? ""
      output.remark("took the member of this host\(place), by \(options[0])")
      (deployment, unit) = (found[0].path, found[0].unit)
      return []
    }
    let usual = "/var/lib/etcd"
    guard try userFiles.exists(usual + "/member") else { throw UsageError("missing argument PATH") }
    output.remark("took the member of this host in \(usual); nothing is found that starts it")
    return [usual]
  }
}

extension Deployment {
  /// Puts new texts in the place of its files, and says where the old ones are.
  func write(_ texts: [(path: String, text: String)], on host: any MemberHost) throws {
    for (path, text) in texts {
      // A kubelet would run the old manifest too, if that stayed in its folder.
      var stem: String?
      if case .kubelet(let live, let stopped, isLive: true) = supervisor,
        try host.files.realPath(path) == host.files.realPath(live)
      {
        stem = String(stopped.dropLast(".stopped".count))
      }
      let old = try TextFile.replace(path, by: text.systemBytes, beside: stem, on: host.files)
      host.tell("changed \(shown(path)); the old file is \(shown(old))")
    }
  }
}
