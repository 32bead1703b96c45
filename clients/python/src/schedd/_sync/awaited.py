# Generated from _async/awaited.py by `npm run generate`; do not edit.
"""The members or predecessors that a job has waited for, read under its lease."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, TypeVar

from schedd._sync.client import Client
from schedd._jobs.calls import MemberFailure, MemberResult
from schedd._jobs.codecs import Misfit
from schedd._jobs.signature import InvalidResult
from schedd._worker.task import WorkerTask
from schedd.models import AttemptError, AwaitedTask, GroupProgress

if TYPE_CHECKING:
    from schedd._jobs.job import Job

R = TypeVar("R")


class AwaitedJobs:
    """All counts are 0 for a job that has waited for nothing."""

    def __init__(self, client: Client, task: WorkerTask) -> None:
        counts = task.record.awaited or GroupProgress()
        self.total: int = counts.total_count
        self.completed: int = counts.completed_count
        self.failed: int = counts.failed_count
        self.cancelled: int = counts.cancelled_count
        """With those that have expired."""
        self.unfinished: int = counts.unfinished_count
        """0, unless an operator has ended the wait, or has redriven a member since."""
        self._groups = client.groups
        self._task = task

    def results(self, job: Job[..., R]) -> Iterator[MemberResult[R]]:
        """The completed members of that job, in their order, checked by its annotations."""
        for one in self._groups.awaited(self._task, states=["COMPLETED"]):
            if one.handler == job.name:
                what = f'the input of "{one.name}"'
                arguments = job._definition.signature.arguments_in(one.payload, what).arguments
                yield MemberResult(one.name, one.task_id, arguments, _result_of(job, one))

    def result(self, job: Job[..., R], name: str) -> R:
        """Of one member, which has to be completed. It reads through those before it."""
        for one in self._groups.awaited(self._task):
            if (one.name, one.handler) == (name, job.name):
                return _result_of(job, one)
        raise InvalidResult(f'this job has waited for no {job.name} named "{name}"')

    def failures(self) -> Iterator[MemberFailure]:
        """The members that have failed, expired or been cancelled."""
        failed = self._groups.awaited(self._task, states=["FAILED", "EXPIRED", "CANCELLED"])
        for one in failed:
            error = one.last_error or AttemptError()
            how = (one.state, one.end_reason, error.message, error.error_type)
            yield MemberFailure(one.name, one.task_id, one.handler, *how)


def _result_of(job: Job[..., R], one: AwaitedTask) -> R:
    if one.state != "COMPLETED":
        raise InvalidResult(f'"{one.name}" is {one.state}, and has no result')
    try:
        result: R = job._definition.signature.result_in(one.result)
    except Misfit as misfit:
        raise InvalidResult(f'the result of "{one.name}" cannot be read: {misfit}') from None
    return result
