"""The part of Tools/bench that times each offline verb on the member of a control plane."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass

from etcd_peer import binary
from growth import config_maps, directory

PAGE_BYTES = 4096
MEMORY_MAX = 256 << 20
KEY = "/registry/configmaps/n5/c500"

# Seconds, peak resident bytes, exit status and processor time of a command.
Measure = Callable[[list[str]], tuple[float, int, int, float]]


@dataclass
class Row:
    """A command, the row that it is compared with, and the ratio at which it aims."""

    name: str
    command: list[str]
    beside: str = ""
    aim: float = 0
    status: int = 0


def linked_copy(data: str, path: str, name: str) -> str:
    """Copies a member as links, but for one file; returns the path of that file."""
    shutil.copytree(data, path, copy_function=os.link)
    os.remove(os.path.join(path, name))
    return str(shutil.copy(os.path.join(data, name), os.path.join(path, name)))


def damage(data: str, zeroed: str, truncated: str) -> None:
    """Makes a copy with 16 zeroed pages, and one with half of its last segment."""
    with open(linked_copy(data, zeroed, "member/snap/db"), "r+b") as file:
        step = file.seek(0, os.SEEK_END) // PAGE_BYTES // 20
        for number in range(1, 17):
            file.seek(number * step * PAGE_BYTES)
            file.write(bytes(PAGE_BYTES))
    last = max(name for name in os.listdir(os.path.join(data, "member/wal")) if name.endswith(".wal"))
    with open(linked_copy(data, truncated, "member/wal/" + last), "r+b") as file:
        # In pieces, because the peak memory of this process would count for each child.
        file.truncate(sum(PAGE_BYTES for page in iter(lambda: file.read(PAGE_BYTES), b"") if any(page)) // 2)


def rows(assay: str, data: str, folder: str) -> list[Row]:
    """Prepares the inputs in a folder. A command writes only to `new` in it."""
    zeroed, truncated, backup, new = (os.path.join(folder, name) for name in ("zeroed", "cut", "backup.db", "new"))
    damage(data, zeroed, truncated)
    subprocess.run([assay, "backup", data, backup], check=True, stdout=subprocess.DEVNULL)
    etcdutl, kit = binary("3.5.1", "etcdutl"), [os.path.join(os.path.dirname(assay), "benchmarks"), "kit"]
    status, copy, restore, healthy = "etcdutl snapshot status", "cp -a, sync", "etcdutl snapshot restore", "verify"
    return [
        Row(status, [etcdutl, "snapshot", "status", os.path.join(data, "member/snap/db")]),
        Row(copy, ["sh", "-c", 'cp -a "$0" "$1" && sync', data, new]),
        Row(restore, ["sh", "-c", '"$0" snapshot restore "$1" --data-dir "$2" 2>/dev/null', etcdutl, backup, new]),
        Row(healthy, [assay, "verify", data], status, 0.5),
        Row("verify, truncated WAL", [assay, "verify", truncated], healthy, 2, status=4),
        Row("verify, 16 zeroed pages", [assay, "verify", zeroed], healthy, 2, status=4),
        Row("verify, beside a backup", [assay, "verify", data, backup], healthy, 3),
        Row("repair, with the backup", [assay, "repair", zeroed, backup, "--output", new], copy, 2, status=1),
        Row("export", [assay, "export", data], status, 2),
        Row("kube list", [assay, "kube", "list", data], status, 2),
        Row("kube get configmaps", [assay, "kube", "get", "configmaps", "-A", data], status, 2),
        Row("export, one key", [assay, "export", data, "--prefix", KEY], status, 1),
        Row("kube get, one object", [assay, "kube", "get", "configmap/c500", "-n", "n5", data], status, 1),
        Row("mvcc history", [assay, "mvcc", "history", data, KEY], status, 1),
        Row("wal dump", [assay, "wal", "dump", data], status, 1),
        Row("wal dump -w json", [assay, "wal", "dump", data, "-w", "json"], status, 1),
        Row("digest", [assay, "digest", data, new], status, 1),
        Row("backup", [assay, "backup", data, new], copy, 1),
        Row("restore", [assay, "restore", backup, "--data-dir", new], restore, 0.7),
        Row("AssayKit verify", [*kit, "verify", data], status, 0.5),
        Row("AssayKit planRepair", [*kit, "planRepair", zeroed], healthy, 2),
        Row("AssayKit digest", [*kit, "digest", data], status, 1),
        Row("AssayKit forEachRow", [*kit, "forEachRow", data], status, 1),
        Row("AssayKit forEachRecord", [*kit, "forEachRecord", data], status, 1),
    ]


def bench_verbs(assay: str, measure: Measure, rounds: int, other: str | None) -> list[str]:
    """Prints a table for 12,000 and one for 120,000 objects, or one for another member.

    Returns the aims that the last one misses.
    """
    missed: list[str] = []
    for data in [other] if other else [directory(config_maps, scale) for scale in (1, 10)]:
        missed = []
        with tempfile.TemporaryDirectory(dir=os.path.dirname(os.path.abspath(data))) as folder:
            table = [row for row in rows(assay, data, folder) if not (other and row.name.startswith("kube"))]
            runs: dict[str, list[tuple[float, int, int, float]]] = {row.name: [] for row in table}
            for row in table * rounds:
                os.sync()
                runs[row.name].append(measure(row.command))
                subprocess.run(["rm", "-rf", os.path.join(folder, "new")], check=True)
        print(f"{os.path.basename(data):<26}{'SECONDS':>8}{'PROCESSOR':>10}{'PEAK MB':>8}{'RATIO':>7}{'AIM':>5}  TO")
        for row in table:
            seconds, _, status, processor = min(runs[row.name])
            peak = max(run[1] for run in runs[row.name])
            line = f"{row.name:<26}{seconds:>8.2f}{processor:>10.2f}{peak >> 20:>8}"
            if row.beside:
                ratio = seconds / min(runs[row.beside])[0]
                line += f"{ratio:>7.1f}{row.aim:>5}  {row.beside}"
                missed += [f"{row.name}: {ratio:.1f} times {row.beside}, aim {row.aim}"] if ratio > row.aim else []
                missed += [f"{row.name} took {peak >> 20} MB, limit {MEMORY_MAX >> 20}"] if peak > MEMORY_MAX else []
            missed += [f"{row.name} ended with {status}"] if status != row.status else []
            print(line)
    return missed
