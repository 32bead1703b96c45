"""Client for the schedd task scheduler.

`Client` and `Worker` block; `AsyncClient` and `AsyncWorker` are the same for asyncio.
`schedd.models` has the resources and policies, and `schedd.receiver` receives webhooks.
"""

from schedd._async.client import AsyncClient
from schedd._dedupe import dedupe
from schedd._errors import FieldViolation, SchedulerError, TryAgain
from schedd._fields import QueueFields, ScheduleFields, TaskChanges, TaskFields, TemplateFields
from schedd._outcomes import AbortCause, AttemptAborted, NonRetryableError, RetryAfter, Snooze
from schedd._results import (
    BatchResult,
    CreatedSchedule,
    CreatedTask,
    Heartbeat,
    TaskChange,
    TaskCount,
)
from schedd._settings import Backoff
from schedd._sync.client import Client
from schedd._version import __version__
from schedd._warnings import SchedulerWarning
from schedd._worker.blocking import Worker
from schedd._worker.loop import AsyncWorker, WorkerOptions
from schedd._worker.task import WorkerTask

__all__ = [
    "AbortCause",
    "AsyncClient",
    "AsyncWorker",
    "AttemptAborted",
    "Backoff",
    "BatchResult",
    "Client",
    "CreatedSchedule",
    "CreatedTask",
    "FieldViolation",
    "Heartbeat",
    "NonRetryableError",
    "QueueFields",
    "RetryAfter",
    "ScheduleFields",
    "SchedulerError",
    "SchedulerWarning",
    "Snooze",
    "TaskChange",
    "TaskChanges",
    "TaskCount",
    "TaskFields",
    "TemplateFields",
    "TryAgain",
    "Worker",
    "WorkerOptions",
    "WorkerTask",
    "__version__",
    "dedupe",
]
