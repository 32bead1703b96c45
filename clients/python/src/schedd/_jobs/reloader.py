"""For development: runs a worker in a child process, and replaces it when the code changes."""

import contextlib
import os
import subprocess
import sys
import threading
from collections.abc import Sequence

from schedd._worker.signals import on_stop_signals

VARIABLE = "SCHEDD_RELOADED"
LOOK_SECONDS = 0.5


def is_reloaded() -> bool:
    """This process is the child."""
    return VARIABLE in os.environ


def run_with_reloads(command: Sequence[str]) -> None:
    """A child that ends by itself, as for a syntax error, is started again at the next change."""
    stopped = threading.Event()
    with on_stop_signals(stopped.set):
        while not stopped.is_set():
            sources = _sources()
            with subprocess.Popen(command, env={**os.environ, VARIABLE: "1"}) as child:
                while not stopped.wait(LOOK_SECONDS) and _sources() == sources:
                    pass
                if not stopped.is_set():
                    print("the code has changed: restarting the worker", file=sys.stderr)
                child.terminate()


def _sources() -> dict[str, int]:
    """When each .py file below the working directory was changed, but for installed ones."""
    times = {}
    for folder, folders, files in os.walk("."):
        skipped = ("node_modules", "site-packages", "__pycache__")
        folders[:] = [name for name in folders if name[0] != "." and name not in skipped]
        for path in (os.path.join(folder, name) for name in files if name.endswith(".py")):
            with contextlib.suppress(OSError):
                times[path] = os.stat(path).st_mtime_ns
    return times
