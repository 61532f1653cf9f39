internal import SchemaFormat

// Deprecations of the emulated release: flags, and the v2 store.
extension ServerOptions {
  /// Whether v2 keys, users or roles keep the server from starting; 3.7 no longer reads them.
  var refusesV2Content: Bool {
    let stage = settings[\.v2.v2Deprecation]
    guard stage != "write-only-skip-check" else { return false }
    return release.minor == 6 || release.minor < 6 && stage != "not-yet"
  }

  /// The stage of `--v2-deprecation` that is in force; from 3.6 on, the flag cannot change it.
  var v2Stage: String { release.minor < 6 ? settings[\.v2.v2Deprecation] : "write-only" }

  /// A warning for each deprecated flag that was given, as etcd words it.
  ///
  /// > Source: `deprecatedFlags` in `server/etcdmain/config.go`, release-3.5 and release-3.6.
  var deprecations: [String] {
    settings.givenNames.compactMap { name in
      deprecation(of: name).map { "--\(name) is deprecated \($0)" }
    }
  }

  private func deprecation(of name: String) -> String? {
    let isOfV2 =
      name.hasPrefix("proxy") || ["enable-v2", "experimental-enable-v2v3"].contains(name)
    switch (release.minor, name) {
    case (5, _) where isOfV2: return "in 3.5 and will be decommissioned in 3.6."
    case (6...7, "max-snapshots"): return "in 3.6 and will be decommissioned in 3.8."
    case (6...7, "v2-deprecation"):
      return
        "and scheduled for removal in v3.8. The default value is enforced, ignoring user input."
    case (6, _) where name.hasPrefix("experimental-"):
      return "in v3.6 and will be decommissioned in v3.7."
    default: return nil
    }
  }
}
