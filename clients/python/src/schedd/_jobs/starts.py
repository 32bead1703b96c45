"""The children that an attempt starts. It succeeds only if all its starts have (CLIENT-24)."""

import re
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
            self._names: dict[str, object] = starts[0]._names if starts else {}
            self.children = Children(members, f"{len(starts)}." if starts else "", self._names)
            starts.append(self)
        if self.policy != starts[0].policy:
            fix = "give each start the same, or make each a group with next"
            why = f"all that a job starts has one tolerate and one timeout: {fix}"
            self.error = InvalidGroup(why)
            raise self.error

    def __enter__(self) -> None:
        pass

    def __exit__(self, _: object, error: Optional[BaseException], __: object) -> None:
        if error is not None:
            # The attempt fails anyway. A handler that repeats this start must not make that final.
            self._names.clear()
        if isinstance(error, SchedulerError) and _is_never_valid(error):
            self.error = InvalidGroup(error.message)
            raise self.error from error
        if error is None or isinstance(error, Exception):
            self.error = error


_lock = threading.Lock()
_GROUP_FIELD = re.compile(r"children\[|members\[|policy\b|if_exists$")
# An operator can create the queue, secret or connection, or allow a larger payload.
_MENDABLE_FIELD = re.compile(r"\]\.task\.(queue|target|callbacks|payload)\b")


def _is_never_valid(error: SchedulerError) -> bool:
    return "rule" in error.metadata or any(
        _GROUP_FIELD.match(one.field) and not _MENDABLE_FIELD.search(one.field)
        for one in error.violations
    )


def check_starts(task: WorkerTask) -> None:
    """Called when the handler has returned."""
    for start in task._starts:
        if start.error is not None:
            raise start.error
