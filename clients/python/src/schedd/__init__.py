"""Client for the schedd task scheduler.

`App` turns functions into jobs. It is built on `Client` and `Worker`, which block, and on
`AsyncClient` and `AsyncWorker`, which do the same for asyncio. `schedd.models` defines the
resources and policies, and `schedd.receiver` receives webhooks.
"""

from schedd import step
from schedd._async.awaited import AsyncAwaitedJobs
from schedd._async.client import AsyncClient
from schedd._async.handles import AsyncHandle
from schedd._children import Child
from schedd._dedupe import dedupe
from schedd._errors import FieldViolation, SchedulerError, TryAgain
from schedd._fields import QueueFields, ScheduleFields, TaskChanges, TaskFields, TemplateFields
from schedd._jobs.app import App
from schedd._jobs.calls import JobFailed, MemberFailure, MemberResult
from schedd._jobs.chains import chain
from schedd._jobs.generated_options import QueueOptions
from schedd._jobs.groups import All, Group
from schedd._jobs.job import Job, Step
from schedd._jobs.middleware import JobRun, Middleware
from schedd._jobs.options import (
    CallOptions,
    JobDefaults,
    JobOptions,
    Monthly,
    ScheduleChanges,
    When,
)
from schedd._jobs.producer import JobCall, NewJob
from schedd._jobs.retry import Retry
from schedd._jobs.signature import InvalidPayload, InvalidResult
from schedd._jobs.starts import InvalidGroup
from schedd._jobs.status import JobStatus
from schedd._outcomes import AbortCause, AttemptAborted, NonRetryableError, RetryAfter, Snooze
from schedd._results import (
    BatchResult,
    CreatedSchedule,
    CreatedTask,
    Heartbeat,
    Progress,
    ScheduleBatchResult,
    TaskChange,
    TaskCount,
    TaskUpdate,
)
from schedd._settings import Backoff
from schedd._steps.errors import StepFailed
from schedd._sync.awaited import AwaitedJobs
from schedd._sync.client import Client
from schedd._sync.handles import Handle
from schedd._tls import TlsFiles
from schedd._version import __version__
from schedd._warnings import SchedulerWarning
from schedd._worker.batches import Batch
from schedd._worker.blocking import Worker
from schedd._worker.loop import AsyncWorker
from schedd._worker.options import WorkerOptions
from schedd._worker.task import WorkerTask, current_batch, current_task, in_job

__all__ = [
    "AbortCause",
    "All",
    "App",
    "AsyncAwaitedJobs",
    "AsyncClient",
    "AsyncHandle",
    "AsyncWorker",
    "AttemptAborted",
    "AwaitedJobs",
    "Backoff",
    "Batch",
    "BatchResult",
    "CallOptions",
    "Child",
    "Client",
    "CreatedSchedule",
    "CreatedTask",
    "FieldViolation",
    "Group",
    "Handle",
    "Heartbeat",
    "InvalidGroup",
    "InvalidPayload",
    "InvalidResult",
    "Job",
    "JobCall",
    "JobDefaults",
    "JobFailed",
    "JobOptions",
    "JobRun",
    "JobStatus",
    "MemberFailure",
    "MemberResult",
    "Middleware",
    "Monthly",
    "NewJob",
    "NonRetryableError",
    "Progress",
    "QueueFields",
    "QueueOptions",
    "Retry",
    "RetryAfter",
    "ScheduleBatchResult",
    "ScheduleChanges",
    "ScheduleFields",
    "SchedulerError",
    "SchedulerWarning",
    "Snooze",
    "Step",
    "StepFailed",
    "TaskChange",
    "TaskChanges",
    "TaskCount",
    "TaskFields",
    "TaskUpdate",
    "TemplateFields",
    "TlsFiles",
    "TryAgain",
    "When",
    "Worker",
    "WorkerOptions",
    "WorkerTask",
    "__version__",
    "chain",
    "current_batch",
    "current_task",
    "dedupe",
    "in_job",
    "step",
]
