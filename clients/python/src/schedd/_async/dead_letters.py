"""Implements `client.dead_letters`, and `client.operations`, which tracks bulk changes."""

from collections.abc import AsyncIterator
from datetime import datetime, timedelta
from typing import Unpack

from schedd._async.calls import AsyncCalls, new_request_id, split_into_polls, view
from schedd._errors import SchedulerError
from schedd._fields import Overrides
from schedd._inputs import encode_bulk_filter, encode_filter, encode_overrides
from schedd._retries import Call, escape_id
from schedd._wire import Json, decode, encode
from schedd._zero_limits import check_limit
from schedd.models import DeadLetter, Operation, RetryPolicy, Task, TaskFilter


class AsyncDeadLetters:
    """The calls for dead letters, which are tasks that have failed permanently.

    The bulk calls take a filter, and match all dead letters if none is given. With `dry_run` they
    only count. They fail if they would change more than `max_affected` tasks.
    """

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    def list(self, *, full: bool = False, **where: Unpack[TaskFilter]) -> AsyncIterator[DeadLetter]:
        """Yields dead letters, newest first. `full` includes payloads and the last attempts."""
        fields = {"filter": encode_filter(TaskFilter, where), "view": view(full)}
        return self._calls.items(self._calls.path("deadLetters"), fields, "deadLetters", DeadLetter)

    async def get(self, task_id: str) -> DeadLetter:
        """Returns one dead letter with its last attempts."""
        return decode(DeadLetter, (await self._calls.read(self._path(task_id))).get("deadLetter"))

    async def redrive(
        self,
        task_id: str,
        *,
        at: datetime | None = None,
        etag: str | None = None,
        force: bool = False,
        request_id: str | None = None,
        **overrides: Unpack[Overrides],
    ) -> Task:
        """Runs the task again, after applying `overrides` to it.

        If that is known to be harmful, it raises `REPAIR_REFUSED`, unless `force` is set.
        """
        time = encode(datetime, at, "at")
        body = {"overrides": encode_overrides(overrides), "scheduleTime": time, "etag": etag}
        body["force"] = force or None
        answer = await self._calls.write(f"{self._path(task_id)}:redrive", body, request_id)
        return decode(Task, answer.get("task"))

    async def redrive_all(
        self,
        *,
        attempt_timeout: timedelta | None = None,
        retry: RetryPolicy | None = None,
        force: bool = False,
        skip_compensated: bool = False,
        dry_run: bool = False,
        max_affected: int | None = None,
        per_second: float | None = None,
        request_id: str | None = None,
        **where: Unpack[TaskFilter],
    ) -> Operation:
        """Runs all matching dead letters again, optionally with a new timeout or retry policy.

        The operation's `notes` list the tasks that it leaves out. `force` includes those whose
        unknown outcome receivers have forgotten and, unless `skip_compensated` is set, the jobs
        that may have compensated.
        """
        options = {"dryRun": dry_run, "maxAffected": max_affected, "maxPerSecond": per_second}
        body: Json = {"overrides": _encode_policy(attempt_timeout, retry) or None}
        body.update(options=options, force=force or None, skipCompensated=skip_compensated or None)
        return await _start_operation(self._calls, "deadLetters:redrive", where, body, request_id)

    async def purge(
        self,
        *,
        only_settled: bool = False,
        dry_run: bool = False,
        max_affected: int | None = None,
        request_id: str | None = None,
        **where: Unpack[TaskFilter],
    ) -> Operation:
        """Deletes all matching dead letters, or only those whose work a rerun has done."""
        body: Json = {"options": {"dryRun": dry_run, "maxAffected": max_affected}}
        body["onlySettled"] = only_settled
        return await _start_operation(self._calls, "deadLetters:purge", where, body, request_id)

    def _path(self, task_id: str) -> str:
        return self._calls.path(f"deadLetters/{escape_id('task_id', task_id)}")


class AsyncOperations:
    """The calls for operations, which are bulk changes that continue on the server."""

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    async def rerun_tasks(
        self,
        *,
        attempt_timeout: timedelta | None = None,
        retry: RetryPolicy | None = None,
        force: bool = False,
        skip_compensated: bool = False,
        dry_run: bool = False,
        max_affected: int | None = None,
        per_second: float | None = None,
        request_id: str | None = None,
        **where: Unpack[TaskFilter],
    ) -> Operation:
        """Runs the matching completed and failed tasks again, as copies with new ids.

        The operation's `notes` list the tasks that it leaves out. `force` includes those whose
        unknown outcome receivers have forgotten and, unless `skip_compensated` is set, the jobs
        that may have compensated.
        """
        options = {"dryRun": dry_run, "maxAffected": max_affected, "maxPerSecond": per_second}
        body = {**_encode_policy(attempt_timeout, retry), "options": options}
        body.update(force=force or None, skipCompensated=skip_compensated or None)
        return await _start_operation(self._calls, "tasks:bulkRerun", where, body, request_id)

    async def update_task_policy(
        self,
        *,
        attempt_timeout: timedelta | None = None,
        retry: RetryPolicy | None = None,
        dry_run: bool = False,
        max_affected: int | None = None,
        per_second: float | None = None,
        request_id: str | None = None,
        **where: Unpack[TaskFilter],
    ) -> Operation:
        """Gives the matching unfinished tasks a new timeout, or the fields that `retry` sets."""
        options = {"dryRun": dry_run, "maxAffected": max_affected, "maxPerSecond": per_second}
        body = {**_encode_policy(attempt_timeout, retry), "options": options}
        path = "tasks:bulkUpdatePolicy"
        return await _start_operation(self._calls, path, where, body, request_id)

    async def get(self, operation_id: str) -> Operation:
        """Returns the operation with its progress."""
        answer = await self._calls.read(self._path(operation_id))
        return decode(Operation, answer.get("operation"))

    async def wait(
        self, operation_id: str, *, timeout: timedelta = timedelta(seconds=30)
    ) -> Operation:
        """Waits until the operation has ended in any way, or raises `DEADLINE_EXCEEDED`."""
        for seconds, ends in split_into_polls(timeout):
            answer = await self._calls.poll(f"{self._path(operation_id)}:wait", {}, seconds, ends)
            operation = decode(Operation, answer.get("operation"))
            if operation.state not in ("PENDING", "RUNNING"):
                return operation
        message = f"operation {operation_id} is still {operation.state}"
        raise SchedulerError("DEADLINE_EXCEEDED", message, "yes", answered=True)

    async def cancel(self, operation_id: str, *, request_id: str | None = None) -> Operation:
        """Stops the operation. The changes that it has already made are not undone."""
        answer = await self._calls.write(f"{self._path(operation_id)}:cancel", {}, request_id)
        return decode(Operation, answer.get("operation"))

    def _path(self, operation_id: str) -> str:
        return f"/v1/operations/{escape_id('operation_id', operation_id)}"


def _encode_policy(attempt_timeout: timedelta | None, retry: RetryPolicy | None) -> Json:
    fields = {
        "attemptTimeout": encode(timedelta, attempt_timeout, "attempt_timeout"),
        "retryPolicy": encode(RetryPolicy, retry, "retry"),
    }
    return {name: value for name, value in fields.items() if value is not None}


async def _start_operation(
    calls: AsyncCalls, path: str, where: TaskFilter, body: Json, request_id: str | None
) -> Operation:
    check_limit("max_affected", body["options"]["maxAffected"])
    check_limit("per_second", body["options"].get("maxPerSecond"))
    request_id = request_id or new_request_id()
    options = {**body["options"], "requestId": request_id}
    body = {**body, "filter": encode_bulk_filter(TaskFilter, where), "options": options}
    call = Call("POST", calls.path(path), body, True, request_id)
    return decode(Operation, (await calls.call(call)).get("operation"))
