"""What the files of a cut still show, found without assay: by comparison with the unharmed log."""
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .disks import contents_of
from .ledger import Write

ENTRY_RECORD = 2
# The key of a row is main revision, `_`, sub revision, and `t` for a deletion. Its value begins with the client's key.
ROW = re.compile(rb"\0{5}(...)_\0{7}.t?\n.(?:/registry/|compact_rev_key)", re.DOTALL)
CONSISTENT_INDEX = re.compile(rb"consistent_index\0{5}(...)", re.DOTALL)


def fields_of(message: bytes) -> dict[int, int | bytes]:
    """Decodes a sound protobuf message of varints and byte strings."""
    offset, fields = 0, dict[int, int | bytes]()

    def varint() -> int:
        nonlocal offset
        value = shift = 0
        while True:
            byte, offset = message[offset], offset + 1
            value, shift = value | (byte & 0x7F) << shift, shift + 7
            if byte < 0x80:
                return value

    while offset < len(message):
        tag, value = varint(), varint()
        if tag & 7 == 0:
            fields[tag >> 3] = value
        else:
            fields[tag >> 3], offset = message[offset:offset + value], offset + value
    return fields


def frames_of(segment: bytes) -> Iterator[tuple[slice, int | None]]:
    """Yields the place of each record of a sound segment, with the index if it is an entry."""
    offset = 0
    while word := int.from_bytes(segment[offset:offset + 8], "little"):
        length, padding = word & (1 << 56) - 1, word >> 56 & 7
        record = fields_of(segment[offset + 8:offset + 8 + length].ljust(length, b"\0"))
        data = record.get(3)
        index = fields_of(data).get(3) if record[1] == ENTRY_RECORD and isinstance(data, bytes) else None
        yield slice(offset, offset + 8 + length), index if isinstance(index, int) else None
        offset += 8 + length + padding


def database_of(data: Path) -> bytes:
    path = data / "member/snap/db"
    return contents_of(path) if path.exists() else b""


def indexes_in(database: bytes) -> set[int]:
    """Returns the consistent indexes on all pages, in use or not."""
    return {int.from_bytes(found, "big") for found in CONSISTENT_INDEX.findall(database)}


@dataclass
class Traces:
    """The counts are numbers of writes, from the first of the ledger."""

    whole_count: int  # up to here no record of the log is harmed; 0 if its first is
    traced_count: int  # no file shows anything of a later write, or that there may be one
    shown_count: int  # no file shows a later write
    has_end: bool  # whether the log looks complete
    last_trace: str  # what shows that write, in words
    can_be_read: bool  # whether there is any row, or any entry of a client


def traces_of(data: Path, whole_log: Path, writes: list[Write], stale_indexes: list[int]) -> Traces:
    """A torn record is no trace: it looks like a write that was never acknowledged."""
    whole_index, is_whole, entries = 0, True, set()
    for segment in sorted(whole_log.glob("*.wal")):
        path = data / "member/wal" / segment.name
        sound, found = contents_of(segment), contents_of(path) if path.exists() else b""
        # etcd keeps a segment that it has cut short under this name.
        broken = path.with_suffix(".wal.broken")
        uncut = contents_of(broken) if broken.exists() else b""
        for place, index in frames_of(sound):
            is_there = sound[place] in (found[place], uncut[place])
            is_whole = is_whole and is_there
            if is_there and index is not None:
                entries.add(index)
                whole_index = index if is_whole else whole_index

    database = database_of(data)
    revisions = {int.from_bytes(found, "big") for found in ROW.findall(database)}
    snapshots = [int(path.stem[17:], 16) for path in data.glob("member/snap/????????????????-????????????????.snap")]

    def count_up_to(index: int) -> int:
        return sum(write.index <= index for write in writes)

    revision = max(revisions, default=0)
    counts = {
        "an entry": count_up_to(max(entries, default=0)),
        "the name of a snapshot": count_up_to(max(snapshots, default=0)),
        "a consistent index": count_up_to(max(indexes_in(database) - set(stale_indexes), default=0)),
        "a row": next((count for count, write in enumerate(writes, 1) if write.revision == revision), 0),
    }
    last = max(counts, key=counts.__getitem__)
    has_end = bool(entries) and counts[last] == counts["an entry"]
    if has_end:
        traced_count, last_trace = counts[last], "the last whole entry"
    else:
        # The end of the log is plainly missing, so a repair must say that more may be lost.
        traced_count, last_trace = len(writes), f"the log ends before {last}, and the last write"
    return Traces(count_up_to(whole_index) if whole_index else 0, traced_count, counts[last], has_end, last_trace,
                  bool(revisions) or any(write.index in entries for write in writes))
