internal import Findings

/// Messages of the operating system about files, disks, memory and ports.
extension Catalogue {
  static let fileMessages: [Explanation] = [
    Explanation(
      "disk-full",
      .error,
      [
        KnownMessage("no space left on device", by: .system),
        KnownMessage("disk quota exceeded", by: .system),
      ],
      "The disk is full, or it has no inodes left. etcd stops at the next write to its WAL or "
        + "database, and needs up to 128 MB for its WAL at a start. The data is kept. The last write "
        + "may be torn; etcd repairs that at its next start.",
      findings: ["D8", "W8", "S7"],
      check: "df -h DIR; df -i DIR",
      advice: [.freeDisk, .shrinkStopped],
      threads: ["etcd#3591", "etcd#8935"]
    ),
    Explanation(
      "disk-failing",
      .error,
      [
        KnownMessage("input/output error", by: .system),
        KnownMessage("read-only file system", by: .system),
        KnownMessage("structure needs cleaning", by: .system),
        KnownMessage("stale file handle", by: .system),
        KnownMessage("transport endpoint is not connected", by: .system),
      ],
      "The disk or volume with the data directory is failing, or it is read-only: by its mount "
        + "options, or because the system has seen an error.",
      check: "findmnt -T DIR; dmesg | tail -50",
      advice: [
        Advice(
          "If the volume is mounted read-only and the kernel reports no error, mount it writable."
        ),
        Advice(
          "Otherwise copy the directory to another disk before anything else, then look at the copy.",
          ["cp -a DIR NEW", "assay verify NEW"]
        ),
        Advice(
          "If cp reports a read error, it has cut that file off. Remove the copy; this goes on "
            + "after bad sectors, and says what they cost.",
          ["assay repair DIR --output NEW"]
        ), .recover,
      ]
    ),
    Explanation(
      "permission-denied",
      .error,
      [
        KnownMessage("permission denied", by: .system),
        KnownMessage("operation not permitted", by: .system),
        KnownMessage("cannot access data directory", as: .context),
        KnownMessage("cannot access member directory", as: .context),
        KnownMessage("cannot write to member directory", as: .context),
        KnownMessage("cannot write to WAL directory", as: .context),
      ],
      "etcd's user may not read or write the file that the message names. Usually a restore or a "
        + "copy was made as root, so the files belong to root. SELinux gives the same message.",
      check: "namei -l FILE",
      advice: [
        .takeOwnership,
        Advice(
          "If the file lies elsewhere, as a key does, give it to that user.",
          ["chown USER FILE"]
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "permission-wide",
      .notice,
      [
        KnownMessage("check file permission", since: "3.3"),
        KnownMessage("The recommended permission is", since: "3.3"),
      ],
      "Other users can read the data directory, and with it every Secret. etcd runs anyway.",
      check: "ls -ld DIR",
      advice: [Advice("Take the access away from other users.", ["chmod 700 DIR"])]
    ),
    Explanation(
      "port-in-use",
      .error,
      [
        KnownMessage("bind: address already in use", by: .system)
      ],
      "The port that etcd should listen on is in use, usually by an etcd that still runs.",
      check: "ss -ltnp sport = :PORT",
      advice: [
        Advice(
          "If another etcd answers there, it may be the one you want: leave it alone. Otherwise "
            + "stop that process, or correct `--listen-client-urls` and `--listen-peer-urls`."
        )
      ]
    ),
    Explanation(
      "address-foreign",
      .error,
      [KnownMessage("bind: cannot assign requested address", by: .system)],
      "This machine does not have the address that etcd should listen on. It got a new IP address, "
        + "or its network is not up yet.",
      check: "ip -brief address",
      advice: [
        Advice("Give the machine its old address back, or let etcd start after the network."),
        Advice(
          "If the address has changed for good, correct every URL in the flags, and the certificates. "
            + "The other members must also learn the new peer URL, by `etcdctl member update`."
        ),
      ]
    ),
    Explanation(
      "files-open",
      .error,
      [
        KnownMessage("too many open files", by: .system),
        KnownMessage("file descriptor limit … of etcd process is too low"),
      ],
      "The process may not open more files or connections. Each client connection takes one.",
      advice: [
        Advice(
          "Raise the limit, for systemd with `LimitNOFILE=65536` in the unit, and look for clients "
            + "that open connections and never close them."
        )
      ]
    ),
    Explanation(
      "memory-out",
      .error,
      [
        KnownMessage("runtime: out of memory", by: .system),
        KnownMessage("Out of memory: Killed process", by: .system),
        KnownMessage("Memory cgroup out of memory", by: .system),
        KnownMessage("OOMKilled", by: .kubernetes),
      ],
      "etcd was killed because memory ran out. It maps the whole database and keeps an index of "
        + "all keys; requests that list many keys need even more. The data is not damaged.",
      check: "dmesg | grep -i 'killed process'",
      advice: [
        Advice("Raise the memory limit, or find the client that lists too many keys at once."),
        .shrinkStopped,
        .checkFiles,
      ]
    ),
    Explanation(
      "file-not-there",
      .error,
      [KnownMessage("no such file or directory", by: .system)],
      "A file does not exist: a certificate, the configuration, or a part of the data directory. "
        + "The message says which.",
      check: "namei -l FILE",
      advice: [
        Advice("Correct the path. In a container, check that the directory is mounted."),
        .checkFiles,
      ]
    ),
    Explanation(
      "file-kind",
      .error,
      [KnownMessage("not a directory", by: .system), KnownMessage("is a directory", by: .system)],
      "There is a file where etcd needs a directory, or the other way round. Docker creates a "
        + "directory if it is to mount a file that does not exist.",
      check: "namei -l FILE",
      advice: [
        Advice("Correct the path or the mount, or move away what is in the way."), .checkFiles,
      ]
    ),
  ]
}
