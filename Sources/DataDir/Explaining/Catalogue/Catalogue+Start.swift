internal import Findings

/// Messages about how etcd was started: its flags and the cluster it should make or join.
extension Catalogue {
  static let startMessages: [Explanation] = [
    Explanation(
      "start-failed",
      .error,
      [
        KnownMessage("discovery failed", as: .context),
        KnownMessage("bootstrap failed", as: .context),
        KnownMessage("failed to start etcd", since: "3.4", through: "3.5", as: .context),
        KnownMessage("msg: failed to start", by: .system, as: .context),
        KnownMessage("failed to open WAL", since: "3.4", as: .context),
        KnownMessage("listener failed", since: "3.4", as: .context),
        KnownMessage("setting up serving from embedded etcd failed.", since: "3.6", as: .context),
        KnownMessage("open wal error", through: "3.4", as: .context),
      ],
      "etcd did not start. This line says only that; the reason is in its field `error`, or in the "
        + "lines before it. `discovery failed` has nothing to do with discovery.",
      advice: [
        Advice(
          "Explain the whole log, and look at the directory.",
          ["assay explain etcd.log", "assay verify DIR"]
        )
      ]
    ),
    Explanation(
      "initial-cluster-name",
      .error,
      [
        KnownMessage("couldn't find local name … in the initial cluster configuration"),
        KnownMessage("cannot find local etcd member … in SRV records"),
      ],
      "`--initial-cluster` does not list this member under the name in `--name`. Without `--name`, "
        + "the name is `default`.",
      advice: [
        Advice("Write the same name in both, as in `--name a --initial-cluster a=URL,b=URL`.")
      ]
    ),
    Explanation(
      "initial-cluster-urls",
      .error,
      [
        KnownMessage(
          "--initial-cluster has … but missing from --initial-advertise-peer-urls",
          since: "3.3"
        ),
        KnownMessage(
          "--initial-advertise-peer-urls has … but missing from --initial-cluster",
          since: "3.3"
        ),
        KnownMessage(
          "--initial-cluster must include … given --initial-advertise-peer-urls",
          through: "3.2"
        ),
        KnownMessage("failed to resolve … to match --initial-cluster", since: "3.3"),
        KnownMessage("initial cluster … has duplicate url"),
        KnownMessage("discovery cluster … has duplicate url"),
      ],
      "The peer URLs of this member in `--initial-cluster` and in `--initial-advertise-peer-urls` "
        + "are not the same, or two members have the same URL. Host names are resolved first, so a "
        + "host name without an address gives this error, too.",
      advice: [
        Advice("Write the same URLs in both flags, and check that their host names resolve.")
      ]
    ),
    Explanation(
      "initial-cluster-missing",
      .error,
      [
        KnownMessage("initial cluster unset and no discovery"),
        KnownMessage("unsupported bootstrap config"),
        KnownMessage("forgot to set --initial-cluster"),
        KnownMessage("forgot to set --initial-advertise-peer-urls"),
        KnownMessage("multiple discovery or bootstrap flags are set"),
        KnownMessage("discovery URL should not be set when joining existing initial cluster"),
      ],
      "The flags do not say which members the new cluster should have, or say it twice. On a "
        + "directory with data they are not needed, so the directory may be the wrong one, or "
        + "empty.",
      check: "ls DIR/member",
      advice: [
        Advice(
          "Check `--data-dir` first: an empty directory where there should be data means lost data "
            + "or a volume that is not mounted."
        ),
        Advice(
          "For a new member set `--initial-cluster`, and `--initial-cluster-state`: `new` for a "
            + "new cluster, `existing` to join one."
        ),
      ]
    ),
    Explanation(
      "discovery",
      .error,
      [
        KnownMessage("discovery: cluster is full"),
        KnownMessage("discovery: size key not found"),
        KnownMessage("discovery: token not found", through: "3.5"),
        KnownMessage("discovery: found duplicate", through: "3.6"),
        KnownMessage("discovery: too many retries"),
        KnownMessage("failed to bootstrap; discovery token was already used", since: "3.4"),
        KnownMessage(
          "discovery token … was used, but failed to bootstrap the cluster",
          through: "3.4"
        ),
        KnownMessage("has previously registered with discovery service token", through: "3.4"),
        KnownMessage(
          "member has been registered with discovery service",
          since: "3.4",
          through: "3.6"
        ),
        KnownMessage("member with duplicated name has", through: "3.6"),
        KnownMessage("failed to … discovery cluster"),
        KnownMessage(
          "discovery cluster is full, falling back to proxy",
          since: "3.4",
          through: "3.5"
        ),
      ],
      "The member asked a discovery service for its cluster, and this failed: the token is used up "
        + "or unknown, or this member is already registered with it.",
      advice: [
        Advice(
          "For a new cluster get a new token, and start all members with it on empty directories. "
            + "A member that ran before needs no token: start it on its old directory."
        )
      ]
    ),
    Explanation(
      "flag-wrong",
      .error,
      [
        KnownMessage("error verifying flags", through: "3.4"),
        KnownMessage("failed to verify flags", since: "3.4"),
        KnownMessage("is not a valid flag"),
        KnownMessage("flag provided but not defined", by: .system),
        KnownMessage("invalid value … for flag", by: .system),
        KnownMessage("invalid boolean value … for", by: .system),
        KnownMessage("flag needs an argument", by: .system),
        KnownMessage("bad flag syntax", by: .system),
        KnownMessage("panic: unknown level", by: .system),
        KnownMessage("panic: unrecognized level", by: .system),
        KnownMessage("error parsing CompactionRetention", since: "3.3"),
        KnownMessage("unexpected TLS cipher suite", since: "3.3"),
        KnownMessage("auth: invalid auth options", since: "3.3"),
        KnownMessage("unsupported signing method", by: .system),
        KnownMessage("cannot bind both … on the same url", by: .system),
        KnownMessage("AllowedCN and AllowedHostname are mutually exclusive", by: .system),
        KnownMessage("AllowedCNs and AllowedHostnames are mutually exclusive", by: .system),
        KnownMessage("selfSignedCertValidity is invalid", since: "3.5"),
        KnownMessage(
          "--advertise-client-urls is required when --listen-client-urls is set explicitly"
        ),
        KnownMessage("should be at least as 5 times as"),
        KnownMessage("is too long, and should be set less than"),
        KnownMessage("expected IP in URL for binding", since: "3.0"),
        KnownMessage("URL scheme must be http"),
        KnownMessage("URL address does not have the form"),
        KnownMessage("URL must not contain a path"),
        KnownMessage(
          "conflicting environment variable … is shadowed by corresponding command-line flag",
          since: "3.4"
        ),
        KnownMessage("unexpected clusterState", since: "3.1"),
        KnownMessage("unknown auto-compaction-mode", since: "3.3"),
        KnownMessage("--enable-v2 and --v2-deprecation", since: "3.5", through: "3.5"),
        KnownMessage("unknown logger option", since: "3.4"),
        KnownMessage("--logger=capnslog is removed in v3.5", since: "3.5"),
        KnownMessage("v2 http proxy has already been deprecated", since: "3.6"),
        KnownMessage("unexpected error setting up", through: "3.5"),
        KnownMessage("unknown log-output", since: "3.1", through: "3.4"),
      ],
      "A flag, a line of the configuration file or an `ETCD_…` variable is wrong, or this release "
        + "does not have it: 3.5 dropped `--logger=capnslog`, 3.6 `--enable-v2` and `--proxy`, 3.7 "
        + "the flags that begin with `--experimental-`. The data is not changed.",
      advice: [
        Advice(
          "Correct it as the message says, and start etcd again. `etcd --help` lists the flags."
        )
      ]
    ),
    Explanation(
      "data-dir-wrong",
      .error,
      [
        KnownMessage("invalid datadir; both member and proxy directories exist"),
        KnownMessage("failed to list data directory", since: "3.4"),
        KnownMessage("error listing data dir", through: "3.4"),
      ],
      "`--data-dir` cannot be read, or it holds a `proxy` directory of 2.x beside `member`. etcd "
        + "does not start.",
      check: "ls -ld DIR DIR/*",
      advice: [
        Advice("If it has `proxy` and `member`, move away the one that does not belong there."),
        Advice("If it is a file, correct `--data-dir`."), .takeOwnership,
        .checkFiles,
      ]
    ),
    Explanation(
      "data-dir-stray",
      .notice,
      [
        KnownMessage("found invalid file under data directory", since: "3.4"),
        KnownMessage("found invalid file/dir … under data dir", through: "3.4"),
      ],
      "`--data-dir` holds something besides `member`. etcd ignores it.",
      check: "ls -la DIR",
      advice: [
        Advice(
          "Move whatever does not belong to etcd out of the directory. `member.before-repair` and "
            + "`member.old` are the old files that assay keeps; delete them once the member serves well."
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "environment-unknown",
      .notice,
      [KnownMessage("unrecognized environment variable")],
      "A variable begins with `ETCD_`, and no flag has that name: a typing error, or a variable "
        + "that Kubernetes makes for a Service called `etcd`.",
      advice: [Advice("Correct the name if it was meant for etcd.")]
    ),
    Explanation(
      "platform",
      .error,
      [
        KnownMessage("etcd on unsupported platform without ETCD_UNSUPPORTED_ARCH", through: "3.5"),
        KnownMessage("Refusing to run etcd on unsupported architecture", since: "3.6"),
        KnownMessage("running etcd on unsupported architecture"),
      ],
      "etcd is not tested on this processor type, and starts only if you confirm that you know "
        + "this.",
      advice: [Advice("Set `ETCD_UNSUPPORTED_ARCH` to the architecture, such as `arm`.")]
    ),
  ]
}
