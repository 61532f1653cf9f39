internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Command {
  /// `assay cluster`: lists what a database stores besides keys.
  static let cluster = Command(
    group: "cluster",
    "lists members, alarms, leases, users and roles",
    discussion: """
      Reads from a data directory or a backup what etcdctl lists from a running server.
      """,
    [members, alarms, leases, users, roles]
  )

  private static let members = listing(
    "members",
    "lists the members of the cluster",
    discussion: """
      The note `this member` marks the member that the directory belongs to. A member
      without a name has never started.
      """,
    example: Example("cluster members demo.etcd", "who belongs to the cluster")
  ) { records, _ in
    Listing(
      columns: ["ID", "NAME", "ROLE", "PEER URLS", "CLIENT URLS", "NOTE"],
      fields: ["id", "name", "role", "peerURLs", "clientURLs", "note"],
      rows: records.members.map { member in
        [
          .string(member.idText), .string(member.name),
          .string(member.isLearner ? "learner" : "voter"), list(member.peerURLs ?? []),
          list(member.clientURLs), .string(member.id == records.ownID ? "this member" : ""),
        ]
      }
        + records.removedMembers.map { id in
          [.string(hexadecimal(id)), .null, .null, .null, .null, .string("removed")]
        }
    )
  }

  private static let alarms = listing(
    "alarms",
    "lists the active alarms",
    discussion: "With alarm NOSPACE every member refuses puts and new leases until it is disarmed.",
    example: Example("cluster alarms demo.etcd", "whether an alarm makes etcd refuse writes")
  ) { records, _ in
    Listing(
      columns: ["MEMBER", "NAME", "ALARM"],
      fields: ["member", "name", "alarm"],
      rows: records.alarms.map { alarm in
        let name = records.members.first { $0.id == alarm.memberID }?.name ?? ""
        return [.string(hexadecimal(alarm.memberID)), .string(name), .string("\(alarm.alarm)")]
      }
    )
  }

  private static let leases = listing(
    "leases",
    "lists leases with their number of keys",
    discussion: """
      TTL is the granted time to live in seconds. Only the leader knows when a lease expires:
      it keeps that in memory. REMAINING is filled only if the leader wrote checkpoints.
      """,
    example: Example("cluster leases demo.etcd", "how many keys each lease holds")
  ) { records, _ in
    Listing(
      columns: ["ID", "TTL", "REMAINING", "KEYS"],
      fields: ["id", "ttlSeconds", "remainingTTLSeconds", "keys"],
      rows: records.leases.map { record in
        let lease = record.lease
        return [
          .string(hexadecimal(UInt64(bitPattern: lease.id), digits: 16)), .number("\(lease.ttl)"),
          lease.remainingTTL == 0 ? .null : .number("\(lease.remainingTTL)"),
          .number("\(record.keyCount)"),
        ]
      }
    )
  }

  private static let users = listing(
    "users",
    "lists users with their roles",
    discussion: "Passwords and their hashes are not shown.",
    example: Example("cluster users demo.etcd", "who may log in")
  ) { records, redaction in
    Listing(
      columns: ["USER", "PASSWORD", "ROLES"],
      fields: ["user", "hasPassword", "roles"],
      rows: records.users.map { user in
        [
          .string(printable(redaction.key(user.name))), .bool(!user.password.isEmpty),
          list(user.roles.map(redaction.path)),
        ]
      },
      remark: records.isAuthEnabled || !records.faults.isEmpty ? nil : "authentication is off"
    )
  }

  private static let roles = listing(
    "roles",
    "lists roles with what they permit",
    discussion: "Prints one line for each permission. Role root needs none: it may do everything.",
    example: Example("cluster roles demo.etcd", "who may read and write what")
  ) { records, redaction in
    Listing(
      columns: ["ROLE", "PERMISSION", "KEYS"],
      fields: ["role", "permission", "keys"],
      rows: records.roles.flatMap { role -> [[JSONValue]] in
        let name = JSONValue.string(printable(redaction.key(role.name)))
        guard !role.keyPermission.isEmpty else { return [[name, .null, .null]] }
        return role.keyPermission.map { permission in
          let range = redaction.range(permission.key, permission.rangeEnd)
          let keys = KeyInterval(key: range.key, rangeEnd: range.end)
          return [name, .string("\(permission.permType)"), .string(keys.describe())]
        }
      },
      remark: records.isAuthEnabled || !records.faults.isEmpty ? nil : "authentication is off"
    )
  }

  private static func list(_ texts: [String]) -> JSONValue {
    .array(texts.map { .string($0) })
  }
}

/// A list of records, with the names of the columns.
private struct Listing {
  var columns: [String]
  /// Names of the columns in JSON.
  var fields: [String]
  var rows: [[JSONValue]]
  /// A line after the list, except in JSON.
  var remark: String?
}

extension Command {
  /// Declares a verb that lists records of the database.
  fileprivate static func listing(
    _ name: String,
    _ summary: String,
    discussion: String,
    example: Example,
    _ list: @escaping @Sendable (ClusterRecords, Redaction) -> Listing
  ) -> Command {
    Command(
      name,
      summary,
      discussion: discussion,
      arguments: [.databasePath],
      options: [.writeOut, .redact],
      examples: [example]
    ) { arguments, output in
      let records = try ClusterRecords(
        arguments.one(.databasePath),
        on: userFiles,
        runner: ThreadRunner(),
        progress: output.progress
      )
      show(list(records, output.redaction), arguments.writeOut, output)
      for fault in records.faults { output.remark(output.redaction.message(fault)) }
      return records.faults.isEmpty ? .clean : .errorsFound
    }
  }

  private static func show(_ listing: Listing, _ writeOut: OutputFormat, _ output: Output) {
    switch writeOut {
    case .simple:
      for row in listing.rows {
        output.line(row.map(\.text).filter { !$0.isEmpty }.joined(separator: "  "))
      }
    case .table:
      var table = TextTable(listing.columns.map { .left($0) })
      for row in listing.rows { table.append(row.map(\.text)) }
      table.write(to: output)
    case .json:
      output.json { writer in
        writer.beginArray()
        for row in listing.rows {
          writer.beginObject()
          for (field, cell) in zip(listing.fields, row) where cell != .null && cell != .string("") {
            writer.key(field)
            writer.value(cell)
          }
          writer.endObject()
        }
        writer.endArray()
      }
    }
    if let remark = listing.remark, writeOut != .json { output.line(remark) }
  }
}

extension JSONValue {
  /// The value as text for a table cell; empty for null.
  fileprivate var text: String {
    switch self {
    case .null: ""
    case .bool(let value): value ? "yes" : "no"
    case .number(let text): text
    case .string(let text): printable(Array(text.utf8))
    case .array(let values): values.map(\.text).joined(separator: ",")
    case .object: ""
    }
  }
}
