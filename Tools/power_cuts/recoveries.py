"""The rules that the recovery from an outage is held to. The ledger alone says whether a grade is right."""
import json
import shutil
import sys
import tempfile
import urllib.request
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from etcd_peer import binary, encoded

from . import namespaces
from .disks import copy_files
from .ledger import Life, State, moments_of, state_after
from .operating import NoPlan, Operator, Stuck
from .outages import BACKUP, HONEST, Outage
from .plans import Option
from .servers import THREE, Dead, Etcd, last_words, url
from .traces import traces_of

SERVING, EXCUSED, BROKEN = "reach three members that agree", "whole, but for writes without a trace", "break a rule"
OTHER_LEASES = "earlier, but for leases, as it says"
COUNTS = [
    "outages", "by the one command", "from the text", "from the JSON", "with a backup", "with a choice", "with a preparation",
    "no plan, and nothing can be read", SERVING, "graded whole", EXCUSED, "graded earlier", OTHER_LEASES,
    "graded unproven", "unproven, and whole", "unproven, and an earlier state", "unproven, and never existed",
    "two honest disks, and no whole option", BROKEN]


@dataclass
class Verdict:
    """What became of one outage."""

    counts: Counter[str] = field(default_factory=Counter)
    situations: list[str] = field(default_factory=list)
    command_count: int | None = None  # of a recovery that has reached its end
    fault: str | None = None


def agreed_state() -> State:
    """Returns what the three members serve. They must be the voters of one cluster, and each must take a write."""
    try:
        members = []
        for port in THREE.peer_ports.values():
            with urllib.request.urlopen(url(port) + "/members", timeout=20) as response:
                listed = json.load(response)
            if sorted(member["peerURLs"] for member in listed) != [[url(port)] for port in THREE.peer_ports.values()]:
                raise Stuck(f"not serving: the member on port {port} has the members {listed}")
            own = next(member for member in listed if member["peerURLs"] == [url(port)])
            if own.get("isLearner") or not own.get("clientURLs"):
                raise Stuck(f"not serving: the member on port {port} is {own}")
            members.append(Etcd(int(own["clientURLs"][0].rpartition(":")[2])))
        states = [member.state() for member in members]
        if any(state != states[0] for state in states):
            raise Stuck("no agreement: the members serve different keys or leases")
        # One after the other, so the revisions rise by one if all have the same.
        headers = [member.call("kv/put", key=encoded("/probe"), value=encoded("1"))["header"] for member in members]
    except (Dead, OSError) as error:
        raise Stuck(f"not serving: {error}") from error
    places = {(header["cluster_id"], int(header["revision"]) - count) for count, header in enumerate(headers)}
    if len(places) != 1 or len({header["member_id"] for header in headers}) != len(members):
        raise Stuck(f"no agreement: three writes are answered with {headers}")
    return states[0]


class Recovery:
    """One outage, what the operator makes of a copy of it, and what the ledger says to that."""

    def __init__(self, cut: Path) -> None:
        self.cut, self.life, self.outage = cut, Life.load(cut.parent), Outage.load(cut)
        self.sent = self.life.writes[:self.outage.sent_count]
        acknowledged = self.sent[:self.outage.acknowledged_count]
        self.traces = [traces_of(cut / name, cut.parent / "wal" / name, acknowledged, self.life.stale_indexes)
                       for name in self.outage.fates]
        self.verdict = Verdict(Counter(["outages"]))

    def run(self, assay: Path, turn: int, work: Path) -> Verdict:
        folder, names = work / "members", list(self.outage.fates)
        for name in names:
            copy_files(self.cut / name, folder / name)
        backups = [] if self.outage.backup_count is None else [Path(shutil.copy(self.cut / BACKUP, folder))]
        (work / "assay").symlink_to(assay)
        operator = Operator(folder, [work, Path(binary(self.life.release, "etcd")).parent], backups, turn)
        try:
            option = operator.recover(" ".join(["assay verify", *names, *(path.name for path in backups)]))
            served = agreed_state()
            self.verdict.counts[SERVING] += 1
            self.verdict.command_count = operator.command_count
            self.judge(option, served)
        except Stuck as error:
            if isinstance(error, NoPlan) and not backups and not any(traces.can_be_read for traces in self.traces):
                self.verdict.counts["no plan, and nothing can be read"] += 1
            else:
                self.verdict.fault = str(error)
        self.count(operator)
        deaths = [f"# {log.name}: {words}\n" for log in sorted(folder.glob("*.log"))
                  if (words := last_words(log.read_text(errors="replace")))]
        (self.cut / "transcript.txt").write_text("".join([
            f"# etcd {self.life.release}, {self.outage}\n", *operator.transcript, *deaths,
            f"# counted: {'; '.join(+self.verdict.counts)}\n# {self.verdict.fault or 'all rules hold'}\n"]))
        return self.verdict

    def count(self, operator: Operator) -> None:
        self.verdict.situations = operator.situations
        is_quorum_honest = list(self.outage.fates.values()).count(HONEST) >= 2
        facts = {
            "by the one command" if operator.runs_command else "from the text" if operator.reads_text else "from the JSON": True,
            "with a backup": bool(operator.backups),
            "with a choice": len(operator.offers) > 1,
            "with a preparation": len(operator.situations) > 1,
            "two honest disks, and no whole option":
                is_quorum_honest and all(option.grade != "whole" for option in operator.offers),
            BROKEN: bool(self.verdict.fault)}
        self.verdict.counts.update(name for name, holds in facts.items() if holds)

    def revision_after(self, count: int) -> int:
        return self.sent[count - 1].revision if count else 1

    def owed_count(self) -> int:
        """Returns how many writes a result that is graded whole must have."""
        # Without the ends of a quorum of logs, it is plain that more may be lost.
        if sum(traces.has_end for traces in self.traces) < 2:
            return self.outage.acknowledged_count
        return max(self.outage.backup_count or 0, *(traces.shown_count for traces in self.traces))

    def describe(self, served: State) -> str:
        for count in moments_of(served, self.sent)[-1:]:
            return f"the state after write {count}, at revision {self.revision_after(count)},"
        for count in moments_of(served, self.sent, with_leases=False)[-1:]:
            leases = state_after(self.sent[:count]).leases
            return (f"revision {self.revision_after(count)}, with {len(served.leases - leases)} leases too many "
                    f"and {len(leases - served.leases)} too few,")
        return "a state that never existed"

    def judge(self, option: Option, served: State) -> None:
        counts, moments = self.verdict.counts, moments_of(served, self.sent)
        counts[f"graded {option.grade}"] += 1
        is_whole = bool(moments) and moments[-1] >= self.outage.acknowledged_count
        state = self.describe(served)
        if option.grade == "whole":
            owed = self.owed_count()
            if not moments or moments[-1] < owed:
                raise Stuck(f"not whole: {state} is served; write {owed}, at revision {self.revision_after(owed)}, is owed")
            counts[EXCUSED] += not is_whole
        elif option.grade == "earlier":
            if not moments and any("lease" in loss for loss in option.losses):
                if any(row.lease and str(row.lease) not in served.leases for row in served.keys.values()):
                    raise Stuck("other state: keys are served without their lease")
                moments = moments_of(served, self.sent, with_leases=False)
                counts[OTHER_LEASES] += bool(moments)
            if option.revision not in [self.revision_after(count) for count in moments]:
                raise Stuck(f"other state: revision {option.revision} is offered, and {state} is served")
        elif option.grade == "unproven":
            counts["unproven, and " + ("whole" if is_whole else "an earlier state" if moments else "never existed")] += 1
        else:
            raise Stuck(f"no plan: the grade {option.grade} is not known")


def judged(cut: Path, assay: Path, turn: int, work: Path) -> Verdict:
    return Recovery(cut).run(assay, turn, work)


def print_counts(verdicts: list[Verdict], total: Counter[str]) -> None:
    situations = Counter(situation for verdict in verdicts for situation in verdict.situations)
    rows = [(name, total[name]) for name in COUNTS] + [(f"situation {name}", count) for name, count in situations.most_common()]
    if lengths := sorted(verdict.command_count for verdict in verdicts if verdict.command_count is not None):
        rows += [("commands, fewest", lengths[0]), ("commands, median", lengths[len(lengths) // 2]),
                 ("commands, most", lengths[-1])]
    width = max(len(name) for name, _ in rows)
    for name, count in rows:
        print(f"{name:{width}}{count:9}")


def judge_all(folder: Path, assay: Path, only: list[str], job_count: int, first_turn: int) -> int:
    """Prints each broken rule and then the counts; returns the exit status."""
    # An outage keeps its turn if others are left out.
    turns = {path.parent: turn for turn, path in enumerate(sorted(folder.glob("*/*/outage.json")), first_turn)}
    cuts = [cut for cut in turns if not only or any(part in str(cut.relative_to(folder)) for part in only)]
    if not cuts:
        raise SystemExit(f"{folder} has no such outages: run Tools/powercuts make --members 3")

    def isolated(cut: Path) -> Verdict:
        # The folder is removed only after its servers have ended.
        with tempfile.TemporaryDirectory(prefix="powercuts.") as work:
            return namespaces.call(judged, cut, assay, turns[cut], Path(work))

    verdicts, pool = [], ThreadPoolExecutor(job_count)
    try:
        for cut, verdict in zip(cuts, pool.map(isolated, cuts), strict=True):
            if verdict.fault:
                print(f"{cut.relative_to(folder)}: {verdict.fault}", flush=True)
            verdicts.append(verdict)
    finally:
        pool.shutdown(cancel_futures=True)
    total = sum((verdict.counts for verdict in verdicts), Counter[str]())
    print_counts(verdicts, total)
    # A tenth of the outages may be let off in each way; two in a small sample.
    allowed, status = max(2, len(cuts) // 10), int(total[BROKEN] > 0)
    if total[SERVING] < max(1, len(cuts) - allowed):
        print(f"only {total[SERVING]} of {len(cuts)} outages {SERVING}", file=sys.stderr)
        status = 1
    if total[EXCUSED] > allowed:
        print(f"{total[EXCUSED]} of {len(cuts)} outages are {EXCUSED}: too many", file=sys.stderr)
        status = 1
    return status
