internal import ByteCoding
internal import DataDirReading
package import Environment
internal import KubernetesObjects

/// A flag with its new value; an empty value takes the flag away.
package typealias FlagChange = (name: String, value: String)

extension Deployment {
  /// Flags that etcd refuses beside `--initial-cluster`.
  static let discoveryFlags = [
    "discovery", "discovery-srv", "discovery-endpoints", "discovery-token", discoveryGroup,
  ]
  /// The name under which a configuration file has the last two.
  static let discoveryGroup = "discovery-config"

  /// The flags that are set, and with which the member cannot join a cluster and stay in it.
  package var flagsAgainstJoining: [String] {
    (Self.discoveryFlags + ["force-new-cluster"]).filter {
      name in
      // The files count, too: the supervisor reads them again for a member that joins.
      [resolution.next, resolution.read].contains { start in
        guard let value = start.flags[name], !value.isEmpty else { return false }
        return name != "force-new-cluster" || Bool(goText: value) != false
      }
    }
  }

  /// Whether etcd starts with `--force-new-cluster`, which removes all other members.
  ///
  /// Always false for k3s and RKE2, which remove that flag themselves.
  package var forcesNewCluster: Bool {
    product == nil && flagsAgainstJoining.contains("force-new-cluster")
  }

  /// Returns the changes with which the member joins a cluster, given as for `--initial-cluster`.
  package func changes(toJoin cluster: String) -> [FlagChange] {
    flagsAgainstJoining.map { ($0, "") }
      + [("initial-cluster", cluster), ("initial-cluster-state", "existing")]
  }

  /// Returns the files that must change so that etcd gets other values of some flags.
  ///
  /// Each edit is tried: the deployment is resolved again with it, and nothing but the flag may
  /// differ. An edit of the text comes first; only if none works is YAML written anew, without its
  /// comments.
  ///
  /// - Returns: Each file with its new text; none if the flags have these values already.
  /// - Throws: ``DeploymentError`` if no edit is sure to take effect, or etcd would refuse the result.
  package func texts(
    setting changes: [FlagChange],
    on disk: any WritableFileSystem
  ) throws -> [(path: String, text: String)] {
    if let doubt {
      throw DeploymentError(path, "a change may have no effect, because \(doubt); make it by hand")
    }
    var (files, current) = (SettingFiles(disk: disk), resolution.read)
    for change in changes where current.flags[change.name] ?? "" != change.value {
      guard let next = try edit(current, change, files) else {
        throw DeploymentError(path, "no edit is found that sets --\(change.name); make it by hand")
      }
      (files, current) = next
    }
    let set = current.flags.filter { !$0.value.isEmpty }
    if set["initial-cluster"] != nil,
      let other = Self.discoveryFlags.first(where: { set[$0] != nil })
    {
      throw DeploymentError(
        path,
        "etcd refuses --initial-cluster beside --\(other); take that away with `\(other)=`"
      )
    }
    if let state = set["initial-cluster-state"], !state.isUnknown,
      !["new", "existing"].contains(state)
    {
      throw DeploymentError(path, "etcd takes only `new` or `existing` for --initial-cluster-state")
    }
    return files.changed.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  /// Returns the files after the first edit that makes a change and no other; nil if none does.
  private func edit(_ old: ServerStart, _ change: FlagChange, _ files: SettingFiles) throws
    -> (SettingFiles, ServerStart)?
  {
    let wanted = old.flags.merging([change]) { $1 }.filter { !$0.value.isEmpty }
    for source in old.sources.reversed() {
      let edits = TextEdits(try files.text(source.path), change).all
      for text in try edits + [rewrite(source, change, files)].compactMap({ $0 }) {
        var changed = files
        changed.changed[source.path] = text
        let found = Result {
          try StartSearch(host: host, files: changed).resolution(of: path, unit: unit)
        }
        guard case .success(let tried) = found, tried.supervisor == resolution.supervisor,
          case let new = tried.read, new.doubts.isEmpty,
          new.flags.filter({ !$0.value.isEmpty }) == wanted,
          new.shadowedFlags.isSubset(of: old.shadowedFlags.subtracting([change.name])),
          new.parsedWords.others == old.parsedWords.others,
          new.surroundings.map(YAMLWriter.document) == old.surroundings.map(YAMLWriter.document)
        else { continue }
        return (changed, new)
      }
    }
    return nil
  }

  /// Returns the text of a file with a flag that is set by the rules of its form; nil for none.
  private func rewrite(_ source: ServerStart.Source, _ change: FlagChange, _ files: SettingFiles)
    throws -> String?
  {
    let (name, value) = change
    let document: JSONValue
    switch source.form {
    case .other: return nil
    case .environment:
      let text = try files.text(source.path)
      return text + (text.isEmpty || text.hasSuffix("\n") ? "" : "\n")
        + EnvironmentFile.line(setting: name, to: value) + "\n"
    case .pod:
      document = try StaticPod(try files.document(source.path), source.path).setting(
        name,
        to: value
      )
    case .compose(let service):
      document = ComposeFile.setting(
        name,
        to: value,
        of: service,
        in: try files.document(source.path)
      )
    case .configuration where name == Self.discoveryGroup && value.isEmpty:
      document = try files.document(source.path).setting(name, to: nil)
    case .configuration:
      guard !name.hasSuffix("-file"), !name.hasSuffix("cert-auth"), !name.hasSuffix("auto-tls")
      else {
        throw DeploymentError(source.path, "\(name) stands in a group there; edit it yourself")
      }
      // etcd refuses a text where it expects a number or a Boolean, but takes both for a text.
      let number = Int64(value).flatMap { String($0) == value ? JSONValue.number(value) : nil }
      document = try files.document(source.path)
        .setting(name, to: Bool(value).map(JSONValue.bool) ?? number ?? .string(value))
    }
    return String(decoding: YAMLWriter.document(document), as: UTF8.self)
  }
}
