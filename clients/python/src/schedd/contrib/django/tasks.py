"""A backend for Django 6's `django.tasks`. It runs all Django tasks through a single job."""

import math
import re
import threading
import traceback
from typing import Any

from django.tasks import Task, TaskContext, TaskResult, TaskResultStatus
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TaskError
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from schedd import (
    InvalidPayload,
    Job,
    NonRetryableError,
    Retry,
    SchedulerError,
    current_task,
    models,
)
from schedd.contrib.django._app import configured_app

__all__ = ["ScheddBackend"]

# Django creates a backend for each thread, and only the first may register the job.
_adding_job = threading.Lock()


class ScheddBackend(BaseTaskBackend):
    """Takes a job's options as its OPTIONS. As in Django, tasks are not retried by default."""

    supports_defer = True
    supports_async_task = True
    supports_get_result = True
    supports_priority = True

    def __init__(self, alias: str, params: dict[str, Any]) -> None:
        super().__init__(alias, params)
        self._app = app = configured_app()
        name = f"{app.name}:django-tasks:{alias}"
        with _adding_job:
            if name not in app._jobs:
                app.job(**{"retry": Retry(attempts=1), **self.options, "name": name})(self._run)
                for queue in self.queues - {"default"}:
                    app._queues.setdefault(queue, {})
        self._job: Job[..., Any] = app._jobs[name]

    def validate_task(self, task: Task) -> None:
        super().validate_task(task)
        # If QUEUES is empty, any queue name is valid, so the worker learns its queues from the
        # tasks that it imports.
        if task.queue_name != "default":
            self._app._queues.setdefault(task.queue_name, {})

    def enqueue(self, task: Task, args: Any, kwargs: Any) -> TaskResult:
        self.validate_task(task)
        job = self._job.using(queue=task.queue_name, priority=_convert_priority(task.priority))
        if task.run_after is not None:
            # If USE_TZ is off, `run_after` is naive and means the process's time zone.
            job = job.using(at=task.run_after.astimezone())
        args, kwargs = normalize_json(args), normalize_json(kwargs)
        handle = job.enqueue(task.module_path, args, kwargs, task.priority)
        record = models.Task(task_id=handle.id, create_time=timezone.now())
        result = self._build_result(task, (args, kwargs), record, [])
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        tasks = self._app.client.tasks
        try:
            record = tasks.get(result_id)
            attempts = list(tasks.attempts(result_id))[::-1]
        except SchedulerError as error:
            if error.code not in ("TASK_NOT_FOUND", "INVALID_ARGUMENT"):
                raise
            raise TaskResultDoesNotExist(result_id) from error
        if record.target != models.Target(worker=models.WorkerTarget(self._job.name)):
            raise TaskResultDoesNotExist(result_id)
        call = record.decoded()
        task = self._import_task(call["task"], call["priority"], record)
        result = self._build_result(task, (call["args"], call["kwargs"]), record, attempts)
        if record.result is not None:
            _set_fields(result, _return_value=self._job.handle(result_id).result())
        return result

    def _run(self, task: str, args: list[Any], kwargs: dict[str, Any], priority: int) -> Any:
        attempt = current_task()
        own = self._import_task(task, priority, attempt.record)
        result = self._build_result(own, (args, kwargs), attempt.record, [])
        # Django derives the attempt number from `worker_ids`. The earlier workers are not known
        # here, so they get placeholders.
        result.worker_ids[:0] = [""] * (attempt.attempt_number - len(result.worker_ids))
        _set_fields(result, status=TaskResultStatus.RUNNING)
        task_started.send(type(self), task_result=result)
        context = [TaskContext(task_result=result)] if own.takes_context else []
        try:
            value = normalize_json(own.call(*context, *args, **kwargs))
        except BaseException as error:
            path = f"{type(error).__module__}.{type(error).__qualname__}"
            trace = "".join(traceback.format_exception(type(error), error, error.__traceback__))
            result.errors.append(TaskError(exception_class_path=path, traceback=trace))
            if attempt.last_attempt or isinstance(error, NonRetryableError):
                self._finish(result, TaskResultStatus.FAILED, None)
            raise
        self._finish(result, TaskResultStatus.SUCCESSFUL, value)
        return value

    def _finish(self, result: TaskResult, status: str, value: object) -> None:
        _set_fields(result, status=status, finished_at=timezone.now(), _return_value=value)
        task_finished.send(type(self), task_result=result)

    def _import_task(self, path: str, priority: int, record: models.Task) -> Task:
        # An ImportError is an ordinary, retryable failure, because a deploy may bring the code
        # soon.
        task = import_string(path)
        if not isinstance(task, Task):
            raise InvalidPayload(f"{path} is not a task of django.tasks")
        return task.using(priority=priority, queue_name=record.queue, backend=self.alias)

    def _build_result(
        self,
        task: Task,
        arguments: tuple[Any, Any],
        record: models.Task,
        ended: list[models.Attempt],
    ) -> TaskResult:
        in_flight = [record.in_flight_attempt] if record.in_flight_attempt else []
        executors = [one.executor for one in ended] + [one.executor for one in in_flight]
        return TaskResult(
            task=task,
            id=record.task_id,
            status=_convert_status(record),
            enqueued_at=record.create_time,
            started_at=record.start_time,
            last_attempted_at=record.last_start_time,
            finished_at=record.end_time,
            args=arguments[0],
            kwargs=arguments[1],
            backend=self.alias,
            errors=[_convert_error(one.error) for one in ended if one.error is not None],
            worker_ids=[one.removeprefix("worker/") for one in executors],
        )


def _convert_priority(priority: int) -> int:
    """Maps Django's priorities, -100 to 100, to 0 to 9. Only Django's default, 0, becomes 4."""
    return 4 + (math.ceil(priority / 20) if priority > 0 else math.floor(priority / 25))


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


def _set_fields(result: TaskResult, **fields: object) -> None:
    """Sets fields of a frozen TaskResult, as Django's own backends do."""
    for name, value in fields.items():
        object.__setattr__(result, name, value)
