internal import AssayKit
internal import ByteCoding
internal import ClientEngine
internal import DataDirReading
internal import Deployments
internal import Environment
internal import EtcdMessages
internal import ProtoWire

/// The first half of a replacement: it stops etcd, checks all again, and removes the member.
///
/// If it fails, it starts again what it has stopped. Two hosts that begin at once may take the quorum
/// away from each other; both then fail their check, and give it back.
struct MemberRemoval {
  private let replacement: Replacement
  private var cluster: RunningCluster { replacement.cluster }
  private var directory: MemberDirectory { replacement.directory }
  private var service: MemberService { replacement.service }
  private var host: any MemberHost { replacement.host }

  /// Time for a removal beyond `--timeout`: etcd refuses it until its peers are 5 s connected.
  private static let connectionSeconds = 10

  init(_ replacement: Replacement) { self.replacement = replacement }

  /// Ends with a stopped server, whose member the cluster no longer has.
  func run() throws {
    let wasStarted = try directory.isInUse() || service.isLiveManifest
    var isAsked = false
    do {
      try service.stop()
      let old = try prove()
      try directory.notes.write(replacement.notes)
      isAsked = true
      if let old { try remove(old) }
    } catch {
      let done = try undo(wasStarted: wasStarted, hasNotes: isAsked)
      guard let refusal = error as? Refusal else {
        host.remark(done)
        throw error
      }
      throw Refusal(reason: "\(refusal.reason). \(done)")
    }
  }

  /// Returns the member that may go; nil if the cluster has removed it before.
  private func prove() throws -> ClusterMember? {
    let old = try Refusal.repeating(seconds: replacement.request.proofSeconds, on: host) {
      let old = try cluster.members().first { $0.id == replacement.notes.oldID }
      if let old, case .success(let found) = try replacement.find(old) {
        throw Refusal(
          reason: "\(old.title) still answers at \(shown(found.url)), so it runs on other files "
            + "than these"
        )
      }
      return old
    }
    // The member may have taken writes since the first proof, and been a part of its quorum.
    let files = try OldMember(directory, progress: host.progress)
    guard !files.isRunning else {
      throw Refusal(reason: "something has started etcd again; stop that too")
    }
    for line in try replacement.prove(files).files { host.tell(line) }
    return old
  }

  private func remove(_ old: ClusterMember) throws {
    let seconds = replacement.request.proofSeconds + Self.connectionSeconds
    do {
      try Refusal.repeating(seconds: seconds, on: host) {
        guard try cluster.members().contains(where: { $0.id == old.id }) else { return }
        try cluster.call(MemberRemoveRequest.with { $0.id = old.id }, at: cluster.endpoints[0])
      }
    } catch let refusal as Refusal {
      throw Refusal(reason: "no member confirms the removal of \(old.title): \(refusal.reason)")
    }
    let id = hexadecimal(old.id)
    host.tell("removed \(old.title)" + (old.title == id ? "" : ", \(id)"))
  }

  /// Takes back what was prepared; returns a sentence on how the member is left.
  private func undo(wasStarted: Bool, hasNotes: Bool) throws -> String {
    var done = "Its files and flags are unchanged"
    do {
      if wasStarted, try service.start() {
        done += ", and etcd was started again"
      } else if !wasStarted, let start = service.startCommand {
        done += "; etcd did not run, and stays stopped until `\(start.text)`"
      }
    } catch let refusal as Refusal {
      done += ", but etcd is NOT started again: \(refusal.reason)"
    }
    if hasNotes { try directory.notes.remove() }
    return done
  }
}
