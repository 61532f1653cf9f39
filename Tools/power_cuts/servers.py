"""Real etcd on 127.0.0.1: a lone member, or three."""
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
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from etcd_peer import binary, encoded

from .ledger import Row, State, digest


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
    """A client of one member."""

    def __init__(self, port: int) -> None:
        self.port = port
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

    def is_leader(self) -> bool:
        status = self.call("maintenance/status")
        return bool(status.get("leader") == status["header"]["member_id"])

    def state(self) -> State:
        rows = self.call("kv/range", key=encoded("\0"), range_end=encoded("\0")).get("kvs", [])
        keys = {
            base64.b64decode(row.get("key", "")).decode("latin-1"): Row(
                digest(base64.b64decode(row.get("value", ""))), *(int(row.get(name, 0)) for name in Row._fields[1:]))
            for row in rows}
        return State(keys, {lease.get("ID", "0") for lease in self.call("lease/leases").get("leases", [])})


class Server(Etcd):
    """A member that we have started."""

    def __init__(self, process: "subprocess.Popen[bytes]", port: int) -> None:
        super().__init__(port)
        self.process = process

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


@dataclass
class Cluster:
    """Members with their peer ports, which are the same in every run, since the ids derive from them."""

    peer_ports: dict[str, int]

    def identity(self, name: str) -> list[str]:
        """Returns the flags that a start and a restore share."""
        urls = {member: url(port) for member, port in self.peer_ports.items()}
        return ["--name", name, "--initial-advertise-peer-urls", urls[name],
                "--initial-cluster", ",".join(f"{member}={peer}" for member, peer in urls.items())]

    @contextmanager
    def running(self, release: str, folders: Sequence[Path], options: Sequence[str] = ()) -> Iterator[list[Server]]:
        """Starts a member on each folder, and kills them in the end. If one dies, the error quotes its last words."""
        is_lone = len(self.peer_ports) == 1
        # A lone member elects itself at once. Three must keep their leader on a busy machine.
        timing = ["--heartbeat-interval", "10" if is_lone else "100", "--election-timeout", "50" if is_lone else "2000"]
        with tempfile.TemporaryFile() as log, ExitStack() as stack:
            servers = []
            for (name, peer_port), data in zip(self.peer_ports.items(), folders, strict=True):
                # Nobody calls a lone member, so it takes any ports, and many run at once.
                port, peer_port = (free_port(), 0) if is_lone else (peer_port - 1, peer_port)
                process = stack.enter_context(subprocess.Popen([
                    binary(release, "etcd"), *self.identity(name), "--data-dir", data, "--logger", "zap",
                    "--log-level", "error", "--listen-client-urls", url(port), "--advertise-client-urls", url(port),
                    "--listen-peer-urls", url(peer_port), *timing, *options], stdout=log, stderr=log))
                stack.callback(process.kill)
                servers.append(Server(process, port))
                stack.callback(servers[-1].connection.close)
            try:
                for server in servers:
                    server.wait()
                yield servers
            except Dead as error:
                log.seek(0)
                raise Dead(last_words(log.read().decode(errors="replace")) or str(error)) from error


LONE = Cluster({"m": 2380})
# These listen on their ports, so they run in a network namespace of their own.
THREE = Cluster({"a": 12380, "b": 22380, "c": 32380})


def url(port: int) -> str:
    return f"http://127.0.0.1:{port}"


def last_words(log: str) -> str:
    """Returns the line with which a server has died, or nothing."""
    return next((line[:400] for line in log.splitlines() if "panic" in line or "fatal" in line), "")


def leader_of(servers: Sequence[Server]) -> Server:
    for _ in range(300):
        for server in servers:
            if server.is_leader():
                return server
        time.sleep(0.1)
    raise Dead("no member leads")


def served_by(release: str, data: Path) -> State:
    """Returns what etcd serves from a directory, which it changes. It must take a write, too."""
    with LONE.running(release, [data]) as (etcd,):
        state = etcd.state()
        etcd.call("kv/put", key=encoded("/probe"), value=encoded("1"))
        return state


def start_and_kill(release: str, data: Path) -> None:
    """Lets etcd do to a directory what it does at a start, also if it dies of it."""
    with suppress(Dead), LONE.running(release, [data]):
        # The database is committed every 100 ms.
        time.sleep(0.15)
