"""Enqueues the calls of jobs, and follows their tasks."""

import math
import time
from collections.abc import AsyncIterator, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Generic, Optional, TypeVar

from schedd._async.calls import WAIT_MAX, new_request_id
from schedd._async.client import AsyncClient
from schedd._async.runtime import sleep
from schedd._durations import Duration, duration_of
from schedd._errors import SchedulerError
from schedd._jobs.calls import Receipt, Shipment, failure_of
from schedd._jobs.codecs import Misfit
from schedd._jobs.signature import Signature
from schedd._results import TaskUpdate
from schedd.models import GroupProgress, Task, TaskState

R_co = TypeVar("R_co", covariant=True)

# How long a handle waits for the relay to forward its task.
RELAY_SECONDS = 30
PAUSE_SECONDS = 0.1


async def send(client: AsyncClient, shipment: Shipment) -> None:
    """Raises if a task was not created. The others of the shipment are."""
    request_id = shipment.request_id or new_request_id()
    if len(shipment.tasks) == 1:
        task = await client.tasks.create(request_id=request_id, **shipment.tasks[0])
        shipment.receipts[0].task_id, shipment.receipts[0].stage = task.task_id, "created"
        return
    results = await client.tasks.create_many(shipment.tasks, request_id=request_id)
    for receipt, result in zip(shipment.receipts, results):
        receipt.task_id, receipt.stage = result.task_id, "created"
    errors = {at: result.error for at, result in enumerate(results) if result.error is not None}
    for at, error in errors.items():
        count = f"{len(errors)} of {len(results)} jobs were not enqueued"
        message = f"{count}; the first is calls[{at}]: {error.message}"
        metadata = {**error.metadata, "failed": ",".join(map(str, errors))}
        raise replace(error, message=message, metadata=metadata, request_id=request_id)


class AsyncHandle(Generic[R_co]):
    """One enqueued job."""

    def __init__(self, client: AsyncClient, receipt: Receipt, signature: Signature) -> None:
        self._client = client
        self._receipt = receipt
        self._signature = signature

    @property
    def id(self) -> str:
        """Its task's. With `dedupe` or `ordering_key`, empty until the cluster has the task."""
        return self._receipt.task_id

    async def result(self, timeout: Optional[Duration] = None) -> R_co:
        """Waits for what the job returns. Raises JobFailed, or `DEADLINE_EXCEEDED` at `timeout`."""
        seconds = math.inf if timeout is None else duration_of(timeout, "timeout").total_seconds()
        ends = time.monotonic() + seconds
        await self._until_created(min(seconds, RELAY_SECONDS))
        task = await self._until_ended(ends)
        if task.state != "COMPLETED":
            raise failure_of(task)
        try:
            value: R_co = self._signature.result_in(task.result)
        except Misfit as misfit:
            message = f"task {self.id} has completed, but its result cannot be read: {misfit}"
            raise SchedulerError("INVALID_RESULT", message) from None
        return value

    async def cancel(self) -> bool:
        """False if the job had ended, or is gone."""
        await self._until_created(RELAY_SECONDS)
        try:
            # A cancellation answers alike whether it was the first or not.
            if (await self._client.tasks.get(self.id)).end_time is not None:
                return False
            return (await self._client.tasks.cancel(self.id)).task.state == "CANCELLED"
        except SchedulerError as error:
            if error.code != "TASK_NOT_FOUND":
                raise
            return False

    async def progress(self) -> Optional[GroupProgress]:
        """The counts of the jobs that it has started, or else of those that it runs after."""
        await self._until_created(RELAY_SECONDS)
        task = await self._client.tasks.get(self.id)
        return task.started or task.awaited

    async def children(self, states: Sequence[TaskState] = ()) -> AsyncIterator[Task]:
        """The members of its group and the jobs that it has started. `parent.name` tells which."""
        await self._until_created(RELAY_SECONDS)
        async for task in self._client.tasks.list(parent_id=self.id, states=states):
            yield task

    async def watch(self) -> AsyncIterator[TaskUpdate]:
        """Its `state`, `progress` and new log `lines` at each change, until it has ended."""
        await self._until_created(RELAY_SECONDS)
        async for update in self._client.tasks.watch(self.id):
            yield update

    async def _until_ended(self, ends: float) -> Task:
        """Outlasts an outage."""
        while True:
            left = max(0, min(ends - time.monotonic(), WAIT_MAX.total_seconds()))
            try:
                return await self._client.tasks.wait(self.id, timeout=timedelta(seconds=left))
            except SchedulerError as error:
                if error.try_again == "no" or time.monotonic() >= ends:
                    raise
            await sleep(PAUSE_SECONDS)

    async def _until_created(self, seconds: float) -> None:
        if self._receipt.stage == "created":
            return
        if self._receipt.stage == "uncommitted" or not self.id:
            why = "only the relay learns its id" if self._receipt.stage == "in outbox" else ""
            why = why or "its transaction has not been committed, or sending it has failed"
            raise SchedulerError("FAILED_PRECONDITION", f"the job has no task to follow: {why}")
        ends = time.monotonic() + seconds
        while self._receipt.stage != "created":
            try:
                await self._client.tasks.get(self.id)
                self._receipt.stage = "created"
            except SchedulerError as error:
                if error.code != "TASK_NOT_FOUND":
                    raise
                if time.monotonic() >= ends:
                    message = f"task {self.id} has not left the outbox: is the relay running?"
                    raise SchedulerError("DEADLINE_EXCEEDED", message, "yes") from None
                await sleep(PAUSE_SECONDS)
