internal import Findings

/// Messages about TLS and certificates.
extension Catalogue {
  static let certificateMessages: [Explanation] = [
    Explanation(
      "certificate-expired",
      .error,
      [
        KnownMessage("x509: certificate has expired or is not yet valid", by: .system),
        KnownMessage("tls: expired certificate", by: .system),
      ],
      "A certificate has expired, or a clock is wrong. Members and clients with expired "
        + "certificates are refused. If the peer certificates of all members expire on the same "
        + "day, the cluster stops on that day. The data is not damaged.",
      check: "openssl x509 -noout -enddate -subject -in CERT",
      advice: [
        Advice(
          "Create new certificates with the same CA, then start etcd again. With kubeadm:",
          ["kubeadm certs check-expiration", "kubeadm certs renew all"]
        )
      ]
    ),
    Explanation(
      "certificate-authority",
      .error,
      [
        KnownMessage("x509: certificate signed by unknown authority", by: .system),
        KnownMessage("tls: unknown certificate authority", by: .system),
        KnownMessage("tls: bad certificate", by: .system),
        KnownMessage("client certificate authentication failed", since: "3.4"),
        KnownMessage("tls: client didn't provide a certificate", by: .system),
        KnownMessage("tls: certificate required", by: .system),
        KnownMessage("rejected connection … error", since: "3.2", as: .context),
      ],
      "One side does not accept the other's certificate: there is none, or another CA signed it. "
        + "The side that logs `bad certificate` or `remote error` only reports what the other side "
        + "decided.",
      check: "openssl verify -CAfile CA CERT",
      advice: [
        Advice(
          "Give both sides certificates of one CA, and set that CA: `--trusted-ca-file` and "
            + "`--peer-trusted-ca-file` for etcd, `--cacert` for etcdctl."
        )
      ]
    ),
    Explanation(
      "certificate-name",
      .error,
      [
        KnownMessage("x509: certificate is valid for …, not", by: .system),
        KnownMessage("doesn't contain any IP SANs", by: .system),
        KnownMessage("certificate is not valid for any names", by: .system),
        KnownMessage("certificate relies on legacy Common Name field", by: .system),
        KnownMessage("does not match any of DNSNames", since: "3.2"),
      ],
      "The certificate is valid, but not for the address that was used. Members check each other's "
        + "address, too.",
      check: "openssl x509 -noout -text -in CERT | grep -A1 'Alternative Name'",
      advice: [
        Advice(
          "Create a certificate with every host name and IP address under which the member is used."
        )
      ]
    ),
    Explanation(
      "certificate-flags",
      .error,
      [
        KnownMessage("KeyFile and CertFile must both be present"),
        KnownMessage("KeyFile and CertFile are not presented"),
        KnownMessage("ClientKeyFile and ClientCertFile must both be present", since: "3.5"),
        KnownMessage("TLS key/cert (--cert-file, --key-file) must be provided", since: "3.0"),
      ],
      "A URL begins with `https`, but the flags lack its certificate or its key.",
      advice: [
        Advice(
          "Set both files: `--cert-file` and `--key-file` for clients, `--peer-cert-file` and "
            + "`--peer-key-file` for the other members."
        )
      ]
    ),
    Explanation(
      "certificate-files",
      .error,
      [
        KnownMessage("tls: private key does not match public key", by: .system),
        KnownMessage("tls: failed to find any PEM data", by: .system),
        KnownMessage("tls: failed to parse private key", by: .system),
        KnownMessage("x509: malformed", by: .system),
        KnownMessage("asn1: structure error", by: .system),
        KnownMessage("could not get certs", since: "3.0", through: "3.4"),
        KnownMessage("self-signed certs", since: "3.4"),
        KnownMessage("failed to create TLS listener", since: "3.4", as: .context),
        KnownMessage("failed to set up TLS", since: "3.4", as: .context),
      ],
      "etcd needs a certificate and the key that belongs to it: one of the files is empty, is "
        + "damaged or belongs to another pair. The file of a CA may be damaged, too.",
      check: "openssl x509 -noout -pubkey -in CERT; openssl pkey -pubout -in KEY",
      advice: [
        Advice("Set both files of one pair; the two commands then print the same public key.")
      ]
    ),
    Explanation(
      "tls-mixed",
      .error,
      [
        KnownMessage("tls: first record does not look like a TLS handshake", by: .system),
        KnownMessage("http: server gave HTTP response to HTTPS client", by: .system),
        KnownMessage("Client sent an HTTP request to an HTTPS server", by: .system),
        KnownMessage("The scheme of … url … is HTTP while", through: "3.4"),
        KnownMessage("scheme is HTTP while", since: "3.4"),
        KnownMessage("scheme is http or unix while", since: "3.5"),
      ],
      "One side speaks TLS and the other does not: a URL begins with `http` where it should be "
        + "`https`, or the other way round.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "Use the same scheme everywhere. The peer URL of an existing member is changed with this "
            + "command, not with flags.",
          ["etcdctl --endpoints ENDPOINT member update ID --peer-urls=URL"]
        )
      ]
    ),
  ]
}
