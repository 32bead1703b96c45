# Generated from _async/handles.py by `npm run generate`; do not edit.
"""Creates the tasks of enqueued jobs, and provides the handles that follow those tasks."""

import contextlib
import math
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

from schedd import _celery_names
from schedd._sync.calls import WAIT_MAX, new_request_id
from schedd._sync.client import Client
from schedd._blocking import sleep
from schedd._clock import monotonic
from schedd._durations import Duration, parse_duration
from schedd._errors import SchedulerError, invalid_argument
from schedd._jobs.calls import Receipt, Submission, WorkerTraceback, build_job_failure, job_name_of
from schedd._jobs.codecs import TypeMismatch, build_codec
from schedd._jobs.signature import Signature
from schedd._results import Progress, TaskUpdate
from schedd._values.json_text import parse_json, serialize_json
from schedd.models import GroupProgress, SignalOutcome, Task, TaskState

# How long a handle waits for the outbox relay to forward its task to the cluster.
RELAY_SECONDS = 30
PAUSE_SECONDS = 0.1


def send(client: Client, submission: Submission) -> None:
    """Creates the tasks and fills in their receipts. If one fails, the others remain created."""
    request_id = submission.request_id or new_request_id()
    if len(submission.tasks) == 1:
        task = client.tasks.create(request_id=request_id, **submission.tasks[0])
        # A server that does not know the job returns whichever task has the id or the key.
        job = submission.tasks[0].get("worker", "")
        if task.existing and job_name_of(task) != job:
            raise _build_clash("TASK_EXISTS", task, job)
        submission.receipts[0].task_id, submission.receipts[0].stage = task.task_id, "created"
        submission.receipts[0].create_time = task.create_time
        return
    results = client.tasks.create_many(submission.tasks, request_id=request_id)
    if client._calls.create_own_queues([one.error for one in results if one.error], set()):
        # With the same request id, only the tasks that were refused are created.
        results = client.tasks.create_many(submission.tasks, request_id=request_id)
    for receipt, result in zip(submission.receipts, results, strict=False):
        receipt.task_id, receipt.stage = result.task_id, "created"
    errors = {at: result.error for at, result in enumerate(results) if result.error is not None}
    for at, error in errors.items():
        count = f"{len(errors)} of {len(results)} jobs were not enqueued"
        message = f"{count}; the first is calls[{at}]: {error.message}"
        metadata = {**error.metadata, "failed": ",".join(map(str, errors))}
        raise replace(error, message=message, metadata=metadata, request_id=request_id)


def _build_clash(code: str, task: Task, job: str) -> SchedulerError:
    holder = job_name_of(task)
    owner = f"the job {holder}" if holder else "no job"
    message = f"the task {task.task_id} belongs to {owner}, not to {job}"
    return SchedulerError(code, message, metadata={"job": holder})


class Handle[R]:
    """A reference to one enqueued job."""

    if not TYPE_CHECKING:
        __getattr__ = _celery_names.build_getattr(_celery_names.HANDLE)

    def __init__(self, client: Client, receipt: Receipt, signature: Signature) -> None:
        self._client = client
        self._receipt = receipt
        self._signature = signature

    @property
    def id(self) -> str:
        """The task's id. With `dedupe` or `ordering_key` it is empty until the task exists."""
        return self._receipt.task_id

    def result(self, timeout: Duration | None = None) -> R:
        """Waits for the job's result. Raises JobFailed, or `DEADLINE_EXCEEDED` after `timeout`."""
        seconds = (
            math.inf if timeout is None else parse_duration(timeout, "timeout").total_seconds()
        )
        ends = monotonic() + seconds
        self._wait_until_created(min(seconds, RELAY_SECONDS))
        task = self._check_job(self._wait_until_ended(ends))
        if task.state != "COMPLETED":
            raise build_job_failure(task) from self._read_traceback(task)
        try:
            value: R = self._signature.decode_result(task.result)
        except TypeMismatch as mismatch:
            message = f"task {self.id} has completed, but its result cannot be read: {mismatch}"
            raise SchedulerError("INVALID_RESULT", message) from None
        return value

    def state(self) -> TaskState:
        """Returns the job's current state, such as "RUNNING" or "COMPLETED"."""
        return (self._read()).state

    def cancel(self) -> bool:
        """Cancels the job, even if it has failed, so that no redrive runs it.

        Returns False if it had ended in another way or no longer exists.
        """
        try:
            # The response to a cancellation does not say whether the task was already cancelled, so
            # read the task first.
            task = self._read()
            if task.end_time is not None and task.state != "FAILED":
                return False
            return (self._client.tasks.cancel(self.id)).task.state == "CANCELLED"
        except SchedulerError as error:
            if error.code != "TASK_NOT_FOUND":
                raise
            return False

    def signal(
        self, name: str, value: object = True, value_type: object = None
    ) -> SignalOutcome:
        """Gives a value to the job's `step.wait_for(name)`, even if the job has yet to reach that.

        The value is checked against `value_type`, which is by default its own class. The first
        signal of a name is "DELIVERED", and later ones are "REPEATED". After the wait's timeout or
        the job's end, it is "TOO_LATE". A job that has died of the timeout may still accept it.
        The warning REDRIVE_NEEDED then comes with "DELIVERED".
        """
        try:
            codec = build_codec(value_type or type(value), is_result=True)
            text = serialize_json(codec.dump(value, ""))
            codec.load(parse_json(text), "")
        except (TypeError, TypeMismatch) as error:
            raise invalid_argument("value", f"does not fit: {error}") from None
        self._read()
        return self._client.tasks.signal(self.id, name, text.decode())

    def progress(self) -> GroupProgress | None:
        """Counts the jobs that this job has started or, if there are none, that it waits for.

        For the handler's own report, see `reported_progress`.
        """
        task = self._read()
        return task.started or task.awaited

    def reported_progress(self) -> Progress | None:
        """Returns the progress of the running attempt, if it has reported any."""
        return TaskUpdate(self._read()).progress

    def children(self, states: Sequence[TaskState] = ()) -> Iterator[Task]:
        """Yields the members of this job's group and the jobs that it has started.

        Each task's `parent.name` is its name within the group.
        """
        self._wait_until_created(RELAY_SECONDS)
        for task in self._client.tasks.list(parent_id=self.id, states=states):
            yield task

    def watch(self) -> Iterator[TaskUpdate]:
        """Yields the job's `state`, `progress` and new log `lines` until the job has ended."""
        self._wait_until_created(RELAY_SECONDS)
        for update in self._client.tasks.watch(self.id):
            self._check_job(update.task)
            yield update

    def _read(self) -> Task:
        self._wait_until_created(RELAY_SECONDS)
        return self._check_job(self._client.tasks.get(self.id))

    def _read_traceback(self, task: Task) -> WorkerTraceback | None:
        """Reads the last attempt's traceback. The failure is raised without it if that fails."""
        if task.last_error is not None and task.last_error.error_type:
            with contextlib.suppress(SchedulerError):
                for attempt in self._client.tasks.attempts(self.id):
                    stack = attempt.error.stack.rstrip() if attempt.error else ""
                    return WorkerTraceback(f"\n{stack}") if stack else None
        return None

    def _check_job(self, task: Task) -> Task:
        """Refuses the task of another job, whose outcome must never pass for this job's."""
        if job_name_of(task) != self._signature.name:
            raise _build_clash("FAILED_PRECONDITION", task, self._signature.name)
        return task

    def _wait_until_ended(self, ends: float) -> Task:
        """Waits for the task to end, and keeps trying while the cluster is unavailable."""
        watch = self._client._calls.watch_result
        longest = WAIT_MAX.total_seconds() if watch is None else PAUSE_SECONDS
        while True:
            left = max(0, min(ends - monotonic(), longest))
            task = None
            try:
                task = self._client.tasks.wait(self.id, timeout=timedelta(seconds=left))
            except SchedulerError as error:
                if error.try_again == "no" or monotonic() >= ends:
                    raise
            if watch is not None:
                watch(task, ends < math.inf)
            if task is not None:
                return task
            sleep(PAUSE_SECONDS)

    def _wait_until_created(self, seconds: float) -> None:
        if self._receipt.stage == "created":
            return
        if self._receipt.stage == "uncommitted" or not self.id:
            why = "only the relay learns its id" if self._receipt.stage == "in outbox" else ""
            why = why or "its transaction has not been committed, or sending it has failed"
            raise SchedulerError("FAILED_PRECONDITION", f"the job has no task to follow: {why}")
        ends = monotonic() + seconds
        while self._receipt.stage != "created":
            try:
                self._client.tasks.get(self.id)
                self._receipt.stage = "created"
            except SchedulerError as error:
                if error.code != "TASK_NOT_FOUND":
                    raise
                if monotonic() >= ends:
                    message = f"task {self.id} has not left the outbox: is the relay running?"
                    raise SchedulerError("DEADLINE_EXCEEDED", message, "yes") from None
                sleep(PAUSE_SECONDS)
