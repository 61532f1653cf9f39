import Applying
import Environment
import EtcdMember
import EtcdMessages
import MemberDriver
internal import ProtoWire
import RepairLaws

/// Our own members in memory, whose client notes each put that was acknowledged.
final class RunningMembers {
  let group: MemberGroup
  /// The acknowledged keys, in order; each is put once.
  private(set) var ledger: [String] = []

  /// Founds a cluster.
  init(_ count: Int, segmentByteCount: Int = 1 << 20, starts: Bool = true) throws {
    group = try MemberGroup(count, starts: starts) { $0.segmentByteCount = segmentByteCount }
  }

  /// Starts members on some files, wave by wave; one without files stays down.
  convenience init(_ count: Int, on files: Files, waves: [[String]]) throws {
    try self.init(count, starts: false)
    for wave in waves {
      for name in wave {
        let place = (Int(name.dropFirst()) ?? 0) - 1

        for (path, bytes) in files where path.hasPrefix(name + "/member/") {
          // Our member refuses a database whose unused end is cut off.
          let zeros = [UInt8](repeating: 0, count: path.hasSuffix("/db") ? 1 << 16 : 0)
          group.disks[place].set(String(path.dropFirst(name.count + 1)), bytes + zeros)
        }
        try group.start(place)
      }
      group.pass(10_000)
    }
  }

  deinit { for place in group.members.indices { _ = Result { try group.stop(place) } } }

  static func key(_ number: Int) -> String { "/k/\(100 + number)" }

  /// Puts some keys; with `atOnce`, their entries are neighbors in each WAL.
  func put(_ numbers: ClosedRange<Int>, byteCount: Int = 100, atOnce: Bool = false) {
    let calls = propose(numbers, byteCount: byteCount, isHeldBack: atOnce)
    group.pass(200)
    for (key, call) in calls {
      if case .success? = group.answer(to: call) { ledger.append(key) }
    }
  }

  /// Sends puts to the leader; with `isHeldBack`, it writes them to its WAL but cannot replicate them.
  @discardableResult
  func propose(_ numbers: ClosedRange<Int>, byteCount: Int, isHeldBack: Bool = true) -> [(
    String, CallID
  )] {
    group.losesAppends = isHeldBack
    defer { group.losesAppends = false }
    return numbers.map { number in
      let put = PutRequest.with {
        $0.key = Array(Self.key(number).utf8)
        $0.value = [UInt8](repeating: UInt8(ascii: "v"), count: byteCount)
      }
      return (Self.key(number), group.send(group.leader ?? 0, .request(.put(put))))
    }
  }

  /// Returns the files of the members that run, as a kill would leave them.
  func files() throws -> Files {
    try group.members.indices.filter { group.members[$0] != nil }.reduce(into: [:]) { all, place in
      all.merge(try group.disks[place].leftByKill(as: "m\(place + 1)")) { $1 }
    }
  }

  /// Returns what a member has in its own store.
  func served(by place: Int) throws -> (keys: [String], revision: Int64) {
    let all = RangeRequest.with { ($0.key, $0.rangeEnd, $0.serializable) = ([0], [0], true) }
    guard case .applied(.range(let range)) = try group.ask(place, .request(.range(all))) else {
      throw Wrong(description: "m\(place + 1) does not answer")
    }
    return (range.kvs.map { String(decoding: $0.key, as: UTF8.self) }, range.header?.revision ?? 0)
  }
}
