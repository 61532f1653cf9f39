import Applying
import ClusterState
import EtcdMember
import EtcdMessages
import LeaseCore
import MemberDriver
package import PropertyTesting
import ProtoWire
import SchemaFormat
import StoreV2

extension MemberLaws {
  /// Returns the law about the keys of the v2 store, which live in memory, snapshots and the log.
  package static func storeV2() -> Law {
    Law(
      "v2 keys are on all members through any restart, until they are deleted or expire",
      cases: 6,
      reaching: ["a v2 key expired"]
    ) { choices in
      let world = try MemberWorld(choices) { $0.release = MemberWorld.release35 }
      var keys: [String: (value: String, end: Int64)] = [:]
      let paths = ["/1/a", "/1/b", "/1/d/c"]
      try choices.steps(planned: 20) { number in
        let path = choices.element(of: paths)
        switch choices.weighted([(5, 0), (1, 1), (2, 2), (2, 3)]) {
        case 0:
          let end = choices.chance(1, in: 3) ? world.now + 2_000 : nil
          let request = V2Request.with {
            ($0.method, $0.path, $0.val, $0.expiration) = (
              "PUT", path, "\(number)", (end ?? 0) * 1_000_000
            )
          }
          try world.serve(.request(.v2(request)))
          keys[path] = ("\(number)", end ?? .max)
        case 1:
          try world.serve(.request(.v2(.with { ($0.method, $0.path) = ("DELETE", path) })))
          keys[path] = nil
        case 2: world.pass(1_500)
        default:
          try world.disturb()
          world.pass(LeaseOptions.checkMilliseconds)
        }
        for (position, path) in world.reachable.flatMap({ position in paths.map { (position, $0) } }
        ) {
          let member = try world.member(position)
          let found = (try? member.readV2(path))?.node.value
          let late = world.now - (keys[path]?.end ?? .max)
          choices.sometimes("a v2 key expired", if: late >= 0 && found == nil)
          if late >= 0, found == nil { continue }
          let expected = late > LeaseOptions.checkMilliseconds ? nil : keys[path]?.value
          try choices.equal(found, expected, "\(path) at m\(position + 1)")
        }
      }
    }
  }

  /// Returns the law about upgrades and downgrades, one member after the other.
  package static func releases() -> Law {
    Law(
      "the cluster version follows upgrades and downgrades, and the revision is kept",
      cases: 4,
      reaching: ["a cluster was downgraded"]
    ) { choices in
      let (old, new) = choices.element(of: [
        (MemberWorld.release36, MemberWorld.release37),
        (MemberWorld.release35, MemberWorld.release36),
      ])
      let world = try MemberWorld(choices) { $0.release = old }
      let group = world.group
      var revision: Int64 = 1
      func expect(_ release: SemanticVersion) throws {
        for _ in 0..<2 {
          try world.member(world.leader).learnVersions(group.options.map(\.release))
          world.pass(100)
        }
        for _ in 0..<choices.int(in: 0...5) {
          try world.serve(.put("k"))
          revision += 1
        }
        for member in try world.reachable.map(world.member) {
          let name = member.options.name
          try choices.equal(
            member.cluster.version?.minor,
            release.minor,
            "the minor version at \(name)"
          )
          try choices.equal(member.machine.revision, revision, "the revision at \(name)")
        }
      }
      func replace(_ position: Int, by release: SemanticVersion) throws {
        choices.note("m\(position + 1) is replaced by \(release)")
        try group.stop(position)
        try group.start(position) { $0.release = release }
        try world.settle()
      }
      for position in group.members.indices {
        try expect(old)
        try replace(position, by: new)
      }
      try expect(new)
      guard choices.chance(3, in: 4) else { return }
      try world.serve(.downgrade(.with { ($0.action, $0.version) = (.enable, old.majorMinor) }))
      try expect(old)
      world.pass(5_100)
      for position in group.members.indices {
        let stored = try world.member(position).status.storageVersion
        try choices.equal(stored?.minor, old.minor, "the storage version of m\(position + 1)")
        try replace(position, by: old)
        try expect(old)
      }
      choices.sometimes("a cluster was downgraded")
      try choices.hold(
        try world.member(0).cluster.downgrade?.enabled != true,
        "the downgrade does not end"
      )
    }
  }
}
