"""Loop images of real file systems, and what a disk that loses writes leaves of them."""
import errno
import os
import random
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

BLOCK = 4096
IMAGE_BYTE_COUNT = 512 << 20
MKFS = {"ext4": ["mkfs.ext4", "-q", "-b", "4096"], "xfs": ["mkfs.xfs", "-q"], "btrfs": ["mkfs.btrfs", "-q"]}

Blocks = dict[int, bytes]  # by offset; those of zeros are left out


class CannotMount(Exception):
    """The kernel does not mount an image."""


def blocks_of(path: Path) -> Blocks:
    """Reads a sparse file. A block that cannot be read counts as zeros, as after ddrescue."""
    blocks, zeros, offset = Blocks(), bytes(BLOCK), 0
    with path.open("rb", buffering=0) as file:
        while True:
            try:
                start = os.lseek(file.fileno(), offset, os.SEEK_DATA)
            except OSError as error:
                if error.errno == errno.ENXIO:
                    return blocks
                raise
            end = os.lseek(file.fileno(), start, os.SEEK_HOLE)
            for place in range(start - start % BLOCK, end, BLOCK):
                try:
                    block = os.pread(file.fileno(), BLOCK, place)
                except OSError:
                    continue
                if block != zeros[:len(block)]:
                    blocks[place] = block
            offset = end + -end % BLOCK


def write_blocks(blocks: Blocks, path: Path, byte_count: int = IMAGE_BYTE_COUNT) -> None:
    with path.open("wb", buffering=0) as file:
        file.truncate(byte_count)
        for offset in sorted(blocks):
            os.pwrite(file.fileno(), blocks[offset], offset)


def contents_of(path: Path) -> bytes:
    """Returns a file up to its last block that is not zeros."""
    blocks = blocks_of(path)
    return b"".join(blocks.get(offset, bytes(BLOCK)) for offset in range(0, max(blocks, default=-1) + 1, BLOCK))


def copy_files(source: Path, target: Path) -> int:
    """Copies the files that can be read, with their holes, and returns their number."""
    count = 0
    for folder, _, names in os.walk(source):
        copy = target / Path(folder).relative_to(source)
        copy.mkdir(mode=0o700, parents=True, exist_ok=True)
        for name in names:
            path = Path(folder, name)
            try:
                if not path.is_file():
                    continue
                blocks, byte_count = blocks_of(path), path.stat().st_size
            except OSError:
                continue
            write_blocks(blocks, copy / name, byte_count)
            count += 1
    return count


def create(image: Path, file_system: str) -> None:
    write_blocks({}, image)
    subprocess.run([*MKFS[file_system], image], check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["fallocate", "--dig-holes", image], check=True)


@contextmanager
def mounted(image: Path, file_system: str, options: str = "") -> Iterator[Path]:
    point = image.with_suffix(".mount")
    point.mkdir(exist_ok=True)
    # Nothing writes to a new ext4 in the background.
    options += ",noinit_itable" if file_system == "ext4" else ""
    done = subprocess.run(["mount", "-t", file_system, "-o", "loop" + options, image, point],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise CannotMount(f"cannot mount an image of {file_system}: {done.stderr.strip()}")
    try:
        yield point
    finally:
        subprocess.run(["umount", point], check=True)


def mixture(older: Blocks, newer: Blocks, share: float, dice: random.Random) -> Blocks:
    """Returns the newer image, with a share of the blocks that differ as the older one has them."""
    blocks = dict(newer)
    for offset in sorted(older.keys() | newer.keys()):
        if older.get(offset) != newer.get(offset) and dice.random() < share:
            blocks[offset] = older.get(offset, bytes(BLOCK))
    return blocks


def recover(image: Path, file_system: str, target: Path) -> bool:
    """Lets the file system recover, as an operator would, and copies its folder `data` out."""
    attempts: dict[str, list[tuple[list[str], str]]] = {
        "ext4": [(["e2fsck", "-fy"], "")],
        "xfs": [([], ""), (["xfs_repair", "-L", "-f"], "")],
        "btrfs": [([], ""), ([], ",ro,rescue=usebackuproot,rescue=nologreplay")],
    }
    for command, options in attempts[file_system]:
        if command:
            subprocess.run([*command, image], capture_output=True, check=False)
        try:
            with mounted(image, file_system, options) as point:
                if copy_files(point / "data", target) > 0:
                    return True
        except CannotMount:
            pass
        shutil.rmtree(target, ignore_errors=True)
    return False
