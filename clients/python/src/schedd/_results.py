"""The return types of client calls that are not plain API resources."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple

from schedd._errors import SchedulerError
from schedd.models import InFlightAttempt, LogLine, Schedule, Task, TaskState


@dataclass(frozen=True)
class CreatedTask(Task):
    """A task that is on the disks of a majority of its replicas."""

    existing: bool = False
    """True if the task already existed, because of the same request id or a dedupe key."""


@dataclass(frozen=True)
class CreatedSchedule(Schedule):
    """A schedule that is on the disks of a majority of its replicas."""

    existing: bool = False
    """True if the schedule existed before this call."""


@dataclass(frozen=True)
class BatchResult:
    """The outcome of one task of `create_many`."""

    task_id: str = ""
    existing: bool = False
    error: SchedulerError | None = None
    """Why the task was not created. To retry it, pass the error's `request_id` to `create`."""


@dataclass(frozen=True)
class ScheduleBatchResult:
    """The outcome of one schedule of `create_many`."""

    schedule_id: str = ""
    existing: bool = False
    error: SchedulerError | None = None
    """Why the schedule was not created. To retry it, pass the error's `request_id` to `create`."""


@dataclass(frozen=True)
class TaskChange:
    """A task after a change."""

    task: Task
    in_flight_attempt: InFlightAttempt | None = None
    """An attempt that began before the change, and may still reach its target."""


@dataclass(frozen=True)
class TaskCount:
    """How many tasks match a filter."""

    count: int
    by_state: Mapping[TaskState, int]
    lower_bound: bool
    """True if counting stopped at a limit, so there may be more tasks."""


class Progress(NamedTuple):
    """The progress of an attempt. A `total` of 0 means that the total is unknown."""

    done: float = 0
    total: float = 0
    message: str = ""


@dataclass(frozen=True)
class TaskUpdate:
    """The current state of a watched task, and its log lines since the previous update."""

    task: Task
    lines: Sequence[LogLine] = ()
    ended: bool = False

    @property
    def state(self) -> TaskState:
        return self.task.state

    @property
    def progress(self) -> Progress | None:
        """The progress of the running attempt, if it has reported any."""
        attempt = self.task.in_flight_attempt or InFlightAttempt()
        progress = Progress(attempt.done, attempt.total, attempt.progress)
        return progress if any(progress) else None


@dataclass(frozen=True)
class Heartbeat:
    """A node's response to the heartbeat of a running attempt."""

    cancel_requested: bool = False
    lease_ttl: timedelta = timedelta()
    """The time that is left, counted from when the heartbeat was sent."""
