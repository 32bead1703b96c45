"""Converts a task of the cluster to the TaskResult of `django.tasks`."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from django.tasks import Task, TaskResult, TaskResultStatus
from django.tasks.base import TaskError

from schedd import models


@dataclass(frozen=True)
class Unreadable:
    """Stands for a return value that was too large, or that JSON could not carry."""

    why: str


class ScheddTaskResult(TaskResult):
    """A result whose status can be read even if its return value cannot."""

    __slots__ = ()

    @property
    def return_value(self) -> Any:
        value = super().return_value
        if isinstance(value, Unreadable):
            raise ValueError(f"task {self.id} has succeeded, but has no return value: {value.why}")
        return value


def build_result(
    task: Task,
    arguments: tuple[Any, Any],
    record: models.Task,
    ended: Sequence[models.Attempt] = (),
) -> ScheddTaskResult:
    """Builds a result without its return value. `ended` has the attempts, oldest first."""
    running = record.in_flight_attempt
    executors = [one.executor for one in ended] + ([running.executor] if running else [])
    errors = [one.error for one in ended if one.error is not None]
    status = _convert_status(record)
    if status == TaskResultStatus.FAILED and not errors:
        # A task can end without an attempt, as when it is cancelled. Callers expect an error.
        errors = [record.last_error or models.AttemptError(message=f"the task is {record.state}")]
    # A task has `last_start_time` only once its second attempt has ended.
    last_start = (running and running.start_time) or record.last_start_time or record.start_time
    return ScheddTaskResult(
        task=task,
        id=record.task_id,
        status=status,
        enqueued_at=record.create_time,
        started_at=record.start_time,
        last_attempted_at=last_start,
        finished_at=record.end_time,
        args=arguments[0],
        kwargs=arguments[1],
        backend=task.backend,
        errors=[_convert_error(one) for one in errors],
        worker_ids=[one.removeprefix("worker/") for one in executors],
    )


def set_fields(result: TaskResult, **fields: object) -> None:
    """Sets fields of a frozen TaskResult, as Django's own backends do."""
    for name, value in fields.items():
        object.__setattr__(result, name, value)


def _convert_status(record: models.Task) -> Any:
    if record.end_time is None:
        return TaskResultStatus.RUNNING if record.in_flight_attempt else TaskResultStatus.READY
    return TaskResultStatus.SUCCESSFUL if record.state == "COMPLETED" else TaskResultStatus.FAILED


def _convert_error(error: models.AttemptError) -> TaskError:
    """Converts an error. Its class's module is read from the traceback, if there is one."""
    name = re.escape(error.error_type)
    paths = re.findall(rf"^((?:\w+\.)*{name})(?::|$)", error.stack, re.MULTILINE) if name else []
    path = paths[-1] if paths else "Exception"
    path = path if "." in path else f"builtins.{path}"
    return TaskError(exception_class_path=path, traceback=error.stack or error.message)
