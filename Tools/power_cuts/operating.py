"""An operator who types `assay verify`, and after that only what is printed."""
import json
import os
import subprocess
import tempfile
import time
from dataclasses import replace
from pathlib import Path

from . import plans
from .plans import Option

PREPARATION_COUNT_MAX = 3
PATIENCE_SECONDS = 180
VERIFY_STATUSES = (0, 4, 8)


class Stuck(Exception):
    """The operator would have to guess, or has been harmed. The text begins with the name of the rule."""


class NoPlan(Stuck):
    """There is no option to follow."""


class Operator:
    """Follows a plan in one folder. The servers that it starts go on running."""

    def __init__(self, folder: Path, programs: list[Path], backups: list[Path], turn: int) -> None:
        """Successive turns take the text and the JSON of the first option, then those of the next."""
        self.folder, self.reads_text, self.choice = folder, turn % 2 == 0, turn // 2
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}
        self.environment["PATH"] = os.pathsep.join([*map(str, programs), os.environ["PATH"]])
        self.backups = {path: path.read_bytes() for path in backups}
        self.transcript, self.situations, self.command_count = list[str](), list[str](), 0
        self.offers = list[Option]()  # of the last plan

    def recover(self, verify: str) -> Option:
        """Returns the option that it has followed to the end."""
        for _ in range(1 + PREPARATION_COUNT_MAX):
            option = self.choose(verify)
            self.command_count += len(option.commands())
            for count, piece in enumerate(option.pieces, 1):
                verifies = not option.grade and count == len(option.pieces)
                self.type(piece, VERIFY_STATUSES if verifies else (0, 1) if piece.startswith("assay repair ") else (0,))
            if option.grade:
                return option
            verify = option.commands()[-1]
            if not verify.startswith("assay verify "):
                raise Stuck(f"no plan: an option without a grade ends with `{verify}`")
        raise Stuck(f"no plan: still no grade after {PREPARATION_COUNT_MAX} preparations")

    def choose(self, verify: str) -> Option:
        in_text = plans.options_in_text(self.type(verify, VERIFY_STATUSES))
        report = self.type(verify.replace("assay verify", "assay verify -w json", 1), VERIFY_STATUSES, is_noted=False)
        plan = json.loads(report).get("plan") if report.startswith("{") else None
        if not plan:
            raise NoPlan(f"no plan: the JSON of `{verify}` has none")
        self.situations.append(plan["situation"])
        self.offers = plans.options_in_json(plan)
        if difference := plans.difference(in_text, self.offers):
            raise Stuck(f"two plans: {difference}")
        if not self.offers or not all(option.pieces for option in self.offers):
            raise NoPlan(f"no plan: {plan['situation']}: {plan['summary']}")
        number = self.choice % len(self.offers)
        self.transcript.append(f"# option {number + 1}, from the {'text' if self.reads_text else 'JSON'}\n")
        return replace(self.offers[number], pieces=(in_text if self.reads_text else self.offers)[number].pieces)

    def type(self, text: str, statuses: tuple[int, ...], is_noted: bool = True) -> str:
        """Runs shell text, and returns its output. With any other status the operator stops."""
        start = time.monotonic()
        # Not pipes, which a server in the background may keep open.
        with tempfile.TemporaryFile("w+", errors="replace") as out, tempfile.TemporaryFile("w+", errors="replace") as err:
            try:
                status = subprocess.run(["bash", "-c", text], cwd=self.folder, env=self.environment, stdout=out, stderr=err,
                                        stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, check=False).returncode
            except subprocess.TimeoutExpired:
                status = None
            out.seek(0)
            err.seek(0)
            output, remarks = out.read(), err.read()
        end = "does not end" if status is None else f"ends with {status}"
        if is_noted or status not in statuses:
            self.transcript.append(f"$ {text}\n{output}{remarks}# {end} after {time.monotonic() - start:.1f} s\n")
        name = "a block" if "\n" in text else f"`{text[:200]}`"
        for path, contents in self.backups.items():
            if not path.is_file() or path.read_bytes() != contents:
                raise Stuck(f"backup changed: by {name}")
        if status not in statuses:
            raise Stuck(f"step fails: {name} {end}: {' '.join((remarks or output).split())[-300:]}")
        return output
