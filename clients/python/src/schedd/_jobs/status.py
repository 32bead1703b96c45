"""Describes a task of any job at one moment, for a view that has only its id."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from schedd._content import decode_result
from schedd._jobs.calls import JobFailed, build_job_failure, job_name_of
from schedd._results import Progress, TaskUpdate
from schedd.models import Task, TaskState

# An id from a URL may be malformed, and then it names no task either.
NO_SUCH_TASK = ("TASK_NOT_FOUND", "INVALID_ARGUMENT")


@dataclass(frozen=True)
class JobStatus:
    """What `app.status` has read. None of its properties waits or calls the cluster."""

    task: Task

    @property
    def job(self) -> str:
        return job_name_of(self.task)

    @property
    def state(self) -> TaskState:
        return self.task.state

    @property
    def ended(self) -> bool:
        return self.task.end_time is not None

    @property
    def metadata(self) -> Mapping[str, str]:
        return self.task.metadata

    @property
    def progress(self) -> Progress | None:
        """The progress of the running attempt, if it has reported any."""
        return TaskUpdate(self.task).progress

    @property
    def result(self) -> Any:
        """The result as plain JSON values, or None unless the job has completed.

        Raises ValueError if the result could not be stored.
        """
        stored = self.task.result
        if stored is None or self.state != "COMPLETED":
            return None
        return decode_result(stored.data, stored.content_type, stored.truncated)

    @property
    def failure(self) -> JobFailed | None:
        """Why the job has ended without completing, if it has."""
        return build_job_failure(self.task) if self.ended and self.state != "COMPLETED" else None
