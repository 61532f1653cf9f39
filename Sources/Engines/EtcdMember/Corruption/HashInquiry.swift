package import EtcdMessages

/// A request to other members for the hash of their keys.
///
/// A member that does not answer, or refuses because it has no such revision, is left out.
package struct HashInquiry: Equatable, Sendable {
  /// Identifies the request in the answers.
  let id: UInt64
  /// The revision to hash, as in ``ClientRequest/hashKV(revision:)``.
  package let revision: Int64
  /// Ids of the members to ask.
  package let members: [UInt64]
}

/// The answer of one member.
package struct HashAnswer: Equatable, Sendable {
  /// Id of the member.
  package var member: UInt64
  /// Its answer.
  package var response: HashKVResponse

  /// Creates an answer.
  package init(member: UInt64, response: HashKVResponse) {
    (self.member, self.response) = (member, response)
  }
}
