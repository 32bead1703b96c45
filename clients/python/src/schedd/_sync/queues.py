# Generated from _async/queues.py by `npm run generate`; do not edit.
"""Implements `client.queues`. A queue holds waiting tasks and sets their limits and defaults."""

from collections.abc import Iterator
from datetime import datetime
from typing import Unpack

from schedd._sync.calls import Calls
from schedd._fields import QueueFields
from schedd._inputs import build_update_mask, encode_queue
from schedd._retries import escape_id
from schedd._wire import decode, encode, encode_fields
from schedd.models import Operation, Queue, QueueFilter, QueueStats


class Queues:
    """The calls for queues. `request_id` and `etag` work as they do in `client.tasks`."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    def create(
        self, queue_id: str, *, request_id: str | None = None, **fields: Unpack[QueueFields]
    ) -> Queue:
        """Creates a queue, or raises `RESOURCE_EXISTS`. Use `update` to create or change one."""
        body = {"queue": {**encode_queue(fields), "queueId": queue_id}}
        answer = self._calls.write(self._calls.path("queues"), body, request_id)
        return decode(Queue, answer.get("queue"))

    def get(self, queue_id: str) -> Queue:
        """Returns the queue with its statistics."""
        return decode(Queue, (self._calls.read(self._path(queue_id))).get("queue"))

    def list(self, **where: Unpack[QueueFilter]) -> Iterator[Queue]:
        """Yields all matching queues, and fetches them page by page."""
        fields = {"filter": encode_fields(QueueFilter, where)}
        return self._calls.items(self._calls.path("queues"), fields, "queues", Queue)

    def stats(self, queue_id: str) -> QueueStats:
        """Returns the queue's statistics. The counts may be a few seconds old."""
        answer = self._calls.read(f"{self._path(queue_id)}/stats")
        return decode(QueueStats, answer.get("stats", {}))

    def update(
        self,
        queue_id: str,
        *,
        allow_missing: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
        **changes: Unpack[QueueFields],
    ) -> Queue:
        """Changes the given fields, also inside limits and policies. None clears a field.

        `allow_missing` creates the queue.
        """
        queue = encode_queue(changes)
        mask = build_update_mask(queue)
        body = {"queue": {**queue, "etag": etag}, "updateMask": mask, "allowMissing": allow_missing}
        answer = self._calls.write(self._path(queue_id), body, request_id, "PATCH")
        return decode(Queue, answer.get("queue"))

    def pause(
        self,
        queue_id: str,
        *,
        reason: str | None = None,
        until: datetime | None = None,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> Queue:
        """Stops tasks from starting until `resume` or `until`. New tasks are still accepted."""
        body = {"reason": reason, "until": encode(datetime, until, "until"), "etag": etag}
        answer = self._calls.write(f"{self._path(queue_id)}:pause", body, request_id)
        return decode(Queue, answer.get("queue"))

    def resume(
        self, queue_id: str, *, etag: str | None = None, request_id: str | None = None
    ) -> Queue:
        """Ends a pause."""
        path = f"{self._path(queue_id)}:resume"
        answer = self._calls.write(path, {"etag": etag}, request_id)
        return decode(Queue, answer.get("queue"))

    def delete(
        self,
        queue_id: str,
        *,
        force: bool = False,
        allow_missing: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> Operation | None:
        """Deletes an empty queue. With `force`, the returned operation also deletes its tasks."""
        fields = {"force": force, "allowMissing": allow_missing, "etag": etag}
        answer = self._calls.write(self._path(queue_id), fields, request_id, "DELETE")
        return decode(Operation, answer["operation"]) if "operation" in answer else None

    def _path(self, queue_id: str) -> str:
        return self._calls.path(f"queues/{escape_id('queue_id', queue_id)}")
