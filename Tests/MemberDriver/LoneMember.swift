internal import AuthCore
internal import ClusterState
package import Environment
package import EtcdMember
internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire
internal import WALStore

/// The only member of a cluster, with a clock of its own and a disk that answers at once.
package final class LoneMember {
  /// The member.
  package private(set) var member: Member
  private let files: any WritableFileSystem
  private let directory: String
  private let options: MemberOptions
  private var now: Instant
  private var answers: [CallID: Result<ClientAnswer, ClientError>] = [:]
  private var lastCall: UInt64 = 0
  /// Whether passwords are computed only by ``computePasswords()``.
  package var holdsPasswords = false
  /// Whether the work of the apply thread waits for ``releaseThreads()``.
  package var holdsApplyThread = false
  /// Whether large reads wait for ``releaseThreads()``.
  package var holdsReaders = false
  /// The work that waits.
  package private(set) var heldWork: [BackgroundWork] = []
  /// What the member has reported for the log of a server.
  package private(set) var events: [MemberEvent] = []
  private var passwords: [PasswordWork] = []

  /// Starts the member, or founds its cluster if the directory is empty.
  package init(
    in files: any WritableFileSystem,
    _ directory: String,
    _ change: (inout MemberOptions) -> Void = { _ in }
  ) throws {
    (self.files, self.directory) = (files, directory)
    let cluster = try InitialCluster(parsing: "default=http://127.0.0.1:2380")
    options = MemberOptions(.found(cluster), change)
    now = Instant(milliseconds: 1_700_000_000_000)
    member = try Member(in: files, directory, options, now: now)
    pass(3_000)
  }

  /// Stops the member and starts it again.
  package func restart() throws {
    try member.stop()
    carryOutEffects()
    (heldWork, holdsApplyThread, holdsReaders) = ([], false, false)
    member = try Member(in: files, directory, options, now: now)
    pass(3_000)
  }

  /// Lets time pass.
  package func pass(_ milliseconds: Int64) {
    let end = now.adding(milliseconds: milliseconds)
    carryOutEffects()
    while member.nextDeadline <= end {
      now = member.nextDeadline
      member.pass(to: now)
      carryOutEffects()
    }
    now = end
  }

  /// Asks the member and returns its answer.
  package func ask(
    _ request: ClientRequest,
    _ credentials: Credentials = .none
  ) throws -> ClientAnswer.Body {
    let call = send(request, credentials)
    if answers[call] == nil { pass(10_000) }
    guard let answer = answer(to: call) else { throw ClientError.timeout }
    return try answer.get().body
  }

  /// Asks the member without waiting for the answer.
  package func send(_ request: ClientRequest, _ credentials: Credentials = .none) -> CallID {
    lastCall += 1
    member.handle(request, CallID(lastCall), credentials)
    carryOutEffects()
    return CallID(lastCall)
  }

  /// Returns the answer to a request; nil if there is none yet.
  package func answer(to call: CallID) -> Result<ClientAnswer, ClientError>? {
    answers.removeValue(forKey: call)
  }

  /// Computes what the member wants to know about passwords, if ``holdsPasswords`` is set.
  package func computePasswords() {
    let held = passwords
    passwords = []
    for work in held { member.passwordComputed(work.run()) }
    carryOutEffects()
  }

  /// Puts a key.
  package func put(_ key: String, _ value: String) throws {
    let put = PutRequest.with { ($0.key, $0.value) = (Array(key.utf8), Array(value.utf8)) }
    _ = try ask(.request(.put(put)))
  }

  /// Turns authentication on, with `root` and users of the given names who have no roles.
  ///
  /// Nobody has a password: the users are known by the common names of their certificates.
  package func enableAuth(users: [String] = []) throws {
    for name in ["root"] + users {
      let options = AuthUserAddOptions.with { $0.noPassword = true }
      _ = try ask(.request(.authUserAdd(.with { ($0.name, $0.options) = (name, options) })))
    }
    _ = try ask(.request(.authRoleAdd(.with { $0.name = "root" })))
    _ = try ask(.request(.authUserGrantRole(.with { ($0.user, $0.role) = ("root", "root") })))
    _ = try ask(.request(.authEnable(AuthEnableRequest())))
  }

  /// Ends the work that is being held, and holds no more.
  package func releaseThreads() {
    (holdsApplyThread, holdsReaders) = (false, false)
    endHeldWork()
  }

  /// Ends the work that is being held.
  package func endHeldWork() {
    for work in exchange(&heldWork, with: []) { member.workEnded(work) }
    carryOutEffects()
  }

  private func run(_ work: BackgroundWork, isHeld: Bool) {
    if isHeld { heldWork.append(work) } else { member.workEnded(work) }
  }

  private func carryOutEffects() {
    while case let effects = member.takeEffects(), !effects.isEmpty {
      for effect in effects {
        switch effect {
        case .sync(let sync): member.syncEnded(sync.run())
        case .password(let work):
          if holdsPasswords { passwords.append(work) } else { member.passwordComputed(work.run()) }
        case .apply: if let work = member.beginApplyWork() { run(work, isHeld: holdsApplyThread) }
        case .read(let work): run(work, isHeld: holdsReaders)
        case .answer(let call, let result): answers[call] = result
        case .happened(let event): events.append(event)
        case .send, .sendSnapshot, .askHashes, .membersChanged, .stopped: break
        }
      }
    }
  }
}

/// Keeps passwords as they are, which is quick.
package struct PlainHasher: PasswordHasher, Sendable {
  package init() {}
  package func hash(of password: [UInt8]) -> [UInt8]? { password }
  package func matches(_ hash: [UInt8], password: [UInt8]) -> Bool { hash == password }
}
