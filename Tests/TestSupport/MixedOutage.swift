/// An outage in `Fixtures/mixed-origin.tar.gz`, after which a repair must give every key back.
package struct MixedOutage: Sendable, CustomStringConvertible {
  /// What has happened.
  package let description: String
  /// Commands of the shell that unpack the files, and do it.
  package let setup: String
  /// The arguments of `assay repair`.
  package let arguments: String
  /// The file with the keys and values that etcd had acknowledged.
  package let ledger: String

  private init(
    _ description: String,
    in folder: String,
    _ damage: String,
    repair: String,
    to ledger: String
  ) {
    (self.description, arguments, self.ledger) = (description, repair, ledger + ".tsv")
    setup = Self.unpack(folder) + " && " + damage
  }

  /// Returns the command that unpacks one folder of the archive into the current one.
  package static func unpack(_ folder: String) -> String {
    "tar -xzf '\(Repository.path("Fixtures/mixed-origin.tar.gz"))' --strip-components 1 \(folder)"
  }

  /// The outages of a lone member of etcd 3.5; without `--accept-loss`, the plan must name no loss.
  package static let all = [
    Self(
      "the disk is rolled back",
      in: "rolled",
      "true",
      repair: "old later.db --accept-loss",
      to: "later"
    ),
    Self(
      "the only backup ends before the WAL",
      in: "rolled",
      "rm new/member/snap/db",
      repair: "new early.db --accept-loss",
      to: "new"
    ),
    Self(
      "a newer copy has no database",
      in: "rolled",
      "rm new/member/snap/db",
      repair: "old new --accept-loss",
      to: "new"
    ),
    Self(
      "the backup is copied over the member that was restored from it",
      in: "restored",
      "cp backups/origin.db aged/member/snap/db",
      repair: "aged --accept-loss",
      to: "aged"
    ),
    Self(
      "the same, and there is a later backup",
      in: "restored",
      "cp backups/origin.db aged/member/snap/db",
      repair: "aged aged.db",
      to: "aged"
    ),
    Self(
      "the operator knows which backup was restored",
      in: "restored",
      "rm young/member/snap/db",
      repair: "young backups/origin.db --keep=wal",
      to: "young"
    ),
  ]
}
