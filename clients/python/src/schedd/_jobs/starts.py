"""Tracks the `start_jobs` calls of an attempt.

The attempt succeeds only if all of them have, even if the handler catches their errors. Otherwise
the job would complete with only some of its children (CLIENT-24).
"""

import re
import threading

from schedd._errors import SchedulerError
from schedd._jobs.groups import All, Children, Member
from schedd._outcomes import NonRetryableError
from schedd._worker.output import running_step
from schedd._worker.task import WorkerTask


class InvalidGroup(NonRetryableError):
    """The jobs that a job starts break a rule of groups, so a retry would fail as well."""


class Start:
    """One call of `start_jobs`. Send its children inside a `with` block, which records errors."""

    def __init__(self, task: WorkerTask, what: All | Member) -> None:
        # Starts are numbered. A later attempt skips a stored step, so the next start would get this
        # one's number, and its children would be mistaken for those that exist.
        step = running_step.get()
        if step is not None and task._steps is not None and step._owner is task._steps:
            raise InvalidGroup("a step cannot start children: call start_jobs outside the step")
        members = what if isinstance(what, All) else All([what])
        self.policy = members._policy
        self.error: Exception | None = RuntimeError("start_jobs has not finished: wait for it")
        with _lock:
            starts = task._starts
            self._names: dict[str, object] = starts[0]._names if starts else {}
            self.children = Children(members, f"{len(starts)}." if starts else "", self._names)
            starts.append(self)
        if self.policy != starts[0].policy:
            fix = "use the same values in each start, or make each a group with next"
            why = f"all that a job starts has one tolerate and one timeout: {fix}"
            self.error = InvalidGroup(why)
            raise self.error

    def __enter__(self) -> None:
        pass

    def __exit__(self, _: object, error: BaseException | None, __: object) -> None:
        if error is not None:
            # The attempt will fail and be retried. Forget the names, or a handler that repeats this
            # start would get a duplicate-name error, which would make the failure permanent.
            self._names.clear()
        if isinstance(error, SchedulerError) and _is_never_valid(error):
            self.error = InvalidGroup(error.message)
            raise self.error from error
        if error is None or isinstance(error, Exception):
            self.error = error


_lock = threading.Lock()
_GROUP_FIELD = re.compile(r"children\[|members\[|policy\b|if_exists$")
# Errors in these fields are retried, because an operator can fix them by creating the queue, secret
# or connection, or by allowing larger payloads.
_FIXABLE_FIELD = re.compile(r"\]\.task\.(queue|target|callbacks|payload)\b")


def _is_never_valid(error: SchedulerError) -> bool:
    return "rule" in error.metadata or any(
        _GROUP_FIELD.match(one.field) and not _FIXABLE_FIELD.search(one.field)
        for one in error.violations
    )


def is_start_deferred(task: WorkerTask) -> bool:
    """Returns whether a start must be left to the next pass, because this one has deferred a step.

    The halted branch of `gather` may start children too. A later branch would take the number of
    that start, so that the next pass would run its children twice, and the others never.
    """
    is_outside_steps = task._steps is not None and running_step.get() is None
    return is_outside_steps and task._steps.find_own().plans.has_deferred_step


def check_starts(task: WorkerTask) -> None:
    """Raises the error of the first failed start. It is called after the handler has returned."""
    for start in task._starts:
        if start.error is not None:
            raise start.error
