"""The tasks of `create_many`, without I/O: their batches, and which of them to send again."""

import json
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Optional

from schedd._errors import SchedulerError, final_error
from schedd._fields import TaskFields
from schedd._inputs import task_json
from schedd._results import BatchResult
from schedd._tracing import active_trace_context
from schedd._wire import Json

BATCH_TASKS_MAX = 500
BATCH_BYTES_MAX = 2 * 1024 * 1024


@dataclass
class Item:
    """One task. It has a request id of its own, so it can be repeated in any batch."""

    task: Json
    request_id: str
    result: Optional[BatchResult] = None
    maybe_done: Optional[SchedulerError] = None

    def record(self, result: BatchResult) -> None:
        if result.error is not None:
            error = replace(result.error, request_id=self.request_id)
            if error.try_again == "sameRequestId":
                self.maybe_done = self.maybe_done or error
            task_id = result.task_id or self.task.get("taskId") or ""
            result = BatchResult(task_id, error=final_error(error, self.maybe_done))
        self.result = result

    @property
    def transient_error(self) -> Optional[SchedulerError]:
        error = self.result.error if self.result else None
        return error if error is not None and error.try_again != "no" else None


def new_task_json(fields: TaskFields, prefix: str = "") -> Json:
    return {"traceContext": active_trace_context(), **task_json(TaskFields, fields, prefix)}


def items_of(tasks: Iterable[TaskFields], request_id: str) -> list[Item]:
    items = [(Item({}, f"{request_id}.{at}"), fields) for at, fields in enumerate(tasks)]
    for at, (item, fields) in enumerate(items):
        try:
            item.task = new_task_json(fields, f"tasks[{at}].")
        except SchedulerError as error:
            item.record(BatchResult(error=error))
    return [item for item, _ in items]


def batches_of(items: Sequence[Item]) -> Iterator[list[Item]]:
    """Leaves out the items that have a result already."""
    batch: list[Item] = []
    batch_bytes = 0
    for item in (item for item in items if item.result is None):
        item_bytes = len(json.dumps(item.task))
        if batch and (len(batch) == BATCH_TASKS_MAX or batch_bytes + item_bytes > BATCH_BYTES_MAX):
            yield batch
            batch, batch_bytes = [], 0
        batch.append(item)
        batch_bytes += item_bytes
    if batch:
        yield batch
