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
LINE_COUNT_MAX = 30
STARTER = 'while IFS= read -r line; do echo "$line"; [[ $line != "  etcd "* ]] || eval "nohup $line >>etcd.log 2>&1 </dev/null &"; done'


class Stuck(Exception):
    """The operator would have to guess, or has been harmed. The text begins with the name of the rule."""


class NoPlan(Stuck):
    """There is no option to follow."""


class Operator:
    """Follows a plan in one folder. The servers that it starts go on running."""

    def __init__(self, folder: Path, programs: list[Path], backups: list[Path], turn: int) -> None:
        """Every second turn runs the one command of the report. The others take the steps of `-v` and of the JSON."""
        self.folder, self.runs_command, self.reads_text = folder, turn % 2 == 0, turn % 4 == 1
        self.choice = 0 if self.runs_command else turn // 4
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ETCD")}
        self.environment["PATH"] = os.pathsep.join([*map(str, programs), os.environ["PATH"]])
        self.environment["XDG_STATE_HOME"] = str(folder.resolve() / "state")
        self.backups = {path: path.read_bytes() for path in backups}
        self.transcript, self.situations, self.command_count = list[str](), list[str](), 0
        self.offers = list[Option]()  # of the last plan

    def recover(self, verify: str) -> Option:
        """Returns the option that it has followed to the end."""
        for _ in range(1 + PREPARATION_COUNT_MAX):
            option = self.choose(verify)
            if self.runs_command and option.grade:
                self.command_count += 1
                self.run_printed_command(verify)
                return option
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

    def run_printed_command(self, verify: str) -> None:
        """Runs `assay recover` as the short report has it, and starts each member that it asks for."""
        report = self.type(verify, VERIFY_STATUSES).splitlines()
        commands = [line.strip() for line in report if line.startswith("  assay recover ")]
        if len(report) > LINE_COUNT_MAX or not commands:
            raise Stuck(f"no command: {len(report)} lines, and {len(commands)} with `assay recover`")
        self.type(f"{commands[0]} --yes | {STARTER}; exit ${{PIPESTATUS[0]}}", (1,))

    def choose(self, verify: str) -> Option:
        in_text = plans.options_in_text(self.type(verify.replace("assay verify", "assay verify -v", 1), VERIFY_STATUSES))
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
