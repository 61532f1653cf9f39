"""The rules that a repair is held to. Of its plan, only the claims are read, and each is checked."""
import base64
import json
import subprocess
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from .disks import copy_files
from .ledger import Life, State, Write, moments_of, state_after
from .servers import Dead, served_by, start_and_kill
from .traces import database_of, indexes_in, traces_of

COUNTS = [
    "cuts", "etcd is dead", "etcd serves wrong data", "etcd lacks only writes without a trace",
    "hurt, and offered a state that existed", "offered a likely state", "likely states that never existed",
    "refused, and nothing can be read", "graded whole", "graded earlier", "graded unproven", "whole results",
    "whole results that ask for --accept-loss", "results with a loss", "keys wrong", "keys named",
    "keys wrong and named", "keys wrong in a declared range", "keys wrong without a trace", "cuts that break a rule"]


def is_declared(write: Write, losses: list[Any]) -> bool:
    """Whether a write lies in a range of revisions or entries of some loss."""
    def holds(first: int | None, last: int | None, number: int) -> bool:
        return first is not None and first <= number and (last is None or number <= last)

    revision = write.revision + (not write.keys)
    return any(
        holds(loss.get("firstIndex"), loss.get("lastIndex"), write.index)
        or any(holds(part["first"], part.get("last"), revision) for part in loss.get("revisions", []))
        for loss in losses)


def named_keys(losses: list[Any]) -> frozenset[str]:
    return frozenset(base64.b64decode(key["key"]).decode("latin-1")
                     for loss in losses if "bucket" not in loss for key in loss.get("keys", []))


class Trial:
    """One cut, its repairs, and what etcd serves from them."""

    def __init__(self, cut: Path, assay: Path) -> None:
        self.cut, self.data, self.assay, self.life = cut, cut / "data", assay, Life.load(cut.parent)
        self.facts = json.loads((cut / "cut.json").read_text())
        self.writes = self.life.writes[:self.facts["writeCount"]]
        self.traces = traces_of(self.data, cut.parent / "wal", self.writes, self.life.stale_indexes)
        self.counts, self.faults = Counter(["cuts"]), list[str]()

    def restart(self, data: Path) -> None:
        """Goes on with a copy of the cut on which etcd was started twice, as a supervisor does."""
        copy_files(self.data, data)
        for _ in range(2):
            start_and_kill(self.life.release, data)
        # A start may erase traces, and its own consistent indexes are no trace of a client's write.
        own = indexes_in(database_of(data)) - indexes_in(database_of(self.data))
        self.data = data
        self.traces = traces_of(data, self.cut.parent / "wal", self.writes, [*self.life.stale_indexes, *own])

    def run(self, restarts: bool) -> None:
        is_hurt = self.is_etcd_hurt()
        with tempfile.TemporaryDirectory(prefix="powercuts.") as work:
            if restarts:
                self.restart(Path(work) / "restarted")
            is_offered = self.judge_repairs(Path(work))
        self.counts["hurt, and offered a state that existed"] += is_hurt and is_offered
        if not is_offered and self.life.age == "young" and self.traces.whole_count > 0:
            self.faults.append(f"not offered: the log is whole from entry 1 to {self.place(self.traces.whole_count)}")
        self.counts["cuts that break a rule"] += bool(self.faults)

    def place(self, count: int) -> str:
        write = self.writes[count - 1] if count else Write(0, 1)
        return f"revision {write.revision} (entry {write.index})"

    def is_whole(self, served: State) -> bool:
        """Whether a state has every write of which a file has a trace."""
        return max(moments_of(served, self.writes), default=-1) >= self.traces.traced_count

    def is_etcd_hurt(self) -> bool:
        if "served" not in self.facts:
            self.counts["etcd is dead"] += 1
            return True
        served = State.from_json(self.facts["served"])
        if not self.is_whole(served):
            self.counts["etcd serves wrong data"] += 1
            return True
        self.counts["etcd lacks only writes without a trace"] += served != state_after(self.writes)
        return False

    def repair(self, data: Path, *options: str | Path) -> Any:
        """Returns the plan; an empty one, and a fault, if the program gives none."""
        try:
            done = subprocess.run([self.assay, "repair", data, "-w", "json", *options],
                                  capture_output=True, text=True, errors="replace", timeout=300, check=False)
        except subprocess.TimeoutExpired:
            self.faults.append("no plan: the repair does not end")
            return {}
        if done.returncode in (0, 1, 4) and done.stdout.startswith("{"):
            return json.loads(done.stdout)
        if done.returncode == 8 and not self.traces.can_be_read:
            return {"verdict": "refused"}
        self.faults.append(f"no plan: status {done.returncode}: {done.stderr.strip()[-300:]}")
        return {}

    def serve(self, result: Path, name: str) -> State | None:
        again = self.repair(result)
        if again.get("verdict", "sound") != "sound":
            steps = [step["name"] for step in again.get("steps", [])]
            self.faults.append(f"second repair: of {name}: {steps or again.get('reason')}")
        try:
            return served_by(self.life.release, result)
        except Dead as error:
            self.faults.append(f"dead: etcd {self.life.release} does not serve {name}: {error}")
            return None

    def judge_repairs(self, work: Path) -> bool:
        """Returns whether a state that existed is offered as one."""
        data, result = self.data, work / "result"
        plan = self.repair(data, "--output", result)
        if plan.get("losses") and result.exists():
            self.faults.append("unasked: a loss is written without --accept-loss")
        if plan.get("verdict") == "sound":
            if "served" not in self.facts:
                self.faults.append(f"dead: nothing to repair, and etcd says {self.facts['death']}")
                return False
            state = State.from_json(self.facts["served"])
            if "proof" in plan:
                self.judge_grade(state, plan["proof"]["grade"])
            return self.judge_most_data(state, plan["losses"]) or (bool(plan["losses"]) and self.judge_age(state))
        if plan and not result.exists():
            plan = self.repair(data, "--output", result, "--accept-loss")
        if not result.exists():
            if plan and self.traces.can_be_read:
                self.faults.append(f"refused: {plan.get('reason', 'nothing is written')}")
            self.counts["refused, and nothing can be read"] += not self.traces.can_be_read
            return False
        served = self.serve(result, "the result")
        grade = plan["proof"]["grade"]
        self.counts[f"graded {grade}"] += 1
        if served is not None:
            self.judge_grade(served, grade)
        is_offered = served is not None and self.judge_most_data(served, plan["losses"])
        if "consistent" in plan:
            return self.judge_consistent(plan["consistent"], work / "consistent")
        # A second result with the same keys is not shown.
        return is_offered or (served is not None and bool(plan["losses"]) and self.judge_age(served))

    def judge_grade(self, served: State, grade: str) -> None:
        if grade == "earlier" and not moments_of(served, self.writes, with_leases=False):
            self.faults.append("never existed: the result that is graded earlier")

    def judge_most_data(self, served: State, losses: list[Any]) -> bool:
        """Returns whether the result is whole, and says so."""
        is_whole = self.is_whole(served)
        self.counts["whole results" if is_whole else "results with a loss"] += 1
        self.counts["whole results that ask for --accept-loss"] += is_whole and bool(losses)
        if not losses and not is_whole:
            moments = moments_of(served, self.writes)
            state = f"that of {self.place(moments[-1])}" if moments else "one that never existed"
            self.faults.append(f"unnamed: no loss, but the state is {state}; "
                               f"{self.traces.last_trace} is {self.place(self.traces.traced_count)}")
        else:
            self.counts += self.judge_losses(served, losses, "the result")
        return is_whole and not losses

    def judge_losses(self, served: State, losses: list[Any], name: str) -> Counter[str]:
        """Each wrong key and lease is named, or its last write is declared or has left no trace."""
        traced_writes = self.writes[:self.traces.traced_count]
        wanted, traced = state_after(self.writes), state_after(traced_writes)
        named = named_keys(losses)
        counts, unnamed = Counter({"keys named": len(named)}), []

        def is_in_range(item: str) -> bool:
            histories = [[write for write in writes if item in write.keys or item in write.leases]
                         for writes in (self.writes, traced_writes)]
            return any(is_declared(history[-1], losses) for history in histories if history)

        def value(state: State, key: str) -> tuple[str, int] | None:
            row = state.keys.get(key)
            return (row.value, row.lease) if row else None

        for key in sorted(served.keys.keys() | wanted.keys.keys() | traced.keys.keys()):
            if value(served, key) == value(wanted, key):
                continue
            counts["keys wrong"] += 1
            if key in named:
                counts["keys wrong and named"] += 1
            elif value(served, key) == value(traced, key):
                counts["keys wrong without a trace"] += 1
            elif is_in_range(key):
                counts["keys wrong in a declared range"] += 1
            else:
                count = max((count for count, write in enumerate(traced_writes, 1) if key in write.keys), default=0)
                unnamed.append(f"{key!r} of {self.place(count)}")
        if not any(loss.get("bucket") == "lease" for loss in losses):
            wrong = (served.leases ^ wanted.leases) & (served.leases ^ traced.leases)
            unnamed += [f"lease {int(lease):x}" for lease in sorted(wrong) if not is_in_range(lease)]
        if unnamed:
            self.faults.append(f"unnamed: {len(unnamed)} in {name}, such as {', '.join(unnamed[:2])}")
        return counts

    def judge_age(self, served: State) -> bool:
        """Returns whether a state has existed; it must be the last one that a whole log proves."""
        moments = moments_of(served, self.writes, with_leases=False)
        # Nothing may show that the last whole entry was committed.
        if moments and self.life.age == "young" and moments[-1] < self.traces.whole_count - 1:
            self.faults.append(f"too old: {self.place(moments[-1])} is offered, "
                               f"and the log is whole up to {self.place(self.traces.whole_count)}")
        return bool(moments)

    def judge_consistent(self, offer: Any, result: Path) -> bool:
        plan = self.repair(self.data, "--consistent", "--output", result, "--accept-loss")
        if not result.exists():
            self.faults.append(f"refused: --consistent is offered, and not written: {plan.get('reason')}")
            return False
        served = self.serve(result, "the consistent result")
        if served is None:
            return False
        moments = moments_of(served, self.writes, with_leases=False)
        if offer["grade"] == "unproven":
            self.counts["offered a likely state"] += 1
            self.counts["likely states that never existed"] += not moments
            if not moments:
                self.judge_losses(served, offer["losses"], "the likely result")
                return False
        if not moments or any(row.lease and str(row.lease) not in served.leases for row in served.keys.values()):
            self.faults.append("never existed: the consistent result" + (" has keys without their lease" * bool(moments)))
            return False
        if offer["revision"] not in [self.writes[count - 1].revision if count else 1 for count in moments]:
            self.faults.append(f"other state: revision {offer['revision']} is offered, {self.place(moments[-1])} served")
        self.judge_age(served)
        self.judge_losses(served, offer["losses"], "the consistent result")
        return True


def print_table(columns: dict[str, Counter[str]]) -> None:
    width = max(map(len, COUNTS))
    print(" " * width + "".join(f"{name:>9}" for name in columns))
    for row in COUNTS:
        print(f"{row:{width}}" + "".join(f"{counts[row]:9}" for counts in columns.values()))


def judge_all(folder: Path, assay: Path, only: list[str], job_count: int, restarts: bool) -> int:
    """Prints each broken rule and then a table; returns the exit status."""
    cuts = [path.parent for path in sorted(folder.glob("*/*/cut.json"))]
    cuts = [cut for cut in cuts if not only or any(part in str(cut.relative_to(folder)) for part in only)]
    if not cuts:
        raise SystemExit(f"{folder} has no such cuts: run Tools/powercuts make")

    def judged(cut: Path) -> Trial:
        trial = Trial(cut, assay)
        trial.run(restarts)
        return trial

    columns = {name: Counter[str]() for name in ["all", "ext4", "xfs", "btrfs", "young", "purged", "restored"]}
    pool = ThreadPoolExecutor(job_count)
    try:
        for trial in pool.map(judged, cuts):
            for fault in trial.faults:
                print(f"{trial.cut.relative_to(folder)}: {fault}", flush=True)
            for name in ("all", trial.life.file_system, trial.life.age):
                columns[name] += trial.counts
    finally:
        pool.shutdown(cancel_futures=True)
    print_table(columns)
    return int(columns["all"]["cuts that break a rule"] > 0)
