"""`client.tasks`: creating, reading and changing tasks."""

import builtins
from collections.abc import AsyncIterator, Iterable, Sequence
from datetime import datetime, timedelta
from typing import Unpack

from schedd._async.batches import AsyncBatches
from schedd._async.calls import AsyncCalls, new_request_id, split_into_polls, view
from schedd._batch import build_task_items, encode_new_task
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskChanges, TaskFields
from schedd._inputs import build_update_mask, encode_filter, encode_task
from schedd._results import BatchResult, CreatedTask, TaskChange, TaskCount, TaskUpdate
from schedd._retries import escape_id
from schedd._wire import Json, decode, encode
from schedd.models import (
    Attempt,
    Explanation,
    JobStep,
    LogLine,
    SignalOutcome,
    Task,
    TaskFilter,
    TaskResult,
    TaskState,
)


class AsyncTasks:
    """The calls for tasks. A write can safely be repeated with the same `request_id`.

    A change with an `etag` fails with `VERSION_MISMATCH` if the task has changed since it was read.
    """

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    async def create(
        self, *, request_id: str | None = None, **fields: Unpack[TaskFields]
    ) -> CreatedTask:
        """Creates a task, and returns once a majority of replicas has it on disk.

        Like every write, it returns the task without payload, metadata and headers. Use `get` to
        read those.
        """
        body = {"task": encode_new_task(fields)}
        answer = await self._calls.write(self._calls.path("tasks"), body, request_id)
        task = answer.get("task")
        return decode(CreatedTask, task and {**task, "existing": answer.get("existing")})

    async def create_many(
        self, tasks: Iterable[TaskFields], *, request_id: str | None = None
    ) -> builtins.list[BatchResult]:
        """Creates any number of tasks, in batches that each have the client's timeout.

        A refused task does not raise, so check the `error` of each result. To repeat the call,
        give the same `request_id` and the same tasks in the same order. If the cluster is
        overloaded, the call returns up to five seconds after its tasks are stored.
        """
        request_id = request_id or new_request_id()
        items = build_task_items(tasks, request_id)
        await AsyncBatches(self._calls, "task", {}).create(items, request_id)
        return [BatchResult(item.id, item.existing, item.error) for item in items]

    async def get(self, task_id: str) -> Task:
        """Returns the task with its payload and result."""
        return decode(Task, (await self._calls.read(self._path(task_id))).get("task"))

    def list(
        self, *, full: bool = False, page_size: int = 100, **where: Unpack[TaskFilter]
    ) -> AsyncIterator[Task]:
        """Yields all matching tasks, page by page. `full` includes payloads and results."""
        fields = {"filter": encode_filter(TaskFilter, where), "view": view(full)}
        path = self._calls.path("tasks")
        return self._calls.items(path, {**fields, "pageSize": page_size}, "tasks", Task)

    async def count(self, **where: Unpack[TaskFilter]) -> TaskCount:
        """Counts the matching tasks, in total and by state."""
        fields = {"filter": encode_filter(TaskFilter, where)}
        answer = await self._calls.read(self._calls.path("tasks:count"), fields)
        by_state = {
            str(one["state"]).removeprefix("TASK_STATE_"): int(one.get("count", 0))
            for one in answer.get("byState", ())
        }
        return decode(TaskCount, {"count": 0, "lowerBound": False, **answer, "byState": by_state})

    async def wait(
        self,
        task_id: str,
        *,
        timeout: timedelta = timedelta(seconds=30),
        states: Sequence[TaskState] = (),
    ) -> Task:
        """Waits until the task has ended or is in one of `states`, and returns the task.

        Raises `DEADLINE_EXCEEDED` after `timeout`.
        """
        fields = {"states": encode(Sequence[TaskState], states, "states")}
        for seconds, ends in split_into_polls(timeout):
            answer = await self._calls.poll(f"{self._path(task_id)}:wait", fields, seconds, ends)
            task = decode(Task, answer.get("task"))
            if not answer.get("timedOut"):
                return task
        message = f"task {task_id} is still {task.state}"
        raise SchedulerError("DEADLINE_EXCEEDED", message, "yes", answered=True)

    async def result(self, task_id: str) -> TaskResult:
        """Returns the result of a completed task."""
        answer = await self._calls.read(f"{self._path(task_id)}/result")
        return decode(TaskResult, answer.get("result", {}))

    def attempts(self, task_id: str) -> AsyncIterator[Attempt]:
        """Yields the task's retained attempts, newest first."""
        path = f"{self._path(task_id)}/attempts"
        return self._calls.items(path, {"view": view(True)}, "attempts", Attempt)

    def steps(self, task_id: str) -> AsyncIterator[JobStep]:
        """Yields the steps that a job has stored, in the order in which they began."""
        path = f"{self._path(task_id)}/steps"
        return self._calls.items(path, {"view": view(True)}, "steps", JobStep)

    async def log(self, task_id: str, *, follow: bool = False) -> AsyncIterator[LogLine]:
        """Yields the handler's log, oldest first. With `follow`, it continues to the task's end."""
        async for update in self.watch(task_id):
            for line in update.lines:
                yield line
            if not follow:
                return

    async def watch(self, task_id: str) -> AsyncIterator[TaskUpdate]:
        """Yields the task's state, progress and log now and at each change, until it has ended.

        The task comes without its payload, metadata and result, which `get` returns.
        """
        path = f"{self._path(task_id)}/log"
        fields: Json = {}
        seen = None
        while True:
            answer = await (self._calls.follow(path, fields) if fields else self._calls.read(path))
            update = decode(TaskUpdate, answer)
            if update.lines or update.ended or seen != (update.state, update.progress):
                yield update
            if update.ended:
                return
            seen = (update.state, update.progress)
            fields = {"cursor": answer.get("cursor")}

    async def explain(self, task_id: str) -> builtins.list[Explanation]:
        """Returns the reasons why the task has or has not run."""
        answer = await self._calls.read(f"{self._path(task_id)}:explain")
        return [decode(Explanation, one) for one in answer.get("explanations", ())]

    async def update(
        self,
        task_id: str,
        *,
        etag: str | None = None,
        request_id: str | None = None,
        new_idempotency_key: bool = False,
        **changes: Unpack[TaskChanges],
    ) -> TaskChange:
        """Changes the given fields, also inside policies. None clears any field except the time.

        With `new_idempotency_key`, a receiver does not drop the task as a repeat.
        """
        # Clearing the time would make the task due at once. A variable that is None by mistake must
        # not make a task run early.
        timeless = [key for key in ("at", "delay") if key in changes and changes.get(key) is None]
        if timeless and changes.get("at") is None and changes.get("delay") is None:
            raise invalid_argument(timeless[0], "is None: give a time, leave it out, or call run")
        task = encode_task(TaskChanges, changes)
        mask = None if new_idempotency_key and not task else build_update_mask(task)
        body: Json = {"task": {**task, "etag": etag}, "updateMask": mask}
        body["newIdempotencyKey"] = new_idempotency_key
        answer = await self._calls.write(self._path(task_id), body, request_id, "PATCH")
        return decode(TaskChange, answer)

    async def reschedule(
        self,
        task_id: str,
        *,
        at: datetime | None = None,
        delay: timedelta | None = None,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> TaskChange:
        """Moves the task to `at`, or to `delay` from now."""
        body = {**encode_task(TaskChanges, {"at": at, "delay": delay}), "etag": etag}
        return decode(TaskChange, await self._post_action(task_id, "reschedule", body, request_id))

    async def cancel(
        self,
        task_id: str,
        *,
        reason: str | None = None,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> TaskChange:
        """Cancels an unfinished task or a dead letter. No attempt starts after this returns."""
        body = {"reason": reason, "etag": etag}
        return decode(TaskChange, await self._post_action(task_id, "cancel", body, request_id))

    async def run(
        self, task_id: str, *, etag: str | None = None, request_id: str | None = None
    ) -> Task:
        """Makes a waiting task due now."""
        answer = await self._post_action(task_id, "run", {"etag": etag}, request_id)
        return decode(Task, answer.get("task"))

    async def signal(
        self, task_id: str, name: str, json: str, *, request_id: str | None = None
    ) -> SignalOutcome:
        """Gives a job's step `name` its result as JSON text. A job's handle takes a value."""
        fields = {"name": name, "value": json}
        answer = await self._post_action(task_id, "signal", fields, request_id)
        outcome: SignalOutcome = answer["outcome"].removeprefix("SIGNAL_OUTCOME_")
        return outcome

    async def retry(
        self,
        task_id: str,
        *,
        at: datetime | None = None,
        etag: str | None = None,
        force: bool = False,
        request_id: str | None = None,
    ) -> Task:
        """Restarts a failed task. If that is known to be harmful, it needs `force`."""
        body = {"scheduleTime": encode(datetime, at, "at"), "etag": etag, "force": force or None}
        return decode(
            Task, (await self._post_action(task_id, "retry", body, request_id)).get("task")
        )

    async def rerun(
        self, task_id: str, *, force: bool = False, request_id: str | None = None
    ) -> Task:
        """Runs a finished task again, and returns its copy, which has a new id.

        A failed run, or a failed member of a group or chain, is restarted, and is itself returned.
        If that is known to be harmful, it raises `REPAIR_REFUSED`, unless `force` is set.
        """
        answer = await self._post_action(task_id, "rerun", {"force": force or None}, request_id)
        return decode(Task, answer.get("task"))

    async def delete(
        self,
        task_id: str,
        *,
        force: bool = False,
        allow_missing: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> None:
        """Deletes a task that has ended; with `force`, any task."""
        fields = {"force": force, "allowMissing": allow_missing, "etag": etag}
        await self._calls.write(self._path(task_id), fields, request_id, "DELETE")

    def _path(self, task_id: str) -> str:
        return self._calls.path(f"tasks/{escape_id('task_id', task_id)}")

    async def _post_action(
        self, task_id: str, verb: str, body: Json, request_id: str | None
    ) -> Json:
        return await self._calls.write(f"{self._path(task_id)}:{verb}", body, request_id)
