internal import EtcdMessages
internal import ProtoWire

/// A password that the WAL has as plain text, because up to 3.4 each member hashes it itself.
///
/// > Source: wire.md §9, Password.
package struct PlainPassword: Sendable {
  /// The password.
  package let bytes: [UInt8]
  /// Index of the entry that sets it.
  package let index: UInt64
  /// Id of that request.
  package let requestID: UInt64
}

extension StateMachine {
  /// Updates ``plainPasswords`` after a request has succeeded.
  func notePassword(of request: InternalRaftRequest.Request, id: UInt64, at index: UInt64) {
    func note(_ user: String, _ plain: String, hashed: String) {
      plainPasswords[user.nameBytes] =
        plain.isEmpty && !rules.hashesAtApply || !hashed.isEmpty
        ? nil : PlainPassword(bytes: Array(plain.utf8), index: index, requestID: id)
    }
    if case .authUserAdd(let add) = request {
      note(add.name, add.password, hashed: add.hashedPassword)
    } else if case .authUserChangePassword(let change) = request {
      note(change.name, change.password, hashed: change.hashedPassword)
    }
  }
}
