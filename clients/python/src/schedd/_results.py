"""What calls return beside the API's own resources."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple, Optional

from schedd._errors import SchedulerError
from schedd.models import InFlightAttempt, LogLine, Schedule, Task, TaskState


@dataclass(frozen=True)
class CreatedTask(Task):
    """A task that is on the disks of a majority of its replicas."""

    existing: bool = False
    """It was there before this call: the same request id, or a dedupe key."""


@dataclass(frozen=True)
class CreatedSchedule(Schedule):
    """A schedule that is on the disks of a majority of its replicas."""

    existing: bool = False
    """It was there before this call."""


@dataclass(frozen=True)
class BatchResult:
    """The outcome of one task of `create_many`."""

    task_id: str = ""
    existing: bool = False
    error: Optional[SchedulerError] = None
    """Why it was not created. Its `request_id` repeats this task alone, with `create`."""


@dataclass(frozen=True)
class ScheduleBatchResult:
    """The outcome of one schedule of `create_many`."""

    schedule_id: str = ""
    existing: bool = False
    error: Optional[SchedulerError] = None
    """Why it was not created. Its `request_id` repeats this schedule alone, with `create`."""


@dataclass(frozen=True)
class TaskChange:
    """A task after a change."""

    task: Task
    in_flight_attempt: Optional[InFlightAttempt] = None
    """An attempt that began before the change, and may still reach its target."""


@dataclass(frozen=True)
class TaskCount:
    """How many tasks match a filter."""

    count: int
    by_state: Mapping[TaskState, int]
    lower_bound: bool
    """Counting stopped at a limit; there may be more."""


class Progress(NamedTuple):
    """How far an attempt has come. A `total` of 0 is not known."""

    done: float = 0
    total: float = 0
    message: str = ""


@dataclass(frozen=True)
class TaskUpdate:
    """A watched task as it is now, and what it has logged since the update before."""

    task: Task
    lines: Sequence[LogLine] = ()
    ended: bool = False

    @property
    def state(self) -> TaskState:
        return self.task.state

    @property
    def progress(self) -> Optional[Progress]:
        """Of the attempt in flight, if it has reported any."""
        attempt = self.task.in_flight_attempt or InFlightAttempt()
        progress = Progress(attempt.done, attempt.total, attempt.progress)
        return progress if any(progress) else None


@dataclass(frozen=True)
class Heartbeat:
    """What a node says of an attempt that is still running."""

    cancel_requested: bool = False
    lease_ttl: timedelta = timedelta()
    """The time that is left, counted from when the heartbeat was sent."""
