internal import ByteCoding
internal import DataDirReading
package import Environment

/// Tells what kind of file a deployment is, and finds the supervisor that uses the file.
struct StartSearch {
  let host: Host
  let files: SettingFiles

  /// Reads a file, with the unit or service that the operator has named.
  func resolution(of given: String, unit: String?) throws -> Resolution {
    // A manifest moves when its pod is stopped or started, and is still found by its earlier path.
    let folder = files.realPath(given.folder) ?? given.folder
    let name = given.hasSuffix(".stopped") ? String(given.fileName.dropLast(8)) : given.fileName
    let places = [
      given, Supervisor.stoppedPath(of: name.below(folder)), "\(folder)/manifests/\(name)",
    ]
    let path = places.first { files.realPath($0) != nil } ?? given
    if path.hasSuffix(".service"), files.realPath(path) != nil,
      let own = SystemdUnit(unit ?? path.fileName, file: path, host: host, files)
    {
      // A copy of a unit does not tell what systemd runs.
      let loaded = SystemdUnit(own.name, host: host, files).flatMap { files.realPath($0.paths[0]) }
      let isLoaded = unit != nil || loaded == files.realPath(path)
      return isLoaded ? try own.resolution(files) : Resolution(try own.start(files), nil)
    }
    let text = try files.text(path)
    guard !text.split(separator: "\n").contains("[Service]") else {
      throw DeploymentError(path, "a drop-in, or a copy of a unit; name the unit's own file")
    }
    var start = ServerStart()
    if EnvironmentFile.begins(text) != false {
      if let found = try unitThatReads(path, named: unit) { return found }
      if EnvironmentFile.begins(text) == true {
        try start.read(path, by: .any, files)
        try start.runServer(quotedWords(start.variables["DAEMON_ARGS"] ?? ""), files)
        return try resolution(start, under: unit)
      }
    }
    let document = try files.document(path)
    if document["kind"] != nil {
      guard unit == nil else { throw DeploymentError(path, "a pod has no unit; leave --unit out") }
      return kubelet(running: try StaticPod(document, path).start(files), from: path, name)
    }
    if document["services"] != nil {
      return try ComposeSearch(path, host: host, files).resolution(of: unit)
    }
    try start.configure(by: path, files)
    guard start.flags["name"] != nil || start.flags["data-dir"] != nil else {
      throw DeploymentError(path, "neither a pod, nor a configuration with `name` or `data-dir`")
    }
    if let product = start.flags["data-dir"].flatMap({ RancherProduct(owning: $0, on: files.disk) })
    {
      start.doubts.append("\(product.title) writes the flags itself")
      return Resolution(start, nil)
    }
    return try unitThatReads(path, named: unit) ?? resolution(start, under: unit)
  }

  /// Takes a file that no unit is seen to read; what is not understood of the named one may overrule it.
  private func resolution(_ start: ServerStart, under name: String?) throws -> Resolution {
    var start = start
    start.doubts +=
      try name.flatMap { SystemdUnit($0, host: host, files) }?.start(files).doubts ?? []
    return Resolution(start, name.map { .systemd(unit: $0) })
  }

  /// The units that may run etcd, each with what it hands over; those with errors are left out.
  private var units: [(unit: SystemdUnit, start: ServerStart)] {
    SystemdUnit.all(running: ["etcd", "assayd"], host: host, files).compactMap { unit in
      guard case .success(let start) = Result(catching: { try unit.start(files) }) else {
        return nil
      }
      return (unit, start)
    }
  }

  /// Returns the start by the unit that reads a file; nil if no unit is found.
  private func unitThatReads(_ path: String, named name: String?) throws -> Resolution? {
    let real = files.realPath(path)
    func reads(_ start: ServerStart) -> Bool {
      start.sources.contains { files.realPath($0.path) == real }
    }
    if let name {
      guard let unit = SystemdUnit(name, host: host, files) else { return nil }
      let start = try unit.start(files)
      if reads(start) { return try unit.resolution(files) }
      guard start.doubts.isEmpty else { return nil }
      throw DeploymentError(path, "the unit \(shown(name)) does not read this file")
    }
    // A unit that takes backups may read the same file, but it does not lead to a server.
    let found = units.filter { reads($0.start) && $0.start.hasServer }
    guard found.count <= 1 else {
      let names = listed(found.map { shown($0.unit.name) })
      throw DeploymentError(path, "the units \(names) read it; name one with --unit")
    }
    return try found.first?.unit.resolution(files)
  }

  /// Finds the folder in which a kubelet runs a manifest, or would run it.
  private func kubelet(running start: ServerStart, from path: String, _ name: String) -> Resolution
  {
    let folder = files.realPath(path.folder) ?? path.folder
    let settings = files.readableText("/var/lib/kubelet/config.yaml") ?? ""
    let configured = settings.split(separator: "\n").first { $0.hasPrefix("staticPodPath:") }
      .flatMap { quotedWords(String($0)).dropFirst().first }.flatMap(files.realPath)
    let own = path.fileName.below(folder)
    if folder == configured || folder.fileName == "manifests" {
      return Resolution(
        start,
        .kubelet(live: own, stopped: Supervisor.stoppedPath(of: own), isLive: true)
      )
    }
    let isBeside = configured?.folder == folder
    let watched = isBeside ? configured : files.realPath("manifests".below(folder))
    let live = [name, "etcd.yaml"].compactMap { (watched ?? configured).map($0.below) }
    if let running = live.first(where: { files.realPath($0) != nil }) {
      var start = start
      start.doubts.append("it is a copy, and the kubelet runs \(shown(running))")
      return Resolution(start, nil)
    }
    return Resolution(
      start,
      watched.map { .kubelet(live: name.below($0), stopped: own, isLive: false) }
    )
  }
}

extension Deployment {
  /// Returns the file of a unit; nil if the host has none.
  package static func file(ofUnit name: String, host: Host, on disk: any WritableFileSystem)
    -> String?
  {
    SystemdUnit(name, host: host, SettingFiles(disk: disk))?.paths[0]
  }

  /// Returns the deployments in the usual places of a host that have a member, or may have one.
  ///
  /// - Throws: ``DeploymentError`` or `FileError` if a file in such a place is not understood.
  package static func all(of host: Host, on disk: any WritableFileSystem) throws -> [Deployment] {
    try inUsualPlaces(of: host, on: disk).filter { deployment in
      try deployment.dataDirectory.map { try disk.exists($0 + "/member") } ?? true
    }
  }

  /// Returns the only deployment in these places that runs a data directory.
  ///
  /// - Returns: nil if there is none, or if a file there is not understood.
  package static func running(_ directory: String, on host: Host, _ disk: any WritableFileSystem)
    -> Deployment?
  {
    let files = SettingFiles(disk: disk)
    guard let real = files.realPath(directory),
      case .success(let all) = Result(catching: { try inUsualPlaces(of: host, on: disk) })
    else { return nil }
    let found = all.filter { $0.dataDirectory.flatMap(files.realPath) == real }
    return found.count == 1 ? found[0] : nil
  }

  private static func inUsualPlaces(of host: Host, on disk: any WritableFileSystem) throws
    -> [Deployment]
  {
    let files = SettingFiles(disk: disk)
    let manifests = ["etcd.yaml", "etcd-pod.yaml"].compactMap { name in
      ["manifests/" + name, name + ".stopped", name].map { $0.below("/etc/kubernetes") }
        .first { files.realPath($0) != nil }
    }
    let candidates = SystemdUnit.all(
      running: ["etcd", "assayd"] + RancherProduct.allCases.map(\.rawValue),
      host: host,
      files
    )
    let products = try RancherProduct.allCases.map { product in
      let unit = RancherSettings.units(of: product, among: candidates).first
      let root = try unit.flatMap { try RancherSettings(product, unit: $0, files)["data-dir"] }
      return (root ?? product.usualRoot) + RancherProduct.place + "/config"
    }
    let found = try (manifests + products).filter(disk.exists).map {
      try Deployment($0, host: host, on: disk)
    }
    // A unit with the name of the server runs it, even if its command cannot be followed.
    let servers = candidates.filter { unit in
      if case .success(true) = Result(catching: { try unit.start(files).hasServer }) {
        true
      } else {
        ServerStart.isServer(unit.name)
      }
    }
    let units = try servers.map {
      try Deployment(
        $0.paths[0],
        unit: $0.name.contains("@") ? $0.name : nil,
        host: host,
        on: disk
      )
    }
    return found + units
  }
}
