"""Lives of real etcd, and the cuts that are taken from them.

    FOLDER/LIFE/ledger.json       the acknowledged writes
    FOLDER/LIFE/wal               the log as it was written
    FOLDER/LIFE/CUT/data          the data directory after the cut
    FOLDER/LIFE/CUT/cut.json      how many writes were acknowledged, and what etcd serves from `data`

A seed fixes the requests and the choices, but not when etcd and the kernel write.
"""
import json
import os
import random
import shutil
import subprocess
import tempfile
import time
import zlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from etcd_peer import binary, encoded

from . import disks
from .ledger import Life, Row, State, Write, digest
from .servers import LONE, Cluster, Dead, Etcd, Server, leader_of, served_by
from .traces import indexes_in

RELEASES = ["3.4.23", "3.5.1", "debian/trixie", "debian/sid"]
AGES = ["young", "purged", "restored"]
# Parts of the differing blocks that are lost. With 0, the disk keeps what it has acknowledged.
SHARES = [0, 0.03, 0.1, 0.1, 0.25, 0.25, 0.5, 0.5, 0.75]


class Client:
    """Makes random requests, and notes in the ledger what each must do."""

    def __init__(self, life: Life, dice: random.Random, repeats_values: bool) -> None:
        self.writes, self.dice, self.state = life.writes, dice, State()
        self.revision, self.compacted = 1, 0
        self.repeats_values = repeats_values
        self.key_count = dice.choice([15, 60, 200] if repeats_values else [60, 300, 600])

    def write(self, etcd: Etcd, count: int) -> None:
        for _ in range(count):
            write = Write(0, self.revision)
            answer = self.request(etcd, write)
            self.revision = write.revision = self.revision + bool(write.keys)
            if int(answer["header"]["revision"]) != self.revision:
                raise SystemExit(f"the ledger has revision {self.revision}, and etcd answers {answer}")
            write.index = int(etcd.call("maintenance/status")["raftIndex"])
            self.writes.append(write)
            self.state.apply(write)

    def request(self, etcd: Etcd, write: Write) -> Any:
        number, roll = self.dice.randrange(self.key_count), self.dice.random()
        folder = f"/registry/{['pods', 'configmaps', 'events'][number % 3]}/ns{number % 19}/"
        key, leases = f"{folder}object-{number}", sorted(self.state.leases)
        if roll < 0.25:
            return etcd.call("kv/put", **self.put(key, write))
        if roll < 0.33 and leases:
            return etcd.call("kv/put", **self.put(key, write, int(self.dice.choice(leases))))
        if roll < 0.80:
            return self.guarded(etcd, key, write, deletes=roll > 0.73)
        if roll < 0.86:
            other = f"{folder}twin-{number}"
            return etcd.call("kv/txn", success=[{"requestPut": self.put(name, write)} for name in (key, other)])
        if roll < 0.94:
            write.keys = dict.fromkeys(self.state.keys.keys() & {key})
            return etcd.call("kv/deleterange", key=encoded(key))
        if roll < 0.95:
            write.keys = {name: None for name in self.state.keys if name.startswith(folder)}
            return etcd.call("kv/deleterange", key=encoded(folder), range_end=encoded(folder[:-1] + "0"))
        if roll < 0.96 and leases:
            lease = self.dice.choice(leases)
            write.leases[lease] = False
            write.keys = {name: None for name, row in self.state.keys.items() if row.lease == int(lease)}
            return etcd.call("lease/revoke", ID=lease)
        target = self.revision - self.dice.randint(0, 100)
        if roll < 0.97 and target > self.compacted:
            self.compacted = target
            return etcd.call("kv/compaction", revision=target)
        lease = str(self.dice.getrandbits(62) + 1)
        write.leases[lease] = True
        return etcd.call("lease/grant", ID=lease, TTL=1_000_000)

    def put(self, key: str, write: Write, lease: int = 0) -> dict[str, Any]:
        byte_count = self.dice.randint(1, self.dice.choice([40, 400, 400, 800, 3000]))
        value = f"{len(self.writes)}:{self.dice.randbytes(byte_count).hex()}".encode()
        if self.repeats_values and zlib.crc32(key.encode()) % 3:
            # Two keys in three only ever have one of two values.
            fixed = random.Random(f"{key}{self.dice.random() < 0.2}")
            value = fixed.randbytes(fixed.randint(1, 500)).hex().encode()
        old, revision = self.state.keys.get(key), self.revision + 1
        write.keys[key] = Row(
            digest(value), lease, old.create_revision if old else revision, revision, old.version + 1 if old else 1)
        return {"key": encoded(key), "value": encoded(value), "lease": str(lease)}

    def guarded(self, etcd: Etcd, key: str, write: Write, deletes: bool) -> Any:
        """Writes as Kubernetes does; one in ten has an outdated revision."""
        old, is_outdated = self.state.keys.get(key), self.dice.random() < 0.1
        if deletes and old:
            write.keys[key] = None
        change = {"requestDeleteRange": {"key": encoded(key)}} if deletes else {"requestPut": self.put(key, write)}
        if is_outdated:
            write.keys.clear()
        known = (old.mod_revision if old else 0) + is_outdated
        return etcd.call("kv/txn", compare=[{"key": encoded(key), "target": "MOD", "mod_revision": known}],
                         success=[change], failure=[{"requestRange": {"key": encoded(key)}}])


def stop_all(servers: list[Server], leader: Server) -> None:
    """Stops the leader last, so that it does not look for a successor."""
    for server in sorted(servers, key=lambda server: server is leader):
        server.stop()


def grow_old(life: Life, client: Client, work: Path, cluster: Cluster) -> list[Path]:
    """Returns directories whose logs lack the first writes: they are purged, or began with a restore."""
    folders = [work / f"earlier-{name}" for name in cluster.peer_ports]
    options = ["--snapshot-count", "10", "--max-wals", "1"]

    def segment_counts() -> list[int]:
        return [len(list(data.glob("member/wal/*.wal"))) for data in folders]

    with cluster.running(life.release, folders, options) as servers:
        etcd = leader_of(servers)
        client.write(etcd, client.dice.randint(200, 500))
        if life.age == "purged":
            # Transactions that fail fill the segment, and leave the database alone.
            never = {"key": encoded("/filler"), "target": "VERSION", "version": 1}
            filler = {"requestPut": {"key": encoded("/filler"), "value": encoded(bytes(1 << 20))}}
            while max(segment_counts()) < 2:
                etcd.call("kv/txn", compare=[never], success=[filler])
            while min(segment_counts()) < 2:
                client.write(etcd, 1)
            client.write(etcd, 40)
        for server in servers:
            server.wait()
        stop_all(servers, etcd)
    if life.age == "purged":
        with cluster.running(life.release, folders, options) as servers:
            etcd = leader_of(servers)
            while max(segment_counts()) > 1:
                client.write(etcd, 1)
                time.sleep(0.1)
            stop_all(servers, etcd)
        return folders
    database = folders[0] / "member/snap/db"
    tool = binary(life.release, "etcdctl" if life.release.startswith("3.4") else "etcdutl")
    for name in cluster.peer_ports:
        subprocess.run([tool, "snapshot", "restore", database, "--skip-hash-check", "--data-dir", work / name,
                        *cluster.identity(name)], check=True, capture_output=True)
    life.stale_indexes = sorted(indexes_in(database.read_bytes()))
    for write in life.writes:
        write.index = 0
    return [work / name for name in cluster.peer_ports]


@contextmanager
def living(life: Life, client: Client, cluster: Cluster, images: list[Path], logs: list[Path]) -> Iterator[list[Server]]:
    """Runs each member on an image of its own. In the end it checks the ledger, and copies the WALs to `logs`."""
    options = ["--snapshot-count", str(client.dice.choice([100, 300, 100_000])),
               "--backend-batch-limit", str(client.dice.choice([10, 40, 10_000]))]
    with ExitStack() as stack:
        for image in images:
            disks.create(image, life.file_system)
        folders = [stack.enter_context(disks.mounted(image, life.file_system)) / "data" for image in images]
        if life.age != "young":
            for old, data in zip(grow_old(life, client, images[0].parent, cluster), folders, strict=True):
                disks.copy_files(old, data)
                subprocess.run(["sync", "--file-system", data], check=True)
        with cluster.running(life.release, folders, options) as servers:
            yield servers
            if any(server.state() != client.state for server in servers):
                raise SystemExit(f"seed {life.seed}: the ledger differs from what etcd serves before any cut")
        for data, log in zip(folders, logs, strict=True):
            disks.copy_files(data / "member/wal", log)


def cut_disk(life: Life, pair: tuple[disks.Blocks, disks.Blocks], shares: Sequence[float], dice: random.Random,
             image: Path, target: Path) -> list[float]:
    """Writes the data directory that a mixture of two images leaves, and returns the shares that it has tried.

    The life must be over, since the kernel does not mount two images with one id.
    """
    tried = []
    while True:
        tried.append(dice.choice(shares))
        disks.write_blocks(disks.mixture(*pair, tried[-1], dice), image)
        if disks.recover(image, life.file_system, target):
            return tried
        if tried[-1] == 0:
            raise SystemExit(f"seed {life.seed}: {life.file_system} does not recover although no write is lost")


def make_life(life: Life, cut_count: int, folder: Path, work: Path, repeats_values: bool) -> int:
    """Writes the cuts of one life, and returns how many mixtures no file system recovered from."""
    dice, image, pairs = random.Random(life.seed), work / "disk.img", []
    client = Client(life, dice, repeats_values)
    with living(life, client, LONE, [image], [folder / "wal"]) as (etcd,):
        for _ in range(cut_count):
            client.write(etcd, dice.randint(5, 60))
            with etcd.paused():
                older = disks.blocks_of(image)
            client.write(etcd, dice.randint(1, dice.choice([10, 60, 150])))
            with etcd.paused():
                pairs.append(((older, disks.blocks_of(image)), len(life.writes)))
    life.save(folder)

    failed_count = 0
    for number, (pair, write_count) in enumerate(pairs):
        cut = folder / f"{number:02}"
        *failed, share = cut_disk(life, pair, SHARES, dice, image, cut / "data")
        failed_count += len(failed)
        facts: dict[str, Any] = {"writeCount": write_count, "share": share}
        disks.copy_files(cut / "data", work / "trial")
        try:
            facts["served"] = served_by(life.release, work / "trial").as_json()
        except Dead as error:
            facts["death"] = str(error)
        shutil.rmtree(work / "trial")
        (cut / "cut.json").write_text(json.dumps(facts))
    return failed_count


def make_all(folder: Path, cut_count: int, cuts_per_life: int, first_seed: int,
             make: Callable[[Life, int, Path, Path], int]) -> None:
    """Seeds 1 to 3, 4 to 6 and so on have all file systems and ages; 36 have all with each release."""
    # In memory, a sync costs nothing.
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) and shutil.disk_usage("/dev/shm").free > 1 << 30 else None
    for seed, made in enumerate(range(0, cut_count, cuts_per_life), first_seed):
        life = Life(seed, RELEASES[seed % 4], list(disks.MKFS)[seed % 3], AGES[(seed + (seed - 1) // 3) % 3])
        name, count = f"{seed:03}-{life.file_system}-{life.age}", min(cuts_per_life, cut_count - made)
        if (folder / name).exists():
            raise SystemExit(f"{folder / name} exists: choose another folder or another --seed")
        with tempfile.TemporaryDirectory(prefix="powercuts.", dir=memory) as work:
            failed_count = make(life, count, folder / name, Path(work))
        write_count = len(Life.load(folder / name).writes)
        print(f"seed {seed}: {name}, etcd {life.release}, {write_count} writes, {count} cuts"
              + (f"; {failed_count} more left no data directory" if failed_count else ""), flush=True)
