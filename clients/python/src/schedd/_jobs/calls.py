"""The data types that describe enqueued jobs and their outcomes."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, Literal

from schedd._fields import TaskFields
from schedd.models import AttemptError, EndReason, Task, TaskState

TRACKING_KEY = "schedd/tracking-id"


@dataclass(frozen=True)
class MemberResult[R]:
    """A member of a group that has completed."""

    name: str
    task_id: str
    arguments: Mapping[str, Any]
    result: R


@dataclass(frozen=True)
class MemberFailure:
    """A member of a group that has failed, expired or been cancelled."""

    name: str
    task_id: str
    job: str
    state: TaskState
    end_reason: EndReason
    message: str
    error_type: str


@dataclass
class Receipt:
    """Tracks the task of one enqueued job. Inside a transaction the task does not exist yet."""

    task_id: str = ""
    stage: Literal["uncommitted", "in outbox", "created"] = "created"
    create_time: datetime | None = None


class Submission:
    """The tasks of one `enqueue` or `enqueue_many`."""

    def __init__(
        self, tasks: Sequence[TaskFields], request_id: str | None, *, is_group: bool = False
    ) -> None:
        self.tasks = [task.copy() for task in tasks]
        self.receipts = [Receipt() for _ in tasks]
        self.request_id = request_id
        self.is_group = is_group


@dataclass(eq=False)
class JobFailed(Exception):
    """A job has ended without a result. `result()` raises it, and failure handlers receive it."""

    task_id: str
    state: TaskState
    end_reason: EndReason
    message: str
    """The message of the last attempt's error or, if there is none, why the task ended."""
    error_type: str = ""
    """The class name of the exception that the last attempt raised."""
    has_valid_input: bool = True
    """False if a failure handler gets plain JSON values, because they do not fit the job."""
    job: str = ""
    """The job's name."""
    arguments: Mapping[str, Any] = field(default_factory=dict)
    """In a failure handler, the job's arguments by name."""
    traceback: str = field(default="", repr=False)
    """In a failure handler, the last 8 KiB of the last attempt's traceback, if that has raised."""
    tracking_id: str = field(default="", repr=False)
    """What `NewJob.track` has returned for the job, or else its task's id."""

    def __post_init__(self) -> None:
        # Pickle rebuilds an exception from `args`.
        self.args = (self.task_id, self.state, self.end_reason, self.message)

    def __str__(self) -> str:
        # The message of an exception such as KeyError means little without its type.
        error = f"{self.error_type}: {self.message}" if self.error_type else self.message
        return f"task {self.task_id} is {self.state} ({self.end_reason}): {error}"


class WorkerTraceback(Exception):
    """The cause of a JobFailed. It makes Python print the job's traceback with the caller's."""


def job_name_of(task: Task) -> str:
    return task.target.worker.handler if task.target and task.target.worker else ""


def tracking_id_of(task: Task) -> str:
    return task.metadata.get(TRACKING_KEY, task.task_id)


def build_job_failure(task: Task) -> JobFailed:
    error = task.last_error or AttemptError()
    message = error.message or task.end_reason.lower().replace("_", " ")
    failure = JobFailed(task.task_id, task.state, task.end_reason, message, error.error_type)
    failure.job, failure.tracking_id = job_name_of(task), tracking_id_of(task)
    return failure
