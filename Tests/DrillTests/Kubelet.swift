import Foundation
import Synchronization

/// Runs the manifests in a folder as a kubelet runs static pods, and starts again what ends.
///
/// As there, every file in the folder is a pod, and a pod ends when its file goes.
final class Kubelet: Sendable {
  private struct Pod {
    var words: [String]
    var process: Process
    var started = Date()
    /// Whether it is not started again until its manifest changes, as in a long back-off.
    var isHeld = false
  }

  private let folder: String
  private let paths: [String: String]
  /// The pods by the names of their files; nil after the end.
  private let pods = Mutex<[String: Pod]?>([:])

  /// Begins to watch `manifests` in a folder.
  ///
  /// - Parameters:
  ///   - folder: The folder, which gets the logs of the pods, too.
  ///   - paths: The path on the host for each program and each mount of a container.
  init(_ folder: String, paths: [String: String]) {
    (self.folder, self.paths) = (folder, paths)
    Thread.detachNewThread { while self.step() { Thread.sleep(forTimeInterval: 0.1) } }
  }

  /// Kills etcd; it starts again unless it is held.
  func killEtcd(holding: Bool, meanwhile body: () throws -> Void) rethrows {
    try pods.withLock { pods in
      if let process = pods?["etcd.yaml"]?.process { Self.end(process, by: SIGKILL) }
      pods?["etcd.yaml"]?.isHeld = holding
      try body()
    }
  }

  /// Lets a held etcd start again.
  func release() { pods.withLock { $0?["etcd.yaml"]?.isHeld = false } }

  /// Kills all pods for good.
  func stop() {
    for pod in pods.withLock({ $0.take() })?.values.map(\.process) ?? [] {
      Self.end(pod, by: SIGKILL)
    }
  }

  private static func end(_ process: Process, by signal: Int32) {
    if process.isRunning { kill(process.processIdentifier, signal) }
    for _ in 0..<200 where process.isRunning { Thread.sleep(forTimeInterval: 0.01) }
    if process.isRunning { kill(process.processIdentifier, SIGKILL) }
    while process.isRunning { Thread.sleep(forTimeInterval: 0.01) }
  }

  private func step() -> Bool {
    pods.withLock { pods in
      guard let running = pods else { return false }
      let names =
        (try? FileManager.default.contentsOfDirectory(atPath: folder + "/manifests")) ?? []
      for (name, pod) in running {
        let hasEnded =
          !pod.process.isRunning && !pod.isHeld && pod.started.timeIntervalSinceNow < -3
        guard hasEnded || command(of: name) != pod.words else { continue }
        Self.end(pod.process, by: SIGTERM)
        pods?[name] = nil
      }
      for name in names where pods?[name] == nil { pods?[name] = try? start(name) }
      return true
    }
  }

  private func command(of name: String) -> [String] {
    let text = (try? String(contentsOfFile: "\(folder)/manifests/\(name)", encoding: .utf8)) ?? ""
    return text.split(separator: "\n").drop { !$0.hasSuffix("command:") }.dropFirst()
      .prefix { $0.hasPrefix("    - ") }.map { String($0.dropFirst(6)) }
  }

  private func start(_ name: String) throws -> Pod {
    let (words, process, log) = (command(of: name), Process(), "\(folder)/\(name).log")
    process.executableURL = URL(fileURLWithPath: paths[words.first ?? ""] ?? "/bin/false")
    process.arguments = words.dropFirst().map { word in
      paths.reduce(word) { $0.replacing("-dir=" + $1.key, with: "-dir=" + $1.value) }
    }
    try Data().write(to: URL(fileURLWithPath: log))
    process.standardError = try FileHandle(forWritingTo: URL(fileURLWithPath: log))
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    return Pod(words: words, process: process)
  }
}
