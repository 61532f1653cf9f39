"""A lone member of real etcd on 127.0.0.1, with elections of a few milliseconds."""
import base64
import http.client
import json
import random
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from etcd_peer import binary, encoded

from .ledger import Row, State, digest

# The same in every run, since the ids derive from it. A lone member never calls it.
PEER_URL = "http://127.0.0.1:2380"
MEMBER = ["--name", "m", "--initial-advertise-peer-urls", PEER_URL, "--initial-cluster", f"m={PEER_URL}"]


class Dead(Exception):
    """The server does not start, or does not answer."""


def free_port() -> int:
    """Returns a port below those that the kernel hands out."""
    while True:
        port = random.randrange(10_000, 30_000)
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        return port


class Etcd:
    """A server that runs."""

    def __init__(self, process: "subprocess.Popen[bytes]", port: int) -> None:
        self.process = process
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)

    def call(self, path: str, **body: Any) -> Any:
        try:
            self.connection.request("POST", "/v3/" + path, json.dumps(body).encode())
            response = self.connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            self.connection.close()
            raise Dead(f"{path}: {error}") from error
        if response.status != 200:
            raise Dead(f"{path}: {text[:200]!r}")
        return json.loads(text)

    def wait(self) -> None:
        """Waits until the server has applied its log, and answers a linearizable read."""
        end = time.monotonic() + 30
        while True:
            try:
                self.call("kv/range", key=encoded("/"))
                return
            except Dead:
                if self.process.poll() is not None or time.monotonic() > end:
                    raise
                time.sleep(0.03)

    def state(self) -> State:
        rows = self.call("kv/range", key=encoded("\0"), range_end=encoded("\0")).get("kvs", [])
        keys = {
            base64.b64decode(row.get("key", "")).decode("latin-1"): Row(
                digest(base64.b64decode(row.get("value", ""))), *(int(row.get(name, 0)) for name in Row._fields[1:]))
            for row in rows}
        return State(keys, {lease.get("ID", "0") for lease in self.call("lease/leases").get("leases", [])})

    @contextmanager
    def paused(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        # A thread that is syncing stops only when the sync is done.
        threads = Path(f"/proc/{self.process.pid}/task")
        while any(stat.read_text().rpartition(") ")[2][0] not in "TZ" for stat in threads.glob("*/stat")):
            time.sleep(0.001)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def stop(self) -> None:
        self.connection.close()
        self.process.terminate()
        self.process.wait()


@contextmanager
def running(release: str, data: Path, options: Sequence[str] = ()) -> Iterator[Etcd]:
    """Starts etcd, and kills it in the end. If it dies, the error quotes its last words."""
    port = free_port()
    client = f"http://127.0.0.1:{port}"
    command = [
        binary(release, "etcd"), *MEMBER, "--data-dir", str(data), "--logger", "zap", "--log-level", "error",
        "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", "http://127.0.0.1:0",
        "--heartbeat-interval", "10", "--election-timeout", "50", *options]
    with tempfile.TemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        etcd = Etcd(process, port)
        try:
            etcd.wait()
            yield etcd
        except Dead as error:
            log.seek(0)
            lines = log.read().decode(errors="replace").splitlines()
            last = [line for line in lines if "panic" in line or "fatal" in line]
            raise Dead(last[0][:400] if last else str(error)) from error
        finally:
            etcd.connection.close()
            process.kill()


def served_by(release: str, data: Path) -> State:
    """Returns what etcd serves from a directory, which it changes. It must take a write, too."""
    with running(release, data) as etcd:
        state = etcd.state()
        etcd.call("kv/put", key=encoded("/probe"), value=encoded("1"))
        return state


def start_and_kill(release: str, data: Path) -> None:
    """Lets etcd do to a directory what it does at a start, also if it dies of it."""
    with suppress(Dead), running(release, data):
        # The database is committed every 100 ms.
        time.sleep(0.15)
