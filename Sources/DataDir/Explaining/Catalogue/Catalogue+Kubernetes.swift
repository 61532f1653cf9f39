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
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [
        Advice(
          "Remove the member that no longer exists, then join again.",
          [
            "etcdctl --endpoints ENDPOINT member list -w table",
            "etcdctl --endpoints ENDPOINT member remove ID",
          ]
        )
      ]
    ),
    Explanation(
      "k3s-member",
      .error,
      [
        KnownMessage("this server is a not a member of the etcd cluster", by: .kubernetes),
        KnownMessage("etcd cluster join failed", by: .kubernetes),
      ],
      "The server's address is not the one that etcd has for it: the machine got a new IP address, "
        + "or another server has the same name.",
      advice: [
        Advice("Give the machine its old address back."),
        Advice(
          "If it is the only server, let k3s or RKE2 make it a new cluster of one with its own "
            + "data.",
          ["k3s server --cluster-reset"],
          loses: "the other members, which must join anew"
        ),
      ],
      threads: ["k3s-io/k3s#5352"]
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
      ],
      threads: ["kubernetes#66844"]
    ),
  ]
}
