"""The options of a plan of `assay verify`, read from its text and from its JSON."""
import re
import subprocess
from dataclasses import dataclass, field
from typing import Any

HEADING = re.compile(r"(?:Plan|Option \d+)(?: \((whole|unproven|earlier)(?:, revision (\d+))?\))?: ")
SHARED_HEADING = "After each option:"
SHELL_LINE = re.compile(r"  [^ ]")
# What only the text has: comments, the ends of a block, and the way past the status of a repair.
DECORATION = re.compile(r"^#.*|^\(set -e$|^\)$| \|\| test \$\? = 1$")


@dataclass
class Option:
    """One way to a serving cluster. Without a grade it only prepares, and ends with another `assay verify`."""

    grade: str | None
    revision: int | None
    pieces: list[str] = field(default_factory=list)  # of shell text; each must succeed before the next
    losses: list[str] = field(default_factory=list)  # read from the JSON only

    def commands(self) -> list[str]:
        lines = [DECORATION.sub("", line.strip()) for piece in self.pieces for line in piece.splitlines()]
        return [line for line in lines if line]

    def claim(self) -> str:
        return (self.grade or "no grade") + (f", revision {self.revision}" if self.revision is not None else "")


def options_in_json(plan: Any) -> list[Option]:
    return [Option(option.get("grade"), option.get("revision"), [step["command"] for step in option["steps"]],
                   option["loses"])
            for option in plan["options"]]


def options_in_text(report: str) -> list[Option]:
    options: list[Option] = []
    shared, pieces = list[str](), list[str]()
    for line in report.splitlines():
        if heading := HEADING.match(line):
            options.append(Option(heading[1], int(heading[2]) if heading[2] else None))
            pieces = options[-1].pieces
        elif line == SHARED_HEADING:
            pieces = shared
        elif options and SHELL_LINE.match(line) and not line.startswith("  #"):
            if pieces and not is_complete(pieces[-1]):
                pieces[-1] += "\n" + line[2:]
            else:
                pieces.append(line[2:])
    return [Option(option.grade, option.revision, option.pieces + shared) for option in options]


def is_complete(text: str) -> bool:
    """Whether a shell would run this without asking for another line."""
    return not text.endswith("\\") and subprocess.run(
        ["bash", "-n", "-c", text], capture_output=True, check=False).returncode == 0


def difference(in_text: list[Option], in_json: list[Option]) -> str | None:
    """Returns the first thing in which the two forms of a plan differ."""
    def outline(options: list[Option]) -> list[str]:
        return [*(line for option in options for line in (option.claim(), *option.commands())), "its end"]

    return next((f"the text has `{one}`, the JSON `{other}`"
                 for one, other in zip(outline(in_text), outline(in_json), strict=False) if one != other), None)
