"""Notices that a reload has started an application again while its earlier version still runs.

That happens when a notebook's cell is run twice, or after `importlib.reload`. Both workers then
take jobs, so a developer sees old and new code in turn. The earlier worker is not stopped, because
a program may run two versions on purpose, as a test of a deploy does.
"""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from schedd._callbacks import get_logger

RELOAD_TEXT = (
    "another application of this name already runs the job %s in this process, as after a hot "
    "reload, so old and new handlers take jobs in turn: stop the earlier worker before you start "
    "this one, or restart the process"
)

logger = get_logger("schedd.app")


@dataclass(frozen=True, eq=False)
class RunningJobs:
    app: object
    """The App. A reload creates a new one."""
    place: object
    """Identifies the cluster, the namespace and the application's name."""
    jobs: Sequence[str]


_running: set[RunningJobs] = set()


@contextlib.contextmanager
def register_running(own: RunningJobs) -> Iterator[None]:
    """Lists the jobs as running, and warns if another application runs them already."""
    others = [one for one in _running.copy() if one.place == own.place and one.app is not own.app]
    if shared := [job for one in others for job in one.jobs if job in own.jobs]:
        logger.warning(RELOAD_TEXT, shared[0])
    _running.add(own)
    try:
        yield
    finally:
        _running.discard(own)
