"""Lives of three members, and the outages that are taken from them: all three lose power at once.

    FOLDER/LIFE/ledger.json          the writes
    FOLDER/LIFE/wal/a, b, c          the logs as they were written
    FOLDER/LIFE/CUT/a, b, c          the data directories after the cut; that of a disk that is gone is empty
    FOLDER/LIFE/CUT/backup.db        an earlier backup, if there is one
    FOLDER/LIFE/CUT/outage.json      an `Outage`
    FOLDER/LIFE/CUT/transcript.txt   what the last operator has typed and read
"""
import json
import random
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field
from pathlib import Path

from etcd_peer import binary

from . import disks
from .ledger import Life
from .making import SHARES, Client, cut_disk, living
from .servers import THREE, Server, leader_of, url

HONEST, LOSSY, GONE = "honest", "lossy", "gone"
FATES = [HONEST] * 3 + [LOSSY] * 5 + [GONE] * 2
BACKUP = "backup.db"


@dataclass
class Outage:
    """What has happened. The counts are numbers of writes, from the first of the ledger."""

    acknowledged_count: int
    sent_count: int  # one more if a request was under way
    backup_count: int | None = None
    fates: dict[str, str] = field(default_factory=dict)  # of each member's disk

    def save(self, cut: Path) -> None:
        (cut / "outage.json").write_text(json.dumps(asdict(self)))

    @staticmethod
    def load(cut: Path) -> "Outage":
        return Outage(**json.loads((cut / "outage.json").read_text()))


class Run:
    """Three members that take writes, and whose disks are copied."""

    def __init__(self, life: Life, client: Client, servers: list[Server], images: list[Path]) -> None:
        self.life, self.client, self.dice, self.servers, self.images = life, client, client.dice, servers, images
        self.leader = leader_of(servers)

    def followers(self) -> list[Server]:
        return [server for server in self.servers if server is not self.leader]

    def write(self, count: int) -> None:
        self.client.write(self.leader, count)

    def change_leader(self) -> None:
        successor = self.dice.choice(self.followers()).call("maintenance/status")["header"]["member_id"]
        self.leader.call("maintenance/transfer-leadership", targetID=successor)
        self.leader = leader_of(self.servers)

    def backup(self) -> tuple[bytes, int]:
        """Returns a backup, and the number of writes in it."""
        path = self.images[0].with_name(BACKUP)
        subprocess.run([binary(self.life.release, "etcdctl"), "--endpoints", url(self.leader.port),
                        "snapshot", "save", path], check=True, capture_output=True)
        return path.read_bytes(), len(self.life.writes)

    def copy_disks(self) -> list[disks.Blocks]:
        with ExitStack() as stack:
            for server in self.servers:
                stack.enter_context(server.paused())
            return [disks.blocks_of(image) for image in self.images]

    def cut(self) -> tuple[Outage, list[disks.Blocks]]:
        """Writes, and copies the disks. Often a follower lags, or only the leader has the last request."""
        self.write(self.dice.randint(1, self.dice.choice([10, 60, 150])))
        with ThreadPoolExecutor(1) as pool, ExitStack() as stack:
            slow, other = self.dice.sample(self.followers(), 2)
            if self.dice.random() < 0.4:
                stack.enter_context(slow.paused())
                self.write(self.dice.randint(1, 20))
            count, request = len(self.life.writes), None
            if self.dice.random() < 0.3:
                stack.enter_context(slow.paused())
                stack.enter_context(other.paused())
                request = pool.submit(self.write, 1)
                time.sleep(0.05)
            blocks = self.copy_disks()
        if request:
            request.result()
        for server in self.servers:
            server.wait()
        return Outage(count, len(self.life.writes)), blocks


def make_life(life: Life, cut_count: int, folder: Path, work: Path, repeats_values: bool) -> int:
    """Writes the outages of one life, and returns how many mixtures no file system recovered from."""
    dice, names, cuts = random.Random(life.seed), list(THREE.peer_ports), []
    client, images = Client(life, dice, repeats_values), [work / f"{name}.img" for name in names]
    with living(life, client, THREE, images, [folder / "wal" / name for name in names]) as servers:
        run = Run(life, client, servers, images)
        for number in range(cut_count):
            run.write(dice.randint(5, 30))
            if number == 0 or dice.random() < 0.2:
                backup = run.backup()
            if dice.random() < 0.3:
                run.change_leader()
            run.write(dice.randint(1, 30))
            older = run.copy_disks()
            cuts.append((older, *run.cut(), backup))
    life.save(folder)

    failed_count = 0
    for number, (older, outage, newer, (backup_bytes, backup_count)) in enumerate(cuts):
        cut = folder / f"{number:02}"
        for name, pair in zip(names, zip(older, newer, strict=True), strict=True):
            fate = outage.fates[name] = dice.choice(FATES)
            if fate == GONE:
                (cut / name).mkdir(mode=0o700, parents=True)
            else:
                shares = [share for share in SHARES if (share > 0) == (fate == LOSSY)]
                failed_count += len(cut_disk(life, pair, shares, dice, images[0], cut / name)) - 1
        if dice.random() < 0.6 or set(outage.fates.values()) == {GONE}:
            (cut / BACKUP).write_bytes(backup_bytes)
            outage.backup_count = backup_count
        outage.save(cut)
    return failed_count
