"""The part of Tools/bench that sets members behind a real sshd beside the same members on disk."""

import contextlib
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from etcd_peer import Server, load_bulk

NAMES = ["m1", "m2", "m3"]
SSH_PORT = 24640
TIME_RATIO_MAX = 1.5
MOVED_PERCENT_MAX = {"compare": 1.0, "mend a page": 2.0}


def make_cluster(rounds: int) -> str:
    """Loads three real members, which purge their logs as usual; made once."""
    cache = os.environ.get("ASSAY_BENCH_DIR", os.path.expanduser("~/.cache/assay/bench"))
    base = os.path.join(cache, "three")
    if os.path.exists(os.path.join(base, "complete")):
        return base
    shutil.rmtree(base, ignore_errors=True)
    os.makedirs(base)
    print(f"making {base}; this takes some minutes", file=sys.stderr)
    ports = {name: 24610 + 2 * place for place, name in enumerate(NAMES)}
    cluster = ",".join(f"{name}=http://127.0.0.1:{port + 1}" for name, port in ports.items())
    options = ["--quota-backend-bytes", "8589934592", "--snapshot-count", "5000", "--election-timeout", "10000"]
    servers = [Server("3.5.1", f"{base}/{name}", port, name, cluster, options) for name, port in ports.items()]
    for server in servers:
        server.start(wait=False)
    for server in servers:
        server.wait()
    load_bulk(servers[0], rounds, seed=1)
    time.sleep(5)
    for server in servers:
        server.kill()
    open(os.path.join(base, "complete"), "w").close()
    return base


@contextlib.contextmanager
def ssh_server(folder: str) -> Iterator[str]:
    """Runs an sshd on loopback that admits one new key; gives the ssh for which every host is that one."""
    for name in ["host", "user"]:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{folder}/{name}"], check=True)
    if os.getuid() == 0:
        os.makedirs("/run/sshd", exist_ok=True)
    own = [f"ListenAddress=127.0.0.1:{SSH_PORT}", f"HostKey={folder}/host", f"AuthorizedKeysFile={folder}/user.pub"]
    own += ["PidFile=none", "StrictModes=no", "PasswordAuthentication=no", "KbdInteractiveAuthentication=no"]
    theirs = ["HostName=127.0.0.1", f"Port={SSH_PORT}", f"IdentityFile={folder}/user", "BatchMode=yes"]
    theirs += [f"UserKnownHostsFile={folder}/known", "StrictHostKeyChecking=accept-new", "LogLevel=ERROR"]
    server = subprocess.Popen(["/usr/sbin/sshd", "-D", "-f", "/dev/null", *(f"-o{word}" for word in own)])
    try:
        time.sleep(1)
        yield shlex.join(["ssh", "-F", "/dev/null", *(f"-o{word}" for word in theirs)])
    finally:
        server.kill()
        server.wait()


def loopback_bytes() -> int:
    """All bytes that have passed loopback, in both directions and with their headers."""
    with open("/proc/net/dev") as table:
        return next(int(line.split(":")[1].split()[0]) for line in table if line.strip().startswith("lo:"))


def size(folder: str) -> int:
    return sum(os.path.getsize(os.path.join(at, name)) for at, _, names in os.walk(folder) for name in names)


def bench_hosts(assay: str, base: str, damage: Callable[[str, str], str], rounds: int) -> list[str]:
    """Prints a table, and returns the aims that are missed; damage makes a damaged copy in a folder."""
    members, missed = [os.path.join(base, name) for name in NAMES], []
    print(f"three members of {size(members[0]):,} bytes, best of {rounds} rounds, {os.cpu_count()} cores")
    print(f"{'JOB':<14}{'LOCAL':>8}{'BY SSH':>8}{'RATIO':>7}{'MOVED MB':>10}{'PERCENT':>9}  STATUS")
    with tempfile.TemporaryDirectory(dir=base) as folder, ssh_server(folder) as ssh:
        new = os.path.join(folder, "new")
        jobs = {
            "compare": (["verify"], members, 0),
            "mend a page": (["repair", damage(members[0], folder), "--output", new], members[1:2], 1),
        }
        for job, (words, paths, wanted) in jobs.items():
            far = [f"ssh://{os.path.basename(path)}{path}" for path in paths]
            seconds, statuses, moved = [float("inf")] * 2, set(), 0
            for _ in range(rounds):
                for place, named in enumerate([paths, [*far, "--rsh", ssh, "--remote-assay", shlex.quote(assay)]]):
                    os.sync()
                    start, before = time.monotonic(), loopback_bytes()
                    statuses.add(subprocess.call([assay, *words, *named], stdout=subprocess.DEVNULL))
                    seconds[place], moved = min(seconds[place], time.monotonic() - start), loopback_bytes() - before
                    shutil.rmtree(new, ignore_errors=True)
            ratio, percent = seconds[1] / seconds[0], 100 * moved / sum(map(size, paths))
            print(
                f"{job:<14}{seconds[0]:>8.1f}{seconds[1]:>8.1f}{ratio:>7.2f}{moved / 2**20:>10.1f}{percent:>9.2f}",
                "",
                *statuses,
            )
            if ratio > TIME_RATIO_MAX:
                missed.append(f"{job}: {ratio:.1f} times the local run, limit {TIME_RATIO_MAX}")
            if percent > MOVED_PERCENT_MAX[job]:
                missed.append(f"{job} moved {percent:.1f} % of the bytes, limit {MOVED_PERCENT_MAX[job]}")
            if statuses != {wanted}:
                missed.append(f"{job} ended with {statuses}")
    return missed
