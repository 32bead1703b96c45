"""The children that an attempt starts. It succeeds only if all its starts have (CLIENT-24)."""

import threading
from typing import Optional, Union

from schedd._errors import SchedulerError
from schedd._jobs.groups import All, Children, Member
from schedd._outcomes import NonRetryableError
from schedd._worker.task import WorkerTask


class InvalidGroup(NonRetryableError):
    """What a job starts breaks a rule of groups, which no retry would change."""


class Start:
    """One call of `start_jobs`. Its children are sent inside `with`."""

    def __init__(self, task: WorkerTask, what: Union[All, Member]) -> None:
        members = what if isinstance(what, All) else All([what])
        self.policy = members._policy
        self.error: Optional[Exception] = RuntimeError("start_jobs has not finished: wait for it")
        with _lock:
            starts = task._starts
            self.children = Children(members, f"{len(starts)}." if starts else "")
            starts.append(self)
        if self.policy != starts[0].policy:
            fix = "give each start the same, or make each a group with next"
            why = f"all that a job starts has one tolerate and one timeout: {fix}"
            self.error = InvalidGroup(why)
            raise self.error

    def __enter__(self) -> None:
        pass

    def __exit__(self, _: object, error: Optional[BaseException], __: object) -> None:
        if isinstance(error, SchedulerError) and "rule" in error.metadata:
            self.error = InvalidGroup(error.message)
            raise self.error from error
        if error is None or isinstance(error, Exception):
            self.error = error


_lock = threading.Lock()


def check_starts(task: WorkerTask) -> None:
    """Called when the handler has returned."""
    for start in task._starts:
        if start.error is not None:
            raise start.error
