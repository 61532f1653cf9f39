package import ByteCoding

/// What goes with steps that have never run under their supervisor.
package struct UntriedSteps: Equatable, Sendable {
  /// Outside all that the scripts and manuals of k3s, RKE2 and OpenShift delete.
  private static let folder = "/var/lib/assay-copies"

  /// The supervisor as its makers write it.
  package let supervisor: String
  /// The data directory.
  let directory: String

  /// The sentence that is printed with the steps.
  package var caution: String {
    "These steps have not been tried under \(supervisor), so they begin with a copy in \(Self.folder)."
  }

  /// The commands that copy the stopped member; a second run keeps the first copy under a number.
  package var copyCommands: [ShellCommand] {
    [
      ["mkdir", "-p", "-m", "700", Self.folder],
      ["tar", "--backup=numbered", "-chf", Self.folder + "/etcd.tar", "-C", directory, "."],
    ]
  }
}
