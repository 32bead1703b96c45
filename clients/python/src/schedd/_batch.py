"""Splits the items of `create_many` into batches and tracks their outcomes. It does no I/O."""

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from schedd._errors import SchedulerError, choose_final_error
from schedd._fields import ScheduleFields, TaskFields
from schedd._inputs import encode_schedule, encode_task
from schedd._tracing import active_trace_context
from schedd._wire import Json

REQUEST_ID_CHARACTERS_MAX = 128
BATCH_TASKS_MAX = 500
# By default, nginx refuses a request of more than 1 MiB. The request ids need room too.
BATCH_BYTES_MAX = 768 * 1024


@dataclass
class Item:
    """One task or schedule. It has its own request id, so it can be resent in any batch."""

    body: Json
    request_id: str
    id: str = ""
    existing: bool = False
    error: SchedulerError | None = None
    maybe_done: SchedulerError | None = None

    def record(self, error: SchedulerError | None) -> None:
        self.error = None
        if error is not None:
            error = replace(error, request_id=self.request_id)
            if error.try_again == "sameRequestId":
                self.maybe_done = self.maybe_done or error
            self.error = choose_final_error(error, self.maybe_done)

    @property
    def transient_error(self) -> SchedulerError | None:
        error = self.error
        if error is None or error.try_again == "no":
            return None
        # Unlike tasks, schedules do not go away by themselves, so waiting for the quota of
        # schedules to free up would be pointless.
        return None if error.metadata.get("limit") == "max_schedules" else error


def encode_new_task(fields: TaskFields, prefix: str = "") -> Json:
    return {"traceContext": active_trace_context(), **encode_task(TaskFields, fields, prefix)}


def _derive_item_id(request_id: str, position: int) -> str:
    """Hashes the id only if it must, since a repeated batch must derive what older clients did."""
    item_id = f"{request_id}.{position}"
    if len(item_id) <= REQUEST_ID_CHARACTERS_MAX:
        return item_id
    return f"{hashlib.sha256(request_id.encode()).hexdigest()}.{position}"


def build_task_items(tasks: Iterable[TaskFields], request_id: str) -> list[Item]:
    items = [(Item({}, _derive_item_id(request_id, at)), fields) for at, fields in enumerate(tasks)]
    for at, (item, fields) in enumerate(items):
        try:
            item.body = encode_new_task(fields, f"tasks[{at}].")
            item.id = item.body.get("taskId") or ""
        except SchedulerError as error:
            item.record(error)
    return [item for item, _ in items]


def build_schedule_items(schedules: Mapping[str, ScheduleFields], request_id: str) -> list[Item]:
    items = [Item({}, _derive_item_id(request_id, at), name) for at, name in enumerate(schedules)]
    for item in items:
        try:
            item.body = {**encode_schedule(schedules[item.id]), "scheduleId": item.id}
        except SchedulerError as error:
            item.record(error)
    return items


def split_into_batches(items: Sequence[Item]) -> Iterator[list[Item]]:
    """Yields batches within the size limits, and skips items that have already failed."""
    batch: list[Item] = []
    batch_bytes = 0
    for item in (item for item in items if item.error is None):
        item_bytes = len(json.dumps(item.body))
        if batch and (len(batch) == BATCH_TASKS_MAX or batch_bytes + item_bytes > BATCH_BYTES_MAX):
            yield batch
            batch, batch_bytes = [], 0
        batch.append(item)
        batch_bytes += item_bytes
    if batch:
        yield batch
