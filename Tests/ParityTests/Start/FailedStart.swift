import Testing

/// A way in which flags or files keep a real server from starting.
struct FailedStart: Sendable, CustomTestStringConvertible {
  enum Trait {
    /// It changes the user, or mounts a file system in a namespace of its own.
    case needsRoot
    /// The server says what is wrong only after a timeout.
    case isSlow
    /// The command that confirms it would ask a name server, and is not run.
    case asksResolver
    /// The commands of the advice are all that it takes to start the server.
    case isCured
    /// Another member runs, or the advice first starts one.
    case hasServers
  }

  /// The explanations that fit; 3.4 often says less than later releases.
  let ids: [String]
  /// Lines of bash that leave the log in `a.log`, and the values of placeholders in variables.
  let script: String
  /// A pattern for what the command that confirms it must print.
  let shows: String?
  /// The minor releases that fail so.
  let minors: ClosedRange<Int>
  let traits: Set<Trait>

  var testDescription: String { script }

  private init(
    _ ids: [String],
    _ script: String,
    shows: String? = nil,
    minors: ClosedRange<Int> = 4...7,
    traits: Set<Trait> = []
  ) {
    (self.ids, self.script, self.shows, self.minors, self.traits) = (
      ids, script, shows, minors, traits
    )
  }

  /// The functions of the scripts; `$1` to `$3` are free ports, and so is the one after each.
  static let functions = #"""
    export ETCDCTL_API=3
    DIR=d NAME=a NEW=new PORT=$1 ENDPOINT=http://127.0.0.1:$1 URL=http://127.0.0.1:$(($1 + 1))
    CLIENT2=http://127.0.0.1:$2 URL2=http://127.0.0.1:$(($2 + 1))
    trap 'kill -9 $(jobs -p) 2>/dev/null' EXIT
    assay() { "$ASSAY" "$@"; }
    member() {
      $AS etcd --name $1 --data-dir $2 --heartbeat-interval 20 --election-timeout 200 \
        --listen-client-urls $3 --advertise-client-urls $3 --listen-peer-urls $4 \
        --initial-advertise-peer-urls $4 --initial-cluster $1=$4 "${@:5}" >$1.log 2>&1 &
      PID=$!
    }
    a() { member a d $ENDPOINT $URL "$@"; }
    b() { member b b $CLIENT2 $URL2 "$@"; }
    soon() {
      local end=$((SECONDS + 90))
      until "$@" >/dev/null 2>&1; do ((SECONDS < end)) || exit 99; sleep 0.1; done
    }
    ctl() { etcdctl --endpoints $ENDPOINT --command-timeout 1s "$@"; }
    ended() { ! kill -0 $PID; }
    fails() { FLAGS=("$@"); a "$@"; soon ended; }
    logs() { local text=$1; shift; a "$@"; soon grep -qE "$text" a.log; }
    stop() { kill $PID; soon ended; }
    lived() { a "$@"; for key in 1 2 3 4 5 6; do soon ctl put key$key x; done; stop; }
    BOTH="--initial-cluster a=$URL,b=$URL2"
    pair() { b $BOTH; a $BOTH; soon ctl put k x; }
    THREE=$BOTH,c=http://127.0.0.1:$(($3 + 1))
    C="c c http://127.0.0.1:$3 http://127.0.0.1:$(($3 + 1))"
    trio() { member $C $THREE; b $THREE; a $THREE; soon ctl put k x; }
    other() { b "$@"; soon etcdctl --endpoints $CLIENT2 put k x; }
    cert() {
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 \
        -addext subjectAltName=IP:${2:-127.0.0.1} -keyout $1.key -out $1.crt 2>/dev/null
      CERT=$1.crt KEY=$1.key
    }
    TLS="--listen-client-urls https://127.0.0.1:$1 --advertise-client-urls https://127.0.0.1:$1"
    nobody() {
      chmod 777 .; cp "$(command -v etcd)" .
      AS="setpriv --reuid 65534 env PATH=." USER=65534
    }
    """#

  static let all = wrongFlags.map { Self(["flag-wrong"], $0) } + others

  private static let wrongFlags: [String] = [
    "fails --no-such-flag",
    "fails stray",
    "fails --snapshot-count many",
    "fails --strict-reconfig-check=perhaps",
    "ETCD_SNAPSHOT_COUNT=many fails",
    "ETCD_NAME=b fails",
    "fails --election-timeout 30",
    "fails --election-timeout 60000",
    "fails --heartbeat-interval 0",
    "fails --election-timeout 0",
    "fails --listen-client-urls ftp://127.0.0.1:$PORT",
    "fails --listen-client-urls http://127.0.0.1",
    "fails --listen-client-urls $ENDPOINT/x",
    "fails --listen-client-urls http://a..b:$PORT",
    "fails --initial-cluster-state old",
    "fails --auto-compaction-mode often --auto-compaction-retention 1",
    "fails --auto-compaction-retention often",
    "fails --logger zap --log-level loud",
    "fails --logger loud",
    "fails --logger zap --log-outputs default,stderr",
    "fails --log-format loud",
    "fails --enable-log-rotation --log-outputs stderr",
    "fails --enable-log-rotation --log-outputs x.log --log-rotation-config-json x",
    "cert a; fails $TLS --cert-file a.crt --key-file a.key --cipher-suites WEAK",
    "fails --tls-min-version TLS9",
    "fails --tls-min-version TLS1.3 --tls-max-version TLS1.2",
    "fails --tls-min-version TLS1.3 --cipher-suites TLS_RSA_WITH_AES_128_CBC_SHA",
    "fails --auth-token magic",
    "fails --auth-token jwt,sign-method=none",
    "FILE=no.key; fails --auth-token jwt,sign-method=RS256,priv-key=$FILE",
    "fails --feature-gates Magic=true",
    "fails --feature-gates LeaseCheckpointPersist=true",
    "fails --v2-deprecation never",
    "fails --listen-metrics-urls nonsense",
    "fails --listen-client-http-urls $ENDPOINT",
    "fails --initial-cluster '' --discovery-token t",
    "echo 'name: [' >c.yml; fails --config-file c.yml",
    "echo 'snapshot-count: many' >c.yml; fails --config-file c.yml",
    "echo 'listen-peer-urls: nonsense' >c.yml; fails --config-file c.yml",
    "echo 'listen-peer-urls: [a, b]' >c.yml; fails --config-file c.yml",
    "fails --initial-cluster a",
    "fails --cors '%'",
    "fails --snapshot-count",
    "cert a; fails --listen-peer-urls https://127.0.0.1:$2 --peer-cert-file a.crt "
      + "--peer-key-file a.key --peer-cert-allowed-cn x --peer-cert-allowed-hostname y",
    "fails $TLS --auto-tls --self-signed-cert-validity 0",
  ]

  private static let others: [Self] = [
    Self(["initial-cluster-missing"], "fails --discovery-srv a..b", shows: "No such file"),
    Self(["initial-cluster-name"], "fails --name c"),
    Self(["initial-cluster-name"], "fails --initial-cluster ''"),
    Self(["initial-cluster-urls"], "fails --initial-cluster a=$URL2"),
    Self(["initial-cluster-urls"], "fails --initial-cluster a=$URL,b=$URL"),
    Self(["dns"], "fails --initial-cluster '' --discovery-srv a..b", traits: [.asksResolver]),
    Self(
      ["file-not-there"],
      "FILE=no/log; fails --logger zap --log-outputs $FILE",
      shows: "No such file"
    ),
    Self(["file-not-there"], "FILE=no.yml; fails --config-file $FILE", shows: "No such file"),
    Self(
      ["file-not-there"],
      "cert a; FILE=no.crt; fails $TLS --cert-file $FILE --key-file a.key",
      shows: "No such file"
    ),
    Self(
      ["file-not-there"],
      "cert a; FILE=no.crt; fails $TLS --cert-file a.crt --key-file a.key "
        + "--trusted-ca-file $FILE",
      shows: "No such file"
    ),
    Self(["port-in-use"], "other; PORT=$2; fails --listen-client-urls $CLIENT2", shows: "etcd"),
    Self(["port-in-use"], "other; PORT=$(($2 + 1)); fails --listen-peer-urls $URL2", shows: "etcd"),
    Self(
      ["address-foreign"],
      "fails --listen-peer-urls http://192.0.2.1:$PORT",
      shows: "127.0.0.1"
    ),
    Self(["certificate-flags"], "fails $TLS"),
    Self(["certificate-flags"], "fails --listen-peer-urls https://127.0.0.1:$2"),
    Self(["certificate-flags"], "cert a; fails $TLS --cert-file a.crt"),
    Self(
      ["certificate-files"],
      "cert a; : >a.crt; fails $TLS --cert-file a.crt --key-file a.key",
      shows: "(?i)(could not|unable to) (read|load|find)"
    ),
    Self(
      ["certificate-files"],
      "cert a; sed -i 2d a.crt; fails $TLS --cert-file a.crt --key-file a.key",
      shows: "(?i)(could not|unable to) (read|load|find)"
    ),
    Self(
      ["certificate-files"],
      "cert a; CERT=ca.crt; sed 2d a.crt >ca.crt; fails $TLS --cert-file a.crt "
        + "--key-file a.key --trusted-ca-file ca.crt",
      shows: "(?i)(could not|unable to) (read|load|find)"
    ),
    Self(
      ["certificate-files"],
      "cert b; cert a; KEY=b.key; fails $TLS --cert-file a.crt --key-file b.key",
      shows: #"(?s)KEY-----\n(\S+).*BEGIN PUBLIC KEY-----\n(?!\1)"#
    ),
    Self(
      ["permission-denied"],
      "cert a; nobody; FILE=a.key; fails $TLS --cert-file a.crt --key-file a.key",
      shows: "-rw------- root",
      traits: [.needsRoot, .isCured]
    ),
    Self(
      ["permission-denied"],
      "lived; nobody; chown -R $USER d; FILE=d/member/snap/db; chown 0 $FILE; fails",
      shows: "-rw------- root",
      traits: [.needsRoot, .isCured]
    ),
    Self(
      ["permission-denied"],
      "lived; nobody; chown -R $USER d; FILE=$(ls d/member/wal/*.wal); chown 0 $FILE; fails",
      shows: "-rw------- root",
      traits: [.needsRoot, .isCured]
    ),
    Self(
      ["permission-denied", "data-dir-wrong"],
      "lived; nobody; FILE=d; fails",
      shows: "drwx------ .*root",
      traits: [.needsRoot, .isCured]
    ),
    Self(["file-kind", "data-dir-wrong"], "FILE=d; touch d; fails", shows: "-rw.* d\\n"),
    Self(["file-kind"], "FILE=d/member; mkdir d; touch d/member; fails", shows: "-rw.* member"),
    Self(
      ["file-kind"],
      "FILE=d/member/snap/db; mkdir -p d/member/snap/db; fails",
      shows: "drw.* db"
    ),
    Self(["data-dir-wrong"], "lived; mkdir d/proxy; fails", shows: "d/proxy"),
    Self(["files-open"], #"lived; AS="prlimit --nofile=100" fails"#),
    Self(["database-memory"], #"lived; AS="prlimit --as=4000000000" fails"#),
    Self(
      ["database-memory"],
      #"lived; nobody; chown -R $USER d; AS="prlimit --memlock=0 $AS" fails "#
        + "--experimental-memory-mlock",
      minors: 5...6,
      traits: [.needsRoot]
    ),
    Self(
      ["disk-full"],
      "mkdir d; mount -t tmpfs -o size=1m small d; fails",
      shows: "small +[12].0M",
      traits: [.needsRoot]
    ),
    Self(
      ["disk-full"],
      "lived; mv d e; mkdir d; mount -t tmpfs -o size=2m small d; cp -a --sparse=always "
        + "e/member d; rm -f d/member/wal/*.tmp; yes >d/filler; fails",
      shows: "small +[12].0M",
      traits: [.needsRoot]
    ),
    Self(
      ["disk-failing"],
      "lived; mount --bind -o ro d d; fails",
      shows: " ro,",
      traits: [.needsRoot]
    ),
    Self(
      ["database-locked"],
      "other --data-dir d; logs 'flocked|another etcd process'",
      shows: "etcd",
      traits: [.isSlow]
    ),
    Self(["snapshot-database-missing"], "lived --snapshot-count 2; rm d/member/snap/db; fails"),
    Self(
      ["database-invalid"],
      "lived; head -c 8192 /dev/zero | dd of=d/member/snap/db conv=notrunc; fails"
    ),
    Self(["database-past-end"], "lived; truncate -s 8192 d/member/snap/db; fails"),
    Self(["log-checksum"], "lived; LC_ALL=C sed -i s/key2/keyX/ d/member/wal/*.wal; fails"),
    Self(["no-voters"], "lived; : >$(ls d/member/wal/*.wal); fails", minors: 4...6),
    Self(["log-file-missing"], "lived; mv d/member/wal/*.wal d/member/wal/x.wal; fails"),
    Self(
      ["join-no-answer"],
      "PEER=$URL2; fails $BOTH --initial-cluster-state existing",
      shows: "Failed to connect",
      traits: [.hasServers]
    ),
    Self(
      ["join-members-differ"],
      "other; fails $BOTH --initial-cluster-state existing; ENDPOINT=$CLIENT2",
      shows: "started .* b ",
      traits: [.hasServers]
    ),
    Self(
      ["member-already-bootstrapped"],
      "trio; stop; rm -r d; fails $THREE; ENDPOINT=$CLIENT2; soon ctl put k x",
      shows: "started .* a ",
      traits: [.hasServers]
    ),
    Self(
      ["member-removed"],
      "pair; ID=$(ctl member list | grep ', a,' | cut -d, -f1); soon etcdctl "
        + "--endpoints $CLIENT2 member remove $ID; soon ended; fails $BOTH; " + "ENDPOINT=$CLIENT2",
      shows: "(?s)^(?!.* a ).* b ",
      traits: [.isSlow, .hasServers]
    ),
    Self(
      ["request-timeout"],
      "ENDPOINTS=$ENDPOINT,$CLIENT2; logs 'publish error|failed to publish' $BOTH",
      shows: "Failed to get the status",
      traits: [.isSlow, .hasServers]
    ),
    Self(
      ["cluster-id-mismatch"],
      "OTHER=b; b $BOTH --initial-cluster-token x; logs 'ID mismatch' $BOTH",
      shows: "N6",
      traits: [.hasServers]
    ),
    Self(
      ["server-too-old"],
      "PATH=$E35:$PATH lived --snapshot-count 2; RELEASE=3.4.23; fails",
      shows: "version is lower",
      minors: 4...4,
      traits: [.hasServers]
    ),
    Self(
      ["server-too-old"],
      #"lived; printf 'put cluster clusterVersion 3.9.0\nput meta storageVersion "#
        + #"3.9.0\ncommit\n' | assay bolt exec d/member/snap/db; RELEASE=3.6; fails"#,
      shows: "3.9",
      minors: 6...7,
      traits: [.hasServers]
    ),
    Self(
      ["v2-content"],
      "PATH=$E35:$PATH a --enable-v2 --snapshot-count 1; soon curl -sf "
        + "$ENDPOINT/v2/keys/k -XPUT -d value=x; ctl put a b; ctl put a b; stop; fails",
      shows: "v2",
      minors: 6...6
    ),
  ]
}
