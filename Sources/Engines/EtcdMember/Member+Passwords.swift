internal import Applying
internal import AuthCore
internal import ByteCoding
internal import EtcdMessages
internal import LeaseCore
internal import ProtoWire

/// A client whose password is being hashed or compared.
struct WaitingPassword {
  var call: CallID
  /// The request, without the hash that is being computed.
  var request: InternalRaftRequest.Request
  var user: AuthInfo?
  /// Auth revision at which the stored hash was read, for a login.
  var revision: UInt64 = 0

  /// An estimate of the memory that the request and its call take.
  var byteCount: Int {
    4_096 + InternalRaftRequest(request, header: RequestHeader()).encoded(as: .gogo).count
  }
}

/// A login whose password was right at some auth revision.
struct CheckedLogin {
  var request: InternalAuthenticateRequest
  var revision: UInt64
}

// Logins, and requests that set a password. Plain passwords never go into the log, except that
// those of new users do in 3.4.
//
// > Source: features.md AU-2; wire.md §9; `server/etcdserver/v3_server.go`, `Authenticate`,
// > `UserAdd`, `UserChangePassword`, in etcd.
extension Member {
  /// Starts to compare the password of a login with the stored hash.
  func checkPassword(
    of login: InternalAuthenticateRequest,
    _ call: CallID
  ) throws(ClientError) {
    let hash: [UInt8]
    do throws(AuthError) {
      hash = try machine.auth.passwordHash(of: login.name)
      guard options.usesTokens else { throw .authFailed }
    } catch {
      throw .refused(.auth(error))
    }
    let waiting = WaitingPassword(
      call: call,
      request: .authenticate(login),
      revision: machine.auth.revision
    )
    compute(.compare(hash), login.password, for: waiting)
  }

  /// Starts to hash the password in a request; returns false if the request has none.
  func hashPassword(
    in request: InternalRaftRequest.Request,
    _ call: CallID,
    _ user: AuthInfo?
  ) throws(ClientError) -> Bool {
    let password: String
    switch request {
    case .authUserAdd(let add) where add.options?.noPassword != true: password = add.password
    case .authUserChangePassword(let change) where !change.password.isEmpty:
      password = change.password
    default: return false
    }
    guard !password.utf8.contains(0) else { throw .passwordHasNUL }
    guard !machine.rules.hashesAtApply else { return false }
    // Anybody could keep bcrypt busy if the permission were checked only when the entry is applied.
    if adminRefusal(of: user) == nil {
      compute(.hash, password, for: WaitingPassword(call: call, request: request, user: user))
    } else {
      try read(.password(request), call, user)
    }
    return true
  }

  /// Why a user may not manage others; nil if that is allowed.
  func adminRefusal(of user: AuthInfo?) -> AuthError? {
    do throws(AuthError) { try machine.auth.checkAdmin(user ?? .anonymous) } catch { return error }
    return nil
  }

  /// Memory for clients that wait for bcrypt; anybody can send passwords faster than it works.
  private static var passwordByteCountMax: Int { 16 << 20 }

  private func compute(_ kind: PasswordWork.Kind, _ password: String, for client: WaitingPassword) {
    guard passwordByteCount < Self.passwordByteCountMax else {
      return answer(client.call, .failure(.tooManyRequests))
    }
    passwordByteCount += client.byteCount
    let id = requestIDs.next()
    passwords[id] = client
    let bytes = Array(password.utf8)
    effects.append(
      .password(PasswordWork(id: id, kind: kind, password: bytes, hasher: options.hasher))
    )
  }

  /// Continues with a request whose password was hashed or compared.
  package func passwordComputed(_ result: PasswordResult) {
    handle { () throws(MemberError) in
      guard let client = passwords.removeValue(forKey: result.id) else { return }
      passwordByteCount -= client.byteCount
      do throws(ClientError) {
        try propose(client, result.outcome)
      } catch {
        if case .failed(let failure) = error { throw failure }
        answer(client.call, .failure(error))
      }
    }
  }

  private func propose(
    _ client: WaitingPassword,
    _ outcome: PasswordResult.Outcome
  ) throws(ClientError) {
    switch (client.request, outcome) {
    case (.authenticate(let login), .matches(let isRight)):
      guard isRight else {
        announce(.loginFailed(user: login.name))
        throw .refused(.auth(.authFailed))
      }
      var request = login
      request.password = ""
      let id = try propose(.authenticate(request), client.call, nil)
      waiting[id]?.login = CheckedLogin(request: login, revision: client.revision)
    case (.authUserAdd(var add), .hash(let hash?)):
      (add.hashedPassword, add.password) = (Base64.encode(hash), "")
      try propose(.authUserAdd(add), client.call, client.user)
    case (.authUserChangePassword(var change), .hash(let hash?)):
      (change.hashedPassword, change.password) = (Base64.encode(hash), "")
      try propose(.authUserChangePassword(change), client.call, client.user)
    case _: throw .passwordTooLong
    }
  }

  /// Answers a login with its token, after its entry was applied.
  ///
  /// If users or roles have changed since the password was checked, it is checked again.
  func finish(_ login: CheckedLogin, _ response: AuthenticateResponse, _ call: CallID) {
    attempt(call) { () throws(ClientError) in
      guard login.revision == machine.auth.revision else {
        return try checkPassword(of: login.request, call)
      }
      var response = response
      if let tokens = options.signedTokens { response.token = try token(for: login, tokens) }
      answer(call, .applied(.auth(.authenticate(response))))
    }
  }

  private func token(
    for login: CheckedLogin,
    _ tokens: SignedTokens
  ) throws(ClientError) -> String {
    let claims = JWTClaims(username: login.request.name, revision: login.revision)
    do throws(AuthError) {
      return try tokens.token(for: claims, now: (timeOfDay ?? now).milliseconds / 1_000)
    } catch {
      throw .refused(.auth(error))
    }
  }
}
