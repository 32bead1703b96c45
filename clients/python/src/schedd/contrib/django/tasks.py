"""A backend for Django 6's `django.tasks`.

Each task that a worker is sure to import is a job of its own, such as `shop:shop.tasks.send_mail`.
A worker only gets the jobs that it names at its start, so any other task goes through one shared
job, which imports it on demand.
"""

import contextlib
import inspect
import math
import re
import sys
import threading
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from importlib import import_module
from typing import Any

from django.apps import apps
from django.tasks import Task, TaskResult
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import import_string

from schedd import InvalidPayload, Job, Retry, SchedulerError, current_task, models
from schedd._jobs.job import NAME_CHARACTERS_MAX
from schedd._values.codec import TypeMismatch
from schedd._values.json_text import parse_json
from schedd._values.untyped import UNTYPED
from schedd.contrib.django._app import configured_app
from schedd.contrib.django._discovery import JOB_MODULES
from schedd.contrib.django._task_results import Unreadable, build_result, set_fields
from schedd.contrib.django._task_run import TaskRun

__all__ = ["ScheddBackend"]

_TASK_PATH = re.compile(r"\w+(\.\w+)+", re.ASCII)

# Django creates a backend for each thread, and only one of them may register a job.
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
        self._prefix = f"{app.name}:" if alias == "default" else f"{app.name}:{alias}:"
        self._shared = self._add_job(f"{app.name}:django-tasks:{alias}", self._run_shared)
        self._jobs_by_path: dict[str, Job[..., Any]] = {}
        for queue in self.queues - {"default"}:
            app._queues.setdefault(queue, {})

    def validate_task(self, task: Task) -> None:
        super().validate_task(task)
        # If QUEUES is empty, any queue name is valid, so the worker learns its queues from the
        # tasks that it imports.
        if task.queue_name != "default":
            self._app._queues.setdefault(task.queue_name, {})

    def enqueue(self, task: Task, args: Any, kwargs: Any) -> TaskResult:
        self.validate_task(task)
        args, kwargs = normalize_json(args), normalize_json(kwargs)
        job = self._find_job(task)
        call = {"task": task.module_path} if job is self._shared else {}
        job = job.using(queue=task.queue_name, priority=_convert_priority(task.priority))
        if task.run_after is not None:
            # If USE_TZ is off, `run_after` is naive and means the process's time zone.
            job = job.using(at=task.run_after.astimezone())
            call["run_after"] = task.run_after.isoformat()
        handle = job.enqueue(**call, args=args, kwargs=kwargs, priority=task.priority)
        created = handle._receipt.create_time or timezone.now()
        result = build_result(task, (args, kwargs), models.Task(task_id=handle.id))
        set_fields(result, enqueued_at=created, backend=self.alias)
        task_enqueued.send(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> TaskResult:
        record, attempts = self._read_task(result_id)
        name = record.target.worker.handler if record.target and record.target.worker else ""
        path = name.removeprefix(self._prefix)
        is_own = name.startswith(self._prefix) and _TASK_PATH.fullmatch(path)
        if not is_own and name != self._shared.name:
            raise TaskResultDoesNotExist(result_id)
        call = UNTYPED.load(parse_json(record.payload), "") or {}
        task = self._import_task(
            path if is_own else call["task"], record, call.get("priority"), call.get("run_after")
        )
        arguments = (call.get("args", []), call.get("kwargs") or {})
        result = build_result(task, arguments, record, attempts)
        try:
            value = self._shared._definition.signature.decode_result(record.result)
        except TypeMismatch as mismatch:
            value = Unreadable(str(mismatch))
        set_fields(result, _return_value=value)
        return result

    def _read_task(self, task_id: str) -> tuple[models.Task, list[models.Attempt]]:
        tasks = self._app.client.tasks
        # The relay may move the task between the look at the cluster and the look at the outbox.
        for may_be_unsent in (True, False):
            try:
                record = tasks.get(task_id)
                return record, list(tasks.attempts(task_id))[::-1]
            except SchedulerError as error:
                if error.code == "INVALID_ARGUMENT":
                    break
                if error.code != "TASK_NOT_FOUND":
                    raise
            if may_be_unsent and (unsent := self._app._find_unsent(task_id)):
                return unsent, []
        raise TaskResultDoesNotExist(task_id)

    def _find_job(self, task: Task) -> Job[..., Any]:
        path = task.module_path
        if path not in self._jobs_by_path:
            # The module `tasks` of the task's app may import it from elsewhere.
            home = apps.get_containing_app_config(path) if apps.apps_ready else None
            if home is not None:
                with contextlib.suppress(ImportError):
                    import_module(f"{home.name}.tasks")
            self._add_known_tasks()
        return self._jobs_by_path.setdefault(path, self._shared)

    def _add_known_tasks(self) -> None:
        for task in _list_known_tasks():
            name = self._prefix + task.module_path
            is_valid = _TASK_PATH.fullmatch(task.module_path) and len(name) <= NAME_CHARACTERS_MAX
            if task.backend == self.alias and is_valid:
                policy = {"queue": task.queue_name, "priority": _convert_priority(task.priority)}
                job = self._add_job(name, self._build_function(task), **policy)
                self._jobs_by_path[task.module_path] = job

    def _add_job(self, name: str, function: Any, **own: Any) -> Job[..., Any]:
        with _adding_job:
            if name not in self._app._jobs:
                retry = self._app._defaults.get("retry", Retry(attempts=1))
                options = {"retry": retry, **self.options, **own, "name": name}
                self._app.job(**options)(function)
        return self._app._jobs[name]

    def _build_function(self, task: Task) -> Any:
        """Builds the function of a task's own job. Its defaults let an operator run it as `{}`."""

        def run(
            args: Sequence[Any] = (),
            kwargs: dict[str, Any] | None = None,
            priority: int | None = None,
            run_after: str | None = None,
        ) -> Any:
            return self._run_shared(task.module_path, args, kwargs or {}, priority, run_after)

        async def run_coroutine(*args: Any, **kwargs: Any) -> Any:
            return await run(*args, **kwargs)

        vars(run_coroutine).update(__wrapped__=run)
        run_coroutine.__annotations__ = run.__annotations__
        return run_coroutine if self._is_awaited(task) else run

    def _run_shared(
        self,
        task: str,
        args: Sequence[Any],
        kwargs: dict[str, Any],
        priority: int | None,
        run_after: str | None = None,
    ) -> Any:
        attempt = current_task()
        own = self._import_task(task, attempt.record, priority, run_after)
        run = TaskRun(type(self), build_result(own, (args, kwargs), attempt.record), attempt)
        return run.acall() if self._is_awaited(own) else run.call()

    def _is_awaited(self, task: Task) -> bool:
        # With `once`, even a coroutine has to run from the thread that holds the transaction.
        return inspect.iscoroutinefunction(task.func) and not self.options.get("once")

    def _import_task(
        self, path: str, record: models.Task, priority: int | None, run_after: str | None
    ) -> Task:
        # An ImportError is an ordinary, retryable failure, because a deploy may bring the code
        # soon.
        task = import_string(path)
        if not isinstance(task, Task):
            raise InvalidPayload(f"{path} is not a task of django.tasks")
        return replace(
            task,
            backend=self.alias,
            queue_name=record.queue,
            priority=task.priority if priority is None else priority,
            run_after=datetime.fromisoformat(run_after) if run_after else None,
        )


def _list_known_tasks() -> Iterator[Task]:
    """Yields the tasks that a worker has once it has imported the apps' `jobs` and `tasks`."""
    configs = apps.get_app_configs() if apps.apps_ready else ()
    names = [f"{config.name}.{name}" for config in configs for name in JOB_MODULES]
    for name in (*names, "__main__"):
        # `isinstance` would evaluate the lazy objects among a module's variables.
        values = list(vars(sys.modules[name]).values()) if name in sys.modules else []
        for func in (one.func for one in values if issubclass(type(one), Task)):
            # A copy made with `using` does not say what the task's own queue and priority are.
            task = getattr(sys.modules.get(func.__module__), func.__qualname__, None)
            # A worker has another script than its producers, unless the task is defined there.
            if isinstance(task, Task) and (name != "__main__" or func.__module__ == name):
                yield task


def _convert_priority(priority: int) -> int:
    """Maps Django's priorities, -100 to 100, to 0 to 9. Only Django's default, 0, becomes 4."""
    return 4 + (math.ceil(priority / 20) if priority > 0 else math.floor(priority / 25))
