"""Implements `--reload`: runs a worker in a child process, and restarts it when code changes."""

import contextlib
import os
import subprocess
import sys
import threading
from collections.abc import Sequence

from schedd._worker.signals import on_stop_signals

VARIABLE = "SCHEDD_RELOADED"
SCAN_SECONDS = 0.5


def is_reloaded() -> bool:
    """Returns whether this process is the child that `run_with_reloads` has started."""
    return VARIABLE in os.environ


def run_with_reloads(command: Sequence[str]) -> None:
    """Runs `command`. If it exits, as after a syntax error, it is restarted at the next change."""
    stopped = threading.Event()
    with on_stop_signals(stopped.set):
        while not stopped.is_set():
            sources = _scan_sources()
            with subprocess.Popen(command, env={**os.environ, VARIABLE: "1"}) as child:
                while not stopped.wait(SCAN_SECONDS) and _scan_sources() == sources:
                    pass
                if not stopped.is_set():
                    print("the code has changed: restarting the worker", file=sys.stderr)
                child.terminate()


def _scan_sources() -> dict[str, int]:
    """Returns the modification time of each of the project's .py files, by path."""
    times = {}
    for folder, folders, files in os.walk("."):
        skipped = ("node_modules", "site-packages", "__pycache__")
        folders[:] = [name for name in folders if name[0] != "." and name not in skipped]
        for path in (os.path.join(folder, name) for name in files if name.endswith(".py")):
            with contextlib.suppress(OSError):
                times[path] = os.stat(path).st_mtime_ns
    return times
