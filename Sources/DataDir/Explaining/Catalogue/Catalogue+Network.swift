internal import Findings

/// Messages about the connections between members and to clients.
extension Catalogue {
  static let networkMessages: [Explanation] = [
    Explanation(
      "peer-unreachable",
      .warning,
      [
        KnownMessage("prober detected unhealthy status", since: "3.4"),
        KnownMessage("health check for peer … could not connect", since: "3.1", through: "3.4"),
        KnownMessage("failed to reach the peer URL", since: "3.4"),
        KnownMessage("failed to reach the peerURL", through: "3.4"),
        KnownMessage("peer … became inactive", since: "3.0"),
        KnownMessage("lost TCP streaming connection with remote peer", since: "3.4"),
        KnownMessage("lost the TCP streaming connection with peer", since: "3.0", through: "3.4"),
        KnownMessage("the connection to peer … is unhealthy", through: "2.3"),
        KnownMessage("prober detected unhealthy status … connection refused", since: "3.4"),
        KnownMessage("failed to reach the peer URL … connection refused", since: "3.4"),
        KnownMessage(
          "health check for peer … could not connect … connection refused",
          since: "3.1",
          through: "3.4"
        ),
      ],
      "This member does not reach another one. That is normal while the other one restarts. The "
        + "error in the message says why: nothing listens there, a firewall, a host name without "
        + "an address, or a certificate.",
      check: "curl -ksS PEER/version",
      advice: [
        Advice("If the other member does not answer from this machine, read its log."), .findQuorum,
      ]
    ),
    Explanation(
      "network-overloaded",
      .warning,
      [
        KnownMessage("sending buffer is full"),
        KnownMessage("receiving buffer is full"),
        KnownMessage(
          "closed an existing TCP streaming connection with",
          since: "3.0",
          through: "3.4"
        ),
      ],
      "Messages between members were dropped, because one side does not take them fast enough. "
        + "Raft sends them again. The other member or the network is too slow, or the member is "
        + "gone.",
      advice: [.findQuorum, .fasterDisk]
    ),
    Explanation(
      "connection-closed",
      .notice,
      [
        KnownMessage("rejected connection … error EOF", by: .system)
      ],
      "Something connected to a TLS port, and left before the handshake. The checks of load "
        + "balancers and monitoring systems do that. It says nothing about certificates.",
      advice: [.nothing]
    ),
    Explanation(
      "clock-drift",
      .warning,
      [
        KnownMessage("prober found high clock drift", since: "3.4"),
        KnownMessage("the clock difference against peer … is too high", through: "3.4"),
      ],
      "The clocks of two members differ by more than a second. etcd's consensus does not need "
        + "clocks; certificates, leases after a change of leader, and people who compare logs do.",
      check: "timedatectl",
      advice: [Advice("Run a time service on all machines, such as chrony.")]
    ),
    Explanation(
      "connection-refused",
      .error,
      [
        KnownMessage("connect: connection refused", by: .system),
        KnownMessage("connection refused", by: .system),
        KnownMessage("no route to host", by: .system),
        KnownMessage("transport: Error while dialing", by: .tool, as: .context),
        KnownMessage("etcdclient: no available endpoints", by: .tool),
        KnownMessage("retrying of unary invoker failed", since: "3.3", by: .tool, as: .context),
        KnownMessage(
          "all SubConns are in TransientFailure",
          through: "3.5",
          by: .tool,
          as: .context
        ),
        KnownMessage("Unable to create storage backend", by: .kubernetes, as: .context),
      ],
      "Nothing listens at that address: etcd does not run there, or it listens on another one. "
        + "This message is from the program that tried to connect; if that is etcd, another member is "
        + "down. The cause is in the log of the member at that address.",
      check: "ss -ltnp sport = :PORT",
      advice: [
        Advice(
          "Read the log of that member. With kubeadm the container is gone and its log is kept.",
          [
            "crictl ps -a --name etcd", "crictl logs CONTAINER 2>&1 | assay explain",
            "journalctl -u etcd | assay explain",
          ]
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "deadline-exceeded",
      .error,
      [
        KnownMessage("context deadline exceeded", by: .tool),
        KnownMessage("i/o timeout", by: .system),
        KnownMessage("DeadlineExceeded", by: .tool),
      ],
      "No answer came in time. Usually the member runs but has no leader, the endpoint or the port "
        + "is wrong, or a TLS port was used without certificates.",
      check: "etcdctl --endpoints ENDPOINT endpoint status -w table",
      advice: [
        Advice(
          "Ask one member at a time, with the certificates that the cluster wants: `--cacert`, "
            + "`--cert` and `--key`, and `https` in the endpoint."
        ), .findQuorum,
      ]
    ),
    Explanation(
      "dns",
      .error,
      [
        KnownMessage("no such host", by: .system),
        KnownMessage("failed to resolve URL Host", since: "3.4"),
        KnownMessage("failed resolving host", since: "3.1", through: "3.3"),
        KnownMessage("error querying DNS SRV records"),
        KnownMessage("failed to resolve during SRV discovery", since: "3.4"),
        KnownMessage("server misbehaving", by: .system),
      ],
      "A host name in a URL has no address. In Kubernetes the name of a pod exists only while the "
        + "pod is ready, unless the Service has `publishNotReadyAddresses`.",
      check: "getent hosts HOST || echo no address",
      advice: [Advice("Correct the name or the DNS, or use IP addresses.")]
    ),
  ]
}
