import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

private let three = "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? ."
private let cutLog = "\(three) && truncate -s 30000 m2/member/wal/*.wal"

/// Returns a line that writes the unit `store`, which reads `env`.
private func unit(for directory: String) -> String {
  "mkdir units && echo ETCD_DATA_DIR=$PWD/\(directory) > env && printf '%s\\n' [Service] "
    + "EnvironmentFile=$PWD/env ExecStart=/usr/bin/etcd > units/store.service"
}

/// The printed steps, as a shell gets them, and how they fit a deployment.
@Suite(.deadline)
struct StepsTests {
  @Test(arguments: ["sh", "bash"], ["stop", "none"])
  func `a pasted block stops at its first failure, and its shell stays open`(
    shell: String,
    failing: String
  ) throws {
    let desk = try Desk("\(zeroMetaPages) && \(unit(for: "d"))")
    let pasted = try desk.run(
      "{ echo 'systemctl() { echo \"systemctl $*\"; test $1 != \(failing); }'; "
        + "assay verify -v --deployment env | grep '^  [a-z#()]' | grep -v 'wait --endpoints'; echo 'echo status $?'; } > pasted; "
        + "PATH=${ASSAY%/*}:$PATH \(shell) < pasted | grep -e ^systemctl -e ^status; ls d"
    )
    let whole = "systemctl start store --no-block\nstatus 0\nmember\nmember.before-repair\n"
    let rest = failing == "stop" ? "status 1\nmember\n" : whole
    #expect(pasted.output == "systemctl stop store\n" + rest, "\(pasted.errors)")
  }

  @Test func `with a unit, one command replaces a member`() throws {
    let steps = try Desk("\(cutLog) && \(unit(for: "m2"))").steps("--unit store")
    #expect(steps.count == 1 && steps[0].hasSuffix("--unit store --yes"), "\(steps)")
    #expect(steps[0].hasPrefix("assay member replace ") && !steps[0].contains("--no-start"))
  }

  @Test func `the name of a unit is not guessed`() throws {
    let desk = try Desk("\(cutLog) && echo ETCD_DATA_DIR=$PWD/m2 > env")
    let steps = try desk.steps("--deployment env").map { $0.split(separator: " ").prefix(3) }
    #expect(steps.map(\.first) == ["assay", "assay", "rmdir", "assay"])
    #expect(try desk.run("assay verify -v --deployment env").output.contains("--unit"))
    #expect(try desk.run("assay member replace --deployment env --yes").status == 16)
  }

  @Test(arguments: ["k3s", "rke2"])
  func `a server of Rancher is stopped and started by its operator`(product: String) throws {
    try requireYAML()
    let directory = "\(product)/server/db/etcd"
    let desk = try Desk(
      "\(cutLog) && mkdir -p units \(product)/server/db && mv m2 \(directory) && "
        + "echo \"data-dir: $PWD/\(directory)\" > \(directory)/config && "
        + "printf '%s\\n' [Service] 'ExecStart=/bin/\(product) server' > units/own.service"
    )
    let steps = try desk.steps("--deployment \(directory)/config")
    #expect(!steps.contains { $0.contains(/systemctl|killall/) }, "\(steps)")
    for steps in [steps, try desk.steps(directory)] {
      #expect(steps.contains { $0.hasPrefix("assay member replace") })
      #expect(!steps.contains { $0.hasPrefix("etcd") || $0.hasPrefix("rmdir") })
    }
  }

  @Test func `the member of a deployment is verified beside any other directory`() throws {
    let desk = try Desk("\(cutLog) && printf '%s\\n' ETCD_NAME=m2 ETCD_DATA_DIR=$PWD/m2 > env")
    #expect(try desk.run("assay verify -v m1").status == 0)
    #expect(try desk.run("assay verify -v --deployment env m1").status == 4)
    #expect(try desk.run("assay repair --deployment env m1").status == 4)
    // A copy of the member stands for it, but the directory of another member does not.
    #expect(try desk.run("mv m2 copy; assay verify -v --deployment env copy").status == 4)
    #expect(try desk.run("assay verify -v --deployment env m1").status == 8)
  }

  @Test
  func `a deployment that is not understood asks for the directory, and takes no other member`()
    throws
  {
    let desk = try Desk(
      "\(three) && \(unit(for: "m2")) && echo ETCD_NAME=m2 >> env && mkdir units/store.service.d"
        + " && printf 'A=\\351\\n' > units/store.service.d/a.conf"
    )
    for paths in ["", "m1"] {
      let run = try desk.run("assay verify -v --unit store \(paths)")
      #expect(run.status == 8 && run.errors.contains("name PATH"), "\(run)")
    }
    #expect(try desk.run("assay verify -v --unit store m2").status == 0)
  }

  @Test(arguments: [("3.4.23-0", 4), ("3.5.16-0", 0), ("latest", 0)])
  func `an image that refuses the files is an error, for which no repair is printed`(
    tag: String,
    status: Int32
  ) throws {
    try requireYAML()
    let pod =
      "{kind: Pod, spec: {containers: [{name: etcd, image: 'etcd:\(tag)', args: [--data-dir=/in],"
      + " volumeMounts: [{name: v, mountPath: /in}]}], volumes: [{name: v, hostPath: {path: $PWD/d}}]}}"
    let run = try Desk("echo \"\(pod)\" > pod.yaml").run("assay verify -v --deployment pod.yaml")
    #expect(run.status == status && !run.output.contains("assay repair"), "\(run)")
    #expect(run.output.contains("etcd 3.4: refuses to start") == (status == 4), "\(run)")
  }

  @Test func `a log is not called lost while a flag that was not seen may name it`() throws {
    let desk = try Desk(
      "mv d/member/wal w && printf '%s\\n' ETCD_DATA_DIR=$PWD/d 'ETCD_WAL_DIR=$FAST/w' > env"
    )
    let run = try desk.run("assay verify -v --deployment env")
    #expect(run.status == 8 && run.errors.contains("give --wal-dir"), "\(run)")
    #expect(try desk.run("assay verify -v --deployment env --wal-dir w").status == 0)
  }

  @Test(arguments: [
    "mkdir b && cp backup.db b/1.db && cp backup.db b/2.db && tar czf a.tgz b",
    "mkdir b && gzip < backup.db > b/1.db.gz && cp b/1.db.gz b/2.db.gz && tar cf a.tgz b",
    "mkdir b && cp -R d b/1 && mv d b/2 && tar cf a.tgz b",
  ])
  func `a printed path in an archive can be verified`(packing: String) throws {
    let desk = try Desk(large: "\(packing) && rm -r b")
    let asked = try desk.run("assay verify -v a.tgz")
    let command = try #require(asked.errors.firstMatch(of: /assay verify a\.tgz\/.*/)).output
    #expect(try desk.run(String(command)).status == 0)
  }

  @Test func `the printed command unpacks an archive with a colon in its name`() throws {
    let desk = try Desk("tar cf ./12:30.tar d && rm -r d")
    let remark = try desk.run("assay verify -v 12:30.tar").errors
    let command = try #require(remark.firstMatch(of: /mkdir .*/)).output
    #expect(try desk.run("\(command) && test -f 12:30/d/member/snap/db").status == 0)
  }

  @Test func `steps after an interruption start the API server that the first ones stopped`()
    throws
  {
    try requireYAML()
    let pod =
      "{kind: Pod, spec: {containers: [{name: etcd, command: [etcd, --data-dir=/in],"
      + " volumeMounts: [{name: v, mountPath: /in}]}], volumes: [{name: v, hostPath: {path: $PWD/d}}]}}"
    let desk = try Desk(
      "\(zeroMetaPages) && mkdir -p k/manifests && echo \"\(pod)\" > k/etcd.yaml.stopped"
        + " && touch k/kube-apiserver.yaml.stopped k/manifests/other.yaml"
    )
    let run = try desk.run(
      "assay verify -v --deployment $PWD/k/manifests/etcd.yaml | grep '^  [a-z#()]' > pasted; "
        + "PATH=${ASSAY%/*}:$PATH sh < pasted > out; ls k/manifests"
    )
    #expect(run.output == "etcd.yaml\nkube-apiserver.yaml\nother.yaml\n", "\(run)")
  }

  @Test func `the saved copy of a truncated segment has the permissions of that segment`() throws {
    let desk = try Desk(
      "set -- d/member/wal/*.wal && chmod 640 $1"
        + " && end=$(assay wal dump d | awk '$4 == \"state\" { last = $2 } END { print last }')"
        + " && truncate -s $((end + 12)) $1"
    )
    let run = try desk.run(
      "assay wal repair d --in-place --accept-loss > out; stat -c %a d/member.*/wal/*.wal"
    )
    #expect(run.output == "640\n", "\(run)")
  }

  @Test(arguments: ["d", "d/member"])
  func `files with another last entry are not set aside`(path: String) throws {
    let desk = try Desk(large: "true")
    let run = try desk.run("assay member set-aside \(path) --last-entry 5")
    #expect(run.status == 4 && run.output.contains("ends with entry 7064, not 5"), "\(run)")
    #expect(try desk.run("ls d").output == "member\n")
    let right = try desk.run("assay member set-aside \(path) --last-entry 7064 > out; ls d")
    #expect(right.output == "member\nmember.old\n", "\(right)")
  }

  @Test func `the old manifest of a running pod is kept outside the folder of the kubelet`() throws
  {
    try requireYAML()
    let desk = try Desk(
      "mkdir -p k/manifests && cp '\(Repository.path("Fixtures/kubernetes/etcd.yaml"))' k/manifests"
    )
    let run = try desk.run(
      "assay member flags k/manifests/etcd.yaml initial-cluster-state=existing --in-place > out; "
        + "ls k/manifests; diff k/etcd.yaml.old k/manifests/etcd.yaml | grep '^[<>]'"
    )
    #expect(run.output == "etcd.yaml\n>     - --initial-cluster-state=existing\n")
  }

  @Test(arguments: ["A=$A$A", "A+=$A"])
  func `a variable that doubles on each line becomes unknown`(line: String) throws {
    let desk = try Desk(
      "mkdir units && { printf '%s\\n' '#!/bin/bash' A=x; yes '\(line)' | head -n 64;"
        + " echo 'exec etcd --data-dir /d --name \"$A\"'; } > start"
        + " && printf '%s\\n' [Service] ExecStart=$PWD/start > units/e.service"
    )
    let run = try desk.run("assay member flags units/e.service")
    #expect(run.status == 4 && run.output.contains("--data-dir=/d\n"), "\(run)")
    #expect(run.output.count < 1_000)
  }

  /// The oracle is a real shell, with a program in the place of etcd that prints what it gets.
  @Test(arguments: [
    "exec etcd --name a --initial-cluster 'a=http://a:1' \\\n  --data-dir=/d",
    "N=a; export ETCD_DATA_DIR=/d/$N # where\nset -eu; nice -n 1 etcd --name=\"${N}\" --x ${Y:-z}",
    "A='--name a --data-dir /d'\nif true; then :; fi\nETCD_X=1 exec env ETCD_Y=2 etcd $A 2>&1",
    "ETCD_LOCAL=1\nset -a\n. $HERE/vars\nset +a\nunset ETCD_GONE && exec etcd",
    "A='--name a --initial-cluster-state new'\nA+=' --data-dir /d'\nreadonly B=--x=1\n"
      + "declare -x ETCD_Y=2\ndeclare -i n=1+1\nA+=\" --initial-cluster a=http://b:1\"; exec etcd $A $B",
    "ETCD_P=1 ETCD_F=1 ETCD_R=1; declare -px ETCD_P >/dev/null; declare -fx ETCD_F\n"
      + "export ETCD_U=1; unset -f ETCD_U; set -a; readonly ETCD_R; exec etcd --name a --data-dir /d",
  ])
  func `the flags of a script are those that a shell gives, also after a change`(script: String)
    throws
  {
    let desk = try Desk(
      "mkdir units bin && printf '%s\\n' ETCD_NAME=a ETCD_DATA_DIR=/d ETCD_GONE=1 > vars"
    )
    let server = """
      #!/bin/sh
      env | sed -n 's/^ETCD_//p' | awk -F= '{ n = tolower($1); gsub("_", "-", n); sub("[^=]*", ""); print "--" n $0 }'
      while [ $# -gt 0 ]; do case $1 in *=*) echo "$1" ;; *) echo "$1=$2"; shift ;; esac; shift; done

      """
    try desk.scratch.write(Array(server.utf8), to: "bin/etcd")
    let shell = script.contains("declare") ? "bash" : "sh"
    try desk.scratch.write(Array("#!/bin/\(shell)\n\(script)\n".utf8), to: "start")
    _ = try desk.run(
      "chmod +x bin/etcd; printf '%s\\n' [Service] Environment=HERE=$PWD ExecStart=$PWD/start > units/e.service"
    )
    for change in [
      ":", "assay member flags units/e.service name=b initial-cluster-state=existing --in-place",
    ] {
      #expect(try desk.run(change).status == 0)
      let real = try desk.run("HERE=$PWD PATH=$PWD/bin:$PATH \(shell) start | LC_ALL=C sort").output
      #expect(try desk.run("assay member flags units/e.service | LC_ALL=C sort").output == real)
      #expect(real.contains(change == ":" ? "--name=a\n" : "--initial-cluster-state=existing\n"))
    }
  }
}
