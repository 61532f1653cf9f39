internal import Findings

/// Messages of Kubernetes and its distributions that come from etcd.
extension Catalogue {
  static let kubernetesMessages: [Explanation] = [
    Explanation(
      "api-server-down",
      .error,
      [
        KnownMessage(
          "The connection to the server … was refused - did you specify the right host or port?",
          by: .kubernetes
        ),
        KnownMessage("Unable to connect to the server", by: .kubernetes, as: .context),
        KnownMessage("failed to create storage backend", by: .kubernetes, as: .context),
        KnownMessage("etcd failed: reason withheld", by: .kubernetes),
        KnownMessage("[-]etcd failed", by: .kubernetes),
      ],
      "The API server does not run or does not answer. It exits when it cannot reach etcd, so look "
        + "for the cause in etcd's own log.",
      check: "crictl ps -a --name 'etcd|kube-apiserver'",
      advice: [
        Advice(
          "Read etcd's log, then look at its directory, `/var/lib/etcd` with kubeadm.",
          ["crictl logs CONTAINER 2>&1 | assay explain", "assay verify DIR"]
        )
      ]
    ),
    Explanation(
      "kubeadm-etcd",
      .error,
      [
        KnownMessage("etcd cluster is not healthy", by: .kubernetes),
        KnownMessage("error execution phase check-etcd", by: .kubernetes),
        KnownMessage(
          "error creating local etcd static pod manifest file",
          by: .kubernetes,
          as: .context
        ),
      ],
      "kubeadm asked every member that etcd lists, and one did not answer. Often it belongs to a "
        + "node that was deleted without `kubeadm reset`.",
      check: "etcdctl --endpoints ENDPOINTS endpoint status -w table",
      advice: [
        Advice(
          "Remove the member that no longer exists, then join again.",
          [
            "etcdctl --endpoints ENDPOINT member list -w table",
            "etcdctl --endpoints ENDPOINT member remove ID",
          ]
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "k3s-member",
      .error,
      [
        KnownMessage("this server is a not a member of the etcd cluster", by: .kubernetes),
        KnownMessage("this server is not a member of the etcd cluster", by: .kubernetes),
        KnownMessage("etcd cluster join failed", by: .kubernetes),
      ],
      "The server's address is not the one that etcd has for it: the machine got a new IP address, "
        + "or another server has the same name.",
      advice: [
        Advice("Give the machine its old address back."),
        Advice(
          "If it is the only server, let k3s or RKE2 make it a new cluster of one with its own "
            + "data.",
          ["k3s server --cluster-reset --server=''"],
          loses: "the other members, which must join anew"
        ),
        .checkFiles,
      ],
      threads: ["k3s-io/k3s#5352"]
    ),
    Explanation(
      "k3s-waits",
      .warning,
      [
        KnownMessage("Waiting for etcd server to become available", by: .kubernetes),
        KnownMessage("Failed to test data store connection", by: .kubernetes, as: .context),
        KnownMessage("Failed to test etcd connection", by: .kubernetes, as: .context),
      ],
      "k3s or RKE2 waits for its etcd, which does not start or has no quorum. That is normal for the "
        + "first minute. The cause is in etcd's own lines: k3s has them in its journal, and RKE2 in "
        + "`/var/log/pods`.",
      advice: [
        Advice(
          "Start the other servers, and read the lines of etcd.",
          [
            "journalctl -u k3s | assay explain",
            "cat /var/log/pods/*_etcd-*/etcd/* | assay explain",
          ]
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "not-etcd",
      .warning,
      [
        KnownMessage("dqlite", by: .otherStore, as: .origin),
        KnownMessage("SQLite", by: .otherStore, as: .origin),
        KnownMessage("kine", by: .otherStore, as: .origin),
        KnownMessage("database is locked", by: .otherStore),
        KnownMessage("database disk image is malformed", by: .otherStore),
        KnownMessage("database or disk is full", by: .otherStore),
        KnownMessage("file is not a database", by: .otherStore),
        KnownMessage("unable to open database file", by: .otherStore),
        KnownMessage("attempt to write a readonly database", by: .otherStore),
        KnownMessage("Slow SQL", by: .otherStore),
        KnownMessage("raft_start(): io", by: .otherStore),
        KnownMessage("load closed segment", by: .otherStore),
        KnownMessage("load open segment", by: .otherStore),
      ],
      "This message is not from etcd. MicroK8s keeps its data in dqlite, and k3s without "
        + "`--cluster-init` in SQLite, through kine. Assay cannot read or repair their files.",
      advice: [
        Advice(
          "Stop the service and copy its data directory. Then follow the recovery guide of your "
            + "distribution; the procedures for etcd do not apply."
        )
      ]
    ),
    Explanation(
      "encryption-key",
      .error,
      [
        KnownMessage("unable to transform key", by: .kubernetes),
        KnownMessage("invalid padding on input", by: .kubernetes),
        KnownMessage("no matching prefix found", by: .kubernetes),
        KnownMessage("output array was not large enough for encryption", by: .kubernetes),
      ],
      "The API server cannot decrypt an object: it was encrypted with a key that is not in the "
        + "current `EncryptionConfiguration`. That is no fault of etcd or its data. A backup of "
        + "etcd does not contain these keys.",
      advice: [
        Advice(
          "Put the old key back into the configuration of every API server; after a restore use "
            + "the configuration of the time of the backup."
        ),
        Advice(
          "If the key is lost, delete the objects that were encrypted with it, and create them "
            + "again.",
          loses: "the Secrets encrypted with the lost key"
        ),
        .checkFiles,
      ],
      threads: ["kubernetes#66844"]
    ),
  ]
}
