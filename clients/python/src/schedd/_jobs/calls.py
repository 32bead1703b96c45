"""A call of a job on its way to the cluster, and how it can end."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Generic, Literal, Optional, TypeVar

from schedd._fields import TaskFields
from schedd._jobs.signature import Signature
from schedd.models import AttemptError, EndReason, Task, TaskState

if TYPE_CHECKING:
    from schedd._jobs.app import App

R = TypeVar("R")
R_co = TypeVar("R_co", covariant=True)


@dataclass(frozen=True)
class JobCall(Generic[R_co]):
    """A job with checked arguments, for `app.enqueue_many` or as a member of a group."""

    fields: TaskFields
    signature: Signature
    app: "App"
    name: Optional[str] = None
    predecessors: Sequence[str] = ()
    run_if_failed: bool = False

    def named(self, name: str) -> "JobCall[R_co]":
        """In a group: what it works on, such as a customer's id. Default: its position."""
        return replace(self, name=name)

    def after(self, *names: str, run_if_failed: bool = False) -> "JobCall[R_co]":
        """In a group: it runs when the earlier members of these names are over."""
        return replace(self, predecessors=(*self.predecessors, *names), run_if_failed=run_if_failed)


@dataclass(frozen=True)
class MemberResult(Generic[R]):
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
    """What is known of a call's task. In a transaction, it does not exist yet."""

    task_id: str = ""
    stage: Literal["uncommitted", "in outbox", "created"] = "created"


class Shipment:
    """The tasks of one `enqueue` or `enqueue_many`."""

    def __init__(
        self, calls: Sequence[JobCall[object]], request_id: Optional[str], *, is_group: bool = False
    ) -> None:
        self.tasks = [call.fields.copy() for call in calls]
        self.receipts = [Receipt() for _ in calls]
        self.request_id = request_id
        self.is_group = is_group


@dataclass(eq=False)
class JobFailed(Exception):
    """A job has ended without a result. `result()` raises it, and a failure handler gets it."""

    task_id: str
    state: TaskState
    end_reason: EndReason
    message: str
    """Of the last attempt's error. If there is none, why the task has ended."""
    error_type: str = ""
    """The name of the class that the last attempt has raised."""

    def __post_init__(self) -> None:
        # Pickle calls the class with `args`.
        self.args = (self.task_id, self.state, self.end_reason, self.message)

    def __str__(self) -> str:
        return f"task {self.task_id} is {self.state} ({self.end_reason}): {self.message}"


def failure_of(task: Task) -> JobFailed:
    error = task.last_error or AttemptError()
    message = error.message or task.end_reason.lower().replace("_", " ")
    return JobFailed(task.task_id, task.state, task.end_reason, message, error.error_type)
