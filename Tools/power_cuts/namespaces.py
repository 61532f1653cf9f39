"""Calls a function where it has loopback, the processes and the mounts to itself.

So several clusters use the same ports at once, and every server ends with the call, whoever has started it.
"""
import pickle
import subprocess
import sys
import tempfile
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

Result = TypeVar("Result")

UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
# The shell stays as process 1, and reaps the servers that have lost their parent.
INIT = ["bash", "-c", 'ip link set lo up && "$@"; exit', "init"]


class CannotIsolate(Exception):
    """The kernel does not make the namespaces."""


def call(function: Callable[..., Result], *arguments: Any, **named: Any) -> Result:
    """Returns what the function returns, and raises what it raises."""
    trial = subprocess.run([*UNSHARE, *INIT, "true"], capture_output=True, text=True, check=False)
    if trial.returncode != 0:
        raise CannotIsolate(f"cannot make namespaces: {trial.stderr.strip()}")
    with tempfile.NamedTemporaryFile(prefix="powercuts.") as file:
        letter = Path(file.name)
        letter.write_bytes(pickle.dumps(partial(function, *arguments, **named)))
        subprocess.run([*UNSHARE, *INIT, sys.executable, "-B", "-m", __name__, letter],
                       cwd=Path(__file__).parent.parent, check=True)
        result: Result | BaseException = pickle.loads(letter.read_bytes())
    if isinstance(result, BaseException):
        raise result
    return result


def answer(letter: Path) -> None:
    """Replaces the call in a file with its result."""
    try:
        result = pickle.loads(letter.read_bytes())()
    except Exception as error:  # noqa: BLE001
        error.add_note(traceback.format_exc())
        result = error
    letter.write_bytes(pickle.dumps(result))


if __name__ == "__main__":
    answer(Path(sys.argv[1]))
