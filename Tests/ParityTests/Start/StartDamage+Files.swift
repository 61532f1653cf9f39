import Foundation
import TestSupport

/// Parts that are missing, emptied, cut short or taken from elsewhere.
extension StartDamage {
  static let files: [StartDamage] = [
    StartDamage("nothing happens") { _ in },
    StartDamage("the log is gone") { try $0.remove("member/wal") },
    StartDamage("the database is gone") { try $0.remove("member/snap/db") },
    StartDamage("the database is gone, and no snapshot was taken", hasSnapshots: false) {
      try $0.remove("member/snap/db")
    },
    StartDamage("the database is empty", hasSnapshots: false) {
      try $0.edit($0.database) { $0 = [] }
    },
    StartDamage("only the log is left") { try $0.remove("member/snap") },
    StartDamage("only snapshot files are left") {
      try $0.remove("member/wal")
      try $0.remove("member/snap/db")
    },
    StartDamage("the snapshot files are gone") { try $0.remove(try $0.snapshots()) },
    StartDamage("the newest snapshot file is gone") { try $0.remove([try $0.newestSnapshot()]) },
    StartDamage("the newest snapshot file is empty") {
      try $0.edit(try $0.newestSnapshot()) { $0 = [] }
    },
    StartDamage("a bit of the newest snapshot file flips") {
      try $0.edit(try $0.newestSnapshot()) { $0[$0.count / 2] ^= 4 }
    },
    StartDamage("the database has one page") {
      try $0.edit($0.database) { $0.removeLast($0.count - 4096) }
    },
    StartDamage("the database has three pages") {
      try $0.edit($0.database) { $0.removeLast($0.count - 3 * 4096) }
    },
    StartDamage("the database is text") {
      try $0.edit($0.database) { $0 = Array(String(repeating: "no database\n", count: 999).utf8) }
    },
    StartDamage("the database is random") {
      try $0.edit($0.database) { bytes in
        var random = SeededGenerator(seed: 1)
        bytes = (0..<bytes.count).map { _ in UInt8.random(in: 0...255, using: &random) }
      }
    },
  ]
}
