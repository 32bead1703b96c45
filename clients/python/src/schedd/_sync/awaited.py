# Generated from _async/awaited.py by `npm run generate`; do not edit.
"""Lets a running job read the results of the jobs that it has waited for."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, NoReturn

from schedd._sync.client import Client
from schedd._jobs.calls import MemberFailure, MemberResult
from schedd._jobs.chained_input import CHAINED
from schedd._jobs.codecs import TypeMismatch
from schedd._jobs.signature import InvalidPayload, InvalidResult
from schedd._worker.task import WorkerTask
from schedd.models import AttemptError, AwaitedTask, GroupProgress

if TYPE_CHECKING:
    from schedd._jobs.job import Job


class AwaitedJobs:
    """The members of a job's group, or the jobs that it was set to run after.

    All counts are 0 if the job did not wait for other jobs.
    """

    def __init__(self, client: Client, task: WorkerTask) -> None:
        counts = task.record.awaited or GroupProgress()
        self.total: int = counts.total_count
        self.completed: int = counts.completed_count
        self.failed: int = counts.failed_count
        self.cancelled: int = counts.cancelled_count
        """The number of cancelled members, including expired ones."""
        self.unfinished: int = counts.unfinished_count
        """This is 0 unless an operator ended the wait early or has redriven a member since."""
        self._groups = client.groups
        self._task = task

    def results[R](self, job: Job[..., R]) -> Iterator[MemberResult[R]]:
        """Yields the completed members that ran `job`, in order, decoded by its annotations."""
        for one in self._groups.awaited(self._task, states=["COMPLETED"]):
            if one.handler == job.name:
                arguments = _decode_arguments(job, one)
                yield MemberResult(one.name, one.task_id, arguments, _decode_result(job, one))

    def result[R](self, job: Job[..., R], name: str) -> R:
        """Returns the result of one member, which must have completed.

        This scans the members in order, so use `results` to read many of them.
        """
        for one in self._groups.awaited(self._task):
            if (one.name, one.handler) == (name, job.name):
                return _decode_result(job, one)
        raise InvalidResult(f'this job has waited for no {job.name} named "{name}"')

    def failures(self) -> Iterator[MemberFailure]:
        """Yields the members that have failed, expired or been cancelled."""
        failed = self._groups.awaited(self._task, states=["FAILED", "EXPIRED", "CANCELLED"])
        for one in failed:
            error = one.last_error or AttemptError()
            how = (one.state, one.end_reason, error.message, error.error_type)
            yield MemberFailure(one.name, one.task_id, one.handler, *how)


def _decode_arguments[R](job: Job[..., R], one: AwaitedTask) -> Mapping[str, object]:
    # A step of a chain does not store its input, which is the result of another task.
    if one.content_type == CHAINED:
        return {}
    what = f'the input of "{one.name}"'
    try:
        return job._definition.signature.decode_arguments(one.payload, what).arguments
    except InvalidPayload:
        raise
    except Exception as error:
        return _LostArguments(error)


class _LostArguments(Mapping[str, object]):
    """Stands for arguments whose constructor now raises, as when the member has removed its file.

    Only a job that reads them gets the error. Most need only the result.
    """

    def __init__(self, error: Exception) -> None:
        self._error = error

    def _fail(self, *_: object) -> NoReturn:
        raise self._error

    __getitem__ = __iter__ = __len__ = _fail


def _decode_result[R](job: Job[..., R], one: AwaitedTask) -> R:
    if one.state != "COMPLETED":
        raise InvalidResult(f'"{one.name}" is {one.state}, and has no result')
    try:
        result: R = job._definition.signature.decode_result(one.result)
    except TypeMismatch as mismatch:
        raise InvalidResult(f'the result of "{one.name}" cannot be read: {mismatch}') from None
    return result
