"""Directories of several shapes at one and ten times their size, for Tools/bench growth."""

import base64
import glob
import http.client
import json
import os
import random
import shutil
import sys
from collections.abc import Callable
from typing import Any

from etcd_peer import Server, encoded

FACTOR = 10
# A sort adds a logarithm, and the larger input no longer fits into the processor's cache.
RATIO_MAX = 20

Measure = Callable[[list[str]], tuple[float, int, int, float]]


class Client:
    """One connection to the JSON gateway of a server."""

    def __init__(self, url: str) -> None:
        self.connection = http.client.HTTPConnection(url.removeprefix("http://"))

    def call(self, path: str, **body: object) -> Any:
        self.connection.request("POST", "/v3/" + path, json.dumps(body))
        response = self.connection.getresponse()
        answer = json.load(response)
        if response.status != 200:
            raise SystemExit(f"{path}: {answer}")
        return answer

    def put(self, keys: list[str], size: int = 0) -> int:
        """Puts keys in one transaction, and returns the revision."""
        value = encoded("v" * size)
        puts = [{"request_put": {"key": encoded(key), "value": value}} for key in keys]
        return int(self.call("kv/txn", success=puts)["header"]["revision"])


def tiny_keys(client: Client, scale: int) -> None:
    for batch in range(500 * scale):
        client.put([f"{batch}.{number}" for number in range(100)])


def versions(client: Client, scale: int) -> None:
    for _ in range(500 * scale):
        client.put([str(number) for number in range(100)])


def leases(client: Client, scale: int) -> None:
    for lease in range(1, 2_000 * scale):
        client.call("lease/grant", ID=lease, TTL=86_400)
        client.call("kv/put", key=encoded(str(lease)), lease=lease)


def compactions(client: Client, scale: int) -> None:
    for batch in range(50 * scale):
        client.put([f"{batch}.{number}" for number in range(100)])
    for _ in range(150 * scale):
        client.call("kv/compaction", revision=client.put(["c"]))


def permissions(client: Client, scale: int) -> None:
    client.call("auth/role/add", name="r")
    for number in range(500 * scale):
        client.call("auth/role/grant", name="r", perm={"key": encoded(str(number))})


def segments(client: Client, scale: int) -> None:
    for _ in range(100 * scale):
        client.call("kv/compaction", revision=client.put(["large"], 1_000_000))


def kubernetes(client: Client, scale: int) -> None:
    """Objects of 4 kB, nodes that renew their leases, and a compaction after each round."""
    before = 1
    for turn in range(20 * scale):
        for batch in range(10):
            client.put([f"/registry/pods/n{turn}/p{batch}-{n}" for n in range(50)], 4_000)
        for node in range(100):
            revision = client.put([f"/registry/leases/kube-node-lease/{node}"], 500)
        client.call("kv/compaction", revision=before)
        before = revision


def objects(client: Client, scale: int) -> None:
    """A million objects of 4 kB for each unit of the scale, compacted once near the end."""
    count = 20_000 * scale
    for batch in range(count):
        revision = client.put([f"/registry/pods/n{batch // 10}/p{batch}-{n}" for n in range(50)], 4_000)
        if batch == count * 9 // 10:
            client.call("kv/compaction", revision=revision, physical=True)


def field(number: int, content: bytes) -> bytes:
    """A field of protobuf with fewer than 16,384 bytes."""
    length = len(content)
    return bytes([number << 3 | 2] + ([length] if length < 128 else [length & 127 | 128, length >> 7])) + content


def config_map(namespace: str, name: str, text: str) -> str:
    """A ConfigMap as an API server stores it, in base64."""
    created = field(8, b"\x08\x80\xe2\xcf\xaa\x06")
    metadata = field(1, name.encode()) + field(3, namespace.encode()) + created
    raw = field(1, metadata) + field(2, field(1, b"text") + field(2, text.encode()))
    kind = field(1, b"v1") + field(2, b"ConfigMap")
    return base64.b64encode(b"k8s\0" + field(1, kind) + field(2, raw) + field(3, b"") + field(4, b"")).decode()


def config_maps(client: Client, scale: int) -> None:
    """12,000 objects of 0.5 to 6 kB for each unit, then one compare-and-put for each entry, and compactions."""
    chance = random.Random(1)
    places = {encoded(f"/registry/configmaps/n{n // 100}/c{n}"): (f"n{n // 100}", f"c{n}") for n in range(12_000 * scale)}
    keys = list(places)
    revisions: dict[str, int] = {}

    def write(names: list[str], compare: list[dict[str, object]]) -> int:
        values = [config_map(*places[key], chance.randbytes(chance.randrange(250, 3_000)).hex()) for key in names]
        puts = [{"request_put": {"key": key, "value": value}} for key, value in zip(names, values, strict=True)]
        revision = int(client.call("kv/txn", compare=compare, success=puts)["header"]["revision"])
        revisions.update(dict.fromkeys(names, revision))
        return revision

    for start in range(0, len(keys), 100):
        before = write(keys[start : start + 100], [])
    for turn in range(1, 9_000 * scale):
        key = chance.choice(keys)
        revision = write([key], [{"key": key, "target": "MOD", "mod_revision": revisions[key]}])
        if turn % (2_000 * scale) == 0:
            client.call("kv/compaction", revision=before, physical=True)
            before = revision


SHAPES = [tiny_keys, versions, leases, compactions, permissions, segments, kubernetes]


def directory(shape: Callable[[Client, int], None], scale: int) -> str:
    """Returns a directory that a real server has written; it is made once."""
    base = os.environ.get("ASSAY_BENCH_DIR", os.path.expanduser("~/.cache/assay/bench"))
    data = os.path.join(base, f"{shape.__name__}-{scale}")
    if not os.path.exists(data):
        print(f"making {data}", file=sys.stderr)
        os.makedirs(base, exist_ok=True)
        shutil.rmtree(data + ".new", ignore_errors=True)
        flags = ["--unsafe-no-fsync", "--max-wals=0", f"--quota-backend-bytes={16 << 30}"]
        # A log may be purged only up to a snapshot.
        flags += ["--snapshot-count=5000"] if shape in (objects, config_maps) else []
        server = Server("3.5.1", data + ".new", 24600, options=flags)
        server.start()
        shape(Client(server.client), scale)
        assert server.process is not None
        server.process.terminate()
        server.process.wait()
        # etcd keeps five segments, but purges only every 30 seconds.
        for segment in sorted(glob.glob(data + ".new/member/wal/*.wal"))[:-5] if shape is config_maps else []:
            os.remove(segment)
        os.rename(data + ".new", data)
    return data


def bench_growth(assay: str, measure: Measure, rounds: int, scale: int) -> list[str]:
    """Prints the table, and returns the limits that were missed."""
    missed = []
    print(f"{'SHAPE':<14}{'PROCESSOR':>10}{f'× {FACTOR}':>9}{'RATIO':>8}{'PEAK MB':>9}")
    for shape in SHAPES:
        name, seconds = shape.__name__.replace("_", " "), []
        for size in (scale, FACTOR * scale):
            command = [assay, "verify", directory(shape, size)]
            runs = [measure(command) for _ in range(rounds)]
            seconds.append(min(run[3] for run in runs))
            missed += [f"verify of {name} ended with {run[2]}" for run in runs[:1] if run[2]]
        ratio, peak = seconds[1] / seconds[0], max(run[1] for run in runs) >> 20
        print(f"{name:<14}{seconds[0]:>10.2f}{seconds[1]:>9.2f}{ratio:>8.1f}{peak:>9}")
        if ratio > RATIO_MAX:
            missed.append(f"{FACTOR} times the {name} took {ratio:.0f} times as long")
    return missed
