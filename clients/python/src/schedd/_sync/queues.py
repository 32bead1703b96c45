# Generated from _async/queues.py by `npm run generate`; do not edit.
"""`client.queues`: where tasks wait, with their limits and defaults."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import TYPE_CHECKING, Optional

from schedd._sync.calls import Calls
from schedd._fields import QueueFields
from schedd._inputs import queue_json, update_mask
from schedd._retries import segment
from schedd._wire import decode, encode, encode_fields
from schedd.models import Operation, Queue, QueueFilter, QueueStats

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Queues:
    """`request_id` and `etag` work as they do for tasks."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    def create(
        self, queue_id: str, *, request_id: Optional[str] = None, **fields: Unpack[QueueFields]
    ) -> Queue:
        """Fails with `RESOURCE_EXISTS` if there is one; `update` can create or change."""
        body = {"queue": {**queue_json(fields), "queueId": queue_id}}
        answer = self._calls.write(self._calls.path("queues"), body, request_id)
        return decode(Queue, answer.get("queue"))

    def get(self, queue_id: str) -> Queue:
        """The queue with its statistics."""
        return decode(Queue, (self._calls.read(self._path(queue_id))).get("queue"))

    def list(self, **where: Unpack[QueueFilter]) -> Iterator[Queue]:
        """All matching queues, fetched page by page."""
        fields = {"filter": encode_fields(QueueFilter, where)}
        return self._calls.items(self._calls.path("queues"), fields, "queues", Queue)

    def stats(self, queue_id: str) -> QueueStats:
        """What the queue is doing. Counts may be some seconds behind."""
        answer = self._calls.read(f"{self._path(queue_id)}/stats")
        return decode(QueueStats, answer.get("stats", {}))

    def update(
        self,
        queue_id: str,
        *,
        allow_missing: bool = False,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
        **changes: Unpack[QueueFields],
    ) -> Queue:
        """Replaces the given fields, each as a whole. `allow_missing` creates the queue."""
        queue = queue_json(changes)
        mask = update_mask(queue)
        body = {"queue": {**queue, "etag": etag}, "updateMask": mask, "allowMissing": allow_missing}
        answer = self._calls.write(self._path(queue_id), body, request_id, "PATCH")
        return decode(Queue, answer.get("queue"))

    def pause(
        self,
        queue_id: str,
        *,
        reason: Optional[str] = None,
        until: Optional[datetime] = None,
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> Queue:
        """No task starts until `resume`, or until the given time. New tasks are accepted."""
        body = {"reason": reason, "until": encode(datetime, until, "until"), "etag": etag}
        answer = self._calls.write(f"{self._path(queue_id)}:pause", body, request_id)
        return decode(Queue, answer.get("queue"))

    def resume(
        self, queue_id: str, *, etag: Optional[str] = None, request_id: Optional[str] = None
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
        etag: Optional[str] = None,
        request_id: Optional[str] = None,
    ) -> Optional[Operation]:
        """Deletes an empty queue; with `force`, its tasks too, by the returned operation."""
        fields = {"force": force, "allowMissing": allow_missing, "etag": etag}
        answer = self._calls.write(self._path(queue_id), fields, request_id, "DELETE")
        return decode(Operation, answer["operation"]) if "operation" in answer else None

    def _path(self, queue_id: str) -> str:
        return self._calls.path(f"queues/{segment('queue_id', queue_id)}")
