internal import ByteCoding
package import Environment
internal import KubernetesObjects

extension Deployment {
  /// Returns the text of the file with other values of some flags.
  ///
  /// YAML is written anew, without its comments.
  ///
  /// - Throws: ``DeploymentError`` if this file does not decide the flags; `FileError`.
  package func text(
    setting changes: [(name: String, value: String)],
    on files: any FileSystem
  ) throws -> [UInt8] {
    guard !isIndirect else {
      throw DeploymentError(path, "its flags come from a script or from --config-file")
    }
    switch try DeploymentText(path, on: files) {
    case .environment(let file): return Array(file.setting(changes).utf8)
    case .staticPod(let pod): return YAMLWriter.document(pod.setting(changes))
    case .configuration(var document):
      for (name, text) in changes {
        guard !name.hasSuffix("-file"), !name.hasSuffix("cert-auth"), !name.hasSuffix("auto-tls")
        else { throw DeploymentError(path, "\(name) stands in a group there; edit it yourself") }
        // etcd refuses a text where it expects a number or a Boolean, but takes both for a text.
        let number = Int64(text).flatMap { String($0) == text ? JSONValue.number(text) : nil }
        document = document.setting(
          name,
          to: Bool(text).map(JSONValue.bool) ?? number ?? .string(text)
        )
      }
      return YAMLWriter.document(document)
    }
  }
}
