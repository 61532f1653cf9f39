"""What clients were told: every acknowledged write, and the state after it."""
import hashlib
import json
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, NamedTuple


class Row(NamedTuple):
    """What a read says of a key; the value is kept as a digest."""

    value: str
    lease: int
    create_revision: int
    mod_revision: int
    version: int


def digest(value: bytes) -> str:
    return hashlib.sha256(value).hexdigest()[:16]


@dataclass
class Write:
    """One acknowledged request, and what it changed."""

    index: int  # of its entry in the log; 0 if it is older than a restore
    revision: int  # of the store after it
    keys: dict[str, Row | None] = field(default_factory=dict)
    leases: dict[str, bool] = field(default_factory=dict)  # whether each exists afterwards


@dataclass
class State:
    """The keys and leases of a member."""

    keys: dict[str, Row] = field(default_factory=dict)
    leases: set[str] = field(default_factory=set)

    def apply(self, write: Write) -> None:
        for key, row in write.keys.items():
            if row is None:
                del self.keys[key]
            else:
                self.keys[key] = row
        for lease, exists in write.leases.items():
            (self.leases.add if exists else self.leases.remove)(lease)

    def as_json(self) -> dict[str, Any]:
        return {"keys": self.keys, "leases": sorted(self.leases)}

    @staticmethod
    def from_json(fields: dict[str, Any]) -> "State":
        return State({key: Row(*row) for key, row in fields["keys"].items()}, set(fields["leases"]))


def state_after(writes: list[Write]) -> State:
    state = State()
    for write in writes:
        state.apply(write)
    return state


def moments_of(served: State, writes: list[Write], with_leases: bool = True) -> list[int]:
    """Returns each number of writes after which the member had exactly this state."""
    state, moments = State(), []
    for count, write in enumerate([Write(0, 1), *writes]):
        state.apply(write)
        if state.keys == served.keys and (not with_leases or state.leases == served.leases):
            moments.append(count)
    return moments


@dataclass
class Life:
    """One run of etcd, from which several cuts are taken."""

    seed: int
    release: str
    file_system: str
    age: str
    writes: list[Write] = field(default_factory=list)
    stale_indexes: list[int] = field(default_factory=list)  # that the database had before a restore

    def save(self, folder: Path) -> None:
        (folder / "ledger.json").write_text(json.dumps(asdict(self)))

    @staticmethod
    def load(folder: Path) -> "Life":
        fields = json.loads((folder / "ledger.json").read_text())
        for write in fields["writes"]:
            write["keys"] = {key: row and Row(*row) for key, row in write["keys"].items()}
        return Life(**{**fields, "writes": [Write(**write) for write in fields["writes"]]})
