"""Client for the schedd task scheduler.

`App` turns functions into jobs. It is built on `Client` and `Worker`, which block, and on
`AsyncClient` and `AsyncWorker`, which do the same for asyncio. `schedd.models` defines the
resources and policies, and `schedd.receiver` receives webhooks.
"""

# The imports are lazy, so that a script with a blocking `Client` does not wait for jobs, workers
# and the asyncio client to load.
lazy from schedd import models as models
lazy from schedd import step
lazy from schedd._async.awaited import AsyncAwaitedJobs
lazy from schedd._async.client import AsyncClient
lazy from schedd._async.handles import AsyncHandle
lazy from schedd._children import Child
lazy from schedd._dedupe import dedupe
lazy from schedd._errors import FieldViolation, SchedulerError, TryAgain
lazy from schedd._fields import QueueFields, ScheduleFields, TaskChanges, TaskFields, TemplateFields
lazy from schedd._jobs.app import App
lazy from schedd._jobs.calls import JobFailed, MemberFailure, MemberResult
lazy from schedd._jobs.chains import chain
lazy from schedd._jobs.generated_options import QueueOptions
lazy from schedd._jobs.groups import All, Group
lazy from schedd._jobs.job import Job, Step
lazy from schedd._jobs.middleware import JobRun, Middleware
lazy from schedd._jobs.options import (
    CallOptions,
    JobDefaults,
    JobOptions,
    Monthly,
    ScheduleChanges,
    When,
)
lazy from schedd._jobs.producer import JobCall, NewJob
lazy from schedd._jobs.retry import Retry
lazy from schedd._jobs.signature import InvalidPayload, InvalidResult
lazy from schedd._jobs.starts import InvalidGroup
lazy from schedd._jobs.status import JobStatus
lazy from schedd._outcomes import AbortCause, AttemptAborted, NonRetryableError, RetryAfter, Snooze
lazy from schedd._results import (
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
lazy from schedd._settings import Backoff
lazy from schedd._steps.errors import StepFailed
lazy from schedd._sync.awaited import AwaitedJobs
lazy from schedd._sync.client import Client
lazy from schedd._sync.handles import Handle
lazy from schedd._tls import TlsFiles
lazy from schedd._version import __version__
lazy from schedd._warnings import SchedulerWarning
lazy from schedd._worker.batches import Batch
lazy from schedd._worker.blocking import Worker
lazy from schedd._worker.loop import AsyncWorker
lazy from schedd._worker.options import WorkerOptions
lazy from schedd._worker.task import WorkerTask, current_batch, current_task, in_job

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
