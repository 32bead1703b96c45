# Generated from _async/tasks.py by `npm run generate`; do not edit.
"""`client.tasks`: creating, reading and changing tasks."""

from __future__ import annotations

import builtins
from collections.abc import Iterator, Iterable, Sequence
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Optional

from schedd._sync.batches import Batches
from schedd._sync.calls import POLL_SECONDS_MAX, Calls, new_request_id, polls_within, view
from schedd._batch import items_of, new_task_json
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskChanges, TaskFields
from schedd._inputs import filter_json, task_json, update_mask
from schedd._results import BatchResult, CreatedTask, TaskChange, TaskCount, TaskUpdate
from schedd._retries import segment
from schedd._wire import Json, decode, encode
from schedd.models import Attempt, Explanation, LogLine, Task, TaskFilter, TaskResult, TaskState

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Tasks:
    """Every write takes a `request_id`, under which it can be repeated without harm.

    A change with an `etag` fails with `VERSION_MISMATCH` if the task has changed since.
    """

    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    def create(
        self, *, request_id: Optional[str] = None, **fields: Unpack[TaskFields]
    ) -> CreatedTask:
        """Returns once a majority of replicas has the task on disk.

        Like every write, it returns the task without payload, metadata and headers; `get` has them.
        """
        body = {"task": new_task_json(fields)}
        answer = self._calls.write(self._calls.path("tasks"), body, request_id)
        task = answer.get("task")
        return decode(CreatedTask, task and {**task, "existing": answer.get("existing")})

    def create_many(
        self, tasks: Iterable[TaskFields], *, request_id: Optional[str] = None
    ) -> builtins.list[BatchResult]:
        """Creates any number of tasks, in batches that each have the client's timeout.

        It does not raise because of a task: check the `error` of each result. To repeat the call,
        give the same `request_id` and the same tasks in the same order.
        """
        request_id = request_id or new_request_id()
        items = items_of(tasks, request_id)
        Batches(self._calls, "task", {}).create(items, request_id)
        return [BatchResult(item.id, item.existing, item.error) for item in items]

    def get(self, task_id: str) -> Task:
        """The task with its payload and result."""
        return decode(Task, (self._calls.read(self._path(task_id))).get("task"))

    def list(
        self, *, full: bool = False, page_size: int = 100, **where: Unpack[TaskFilter]
    ) -> Iterator[Task]:
        """All matching tasks, fetched page by page. `full` includes payloads and results."""
        fields = {"filter": filter_json(TaskFilter, where), "view": view(full)}
        path = self._calls.path("tasks")
        return self._calls.items(path, {**fields, "pageSize": page_size}, "tasks", Task)

    def count(self, **where: Unpack[TaskFilter]) -> TaskCount:
        """How many tasks match, in all and by state."""
        fields = {"filter": filter_json(TaskFilter, where)}
        answer = self._calls.read(self._calls.path("tasks:count"), fields)
        by_state = {
            str(one["state"]).removeprefix("TASK_STATE_"): int(one.get("count", 0))
            for one in answer.get("byState", ())
        }
        return decode(TaskCount, {"count": 0, "lowerBound": False, **answer, "byState": by_state})

    def wait(
        self,
        task_id: str,
        *,
        timeout: timedelta = timedelta(seconds=30),
        states: Sequence[TaskState] = (),
    ) -> Task:
        """The task once it has ended, or is in one of `states`; else `DEADLINE_EXCEEDED`."""
        fields = {"states": encode(Sequence[TaskState], states, "states")}
        for seconds in polls_within(timeout):
            answer = self._calls.poll(f"{self._path(task_id)}:wait", fields, seconds)
            task = decode(Task, answer.get("task"))
            if not answer.get("timedOut"):
                return task
        message = f"task {task_id} is still {task.state}"
        raise SchedulerError("DEADLINE_EXCEEDED", message, "yes", answered=True)

    def result(self, task_id: str) -> TaskResult:
        """What a completed task returned."""
        answer = self._calls.read(f"{self._path(task_id)}/result")
        return decode(TaskResult, answer.get("result", {}))

    def attempts(self, task_id: str) -> Iterator[Attempt]:
        """The retained attempts, newest first."""
        path = f"{self._path(task_id)}/attempts"
        return self._calls.items(path, {"view": view(True)}, "attempts", Attempt)

    def log(self, task_id: str, *, follow: bool = False) -> Iterator[LogLine]:
        """What its handler has logged, oldest first. `follow` goes on until the task has ended."""
        for update in self.watch(task_id):
            for line in update.lines:
                yield line
            if not follow:
                return

    def watch(self, task_id: str) -> Iterator[TaskUpdate]:
        """The task now, and at each change of its state, progress or log, until it has ended."""
        path = f"{self._path(task_id)}/log"
        fields: Json = {}
        seen = None
        while True:
            answer = self._calls.read(path, fields, POLL_SECONDS_MAX if fields else 0)
            update = decode(TaskUpdate, answer)
            if update.lines or update.ended or seen != (update.state, update.progress):
                yield update
            if update.ended:
                return
            seen = (update.state, update.progress)
            fields = {"cursor": answer.get("cursor"), "wait": f"{POLL_SECONDS_MAX}s"}

    def explain(self, task_id: str) -> builtins.list[Explanation]:
        """Why the task has or has not run."""
        answer = self._calls.read(f"{self._path(task_id)}:explain")
        return [decode(Explanation, one) for one in answer.get("explanations", ())]

    def update(
        self,
        task_id: str,
        *,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
        **changes: Unpack[TaskChanges],
    ) -> TaskChange:
        """Replaces the given fields, each as a whole. None clears any but the time."""
        # A task without a time is due at once, which an unset variable must not cause.
        timeless = [key for key in ("at", "delay") if key in changes and changes.get(key) is None]
        if timeless and changes.get("at") is None and changes.get("delay") is None:
            raise invalid_argument(timeless[0], "is None: give a time, leave it out, or call run")
        task = task_json(TaskChanges, changes)
        body = {"task": {**task, "etag": etag}, "updateMask": update_mask(task)}
        answer = self._calls.write(self._path(task_id), body, request_id, "PATCH")
        return decode(TaskChange, answer)

    def reschedule(
        self,
        task_id: str,
        *,
        at: Optional[datetime] = None,
        delay: Optional[timedelta] = None,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> TaskChange:
        """Moves the task to `at`, or to `delay` from now."""
        body = {**task_json(TaskChanges, {"at": at, "delay": delay}), "etag": etag}
        return decode(TaskChange, self._act(task_id, "reschedule", body, request_id))

    def cancel(
        self,
        task_id: str,
        *,
        reason: Optional[str] = None,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> TaskChange:
        """No attempt starts after this returns. A task that has ended stays as it is."""
        body = {"reason": reason, "etag": etag}
        return decode(TaskChange, self._act(task_id, "cancel", body, request_id))

    def run(
        self, task_id: str, *, etag: Optional[str] = None, request_id: Optional[str] = None
    ) -> Task:
        """Makes a waiting task due now."""
        answer = self._act(task_id, "run", {"etag": etag}, request_id)
        return decode(Task, answer.get("task"))

    def retry(
        self,
        task_id: str,
        *,
        at: Optional[datetime] = None,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> Task:
        """Restarts a failed task."""
        body = {"scheduleTime": encode(datetime, at, "at"), "etag": etag}
        return decode(Task, (self._act(task_id, "retry", body, request_id)).get("task"))

    def delete(
        self,
        task_id: str,
        *,
        force: bool = False,
        allow_missing: bool = False,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> None:
        """Deletes a task that has ended; with `force`, any task."""
        fields = {"force": force, "allowMissing": allow_missing, "etag": etag}
        self._calls.write(self._path(task_id), fields, request_id, "DELETE")

    def _path(self, task_id: str) -> str:
        return self._calls.path(f"tasks/{segment('task_id', task_id)}")

    def _act(self, task_id: str, verb: str, body: Json, request_id: Optional[str]) -> Json:
        return self._calls.write(f"{self._path(task_id)}:{verb}", body, request_id)
