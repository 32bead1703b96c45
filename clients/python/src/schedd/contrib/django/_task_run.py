"""Runs one attempt of a task of `django.tasks`, and sends signals that agree with its outcome."""

import contextlib
from typing import Any

from asgiref.sync import sync_to_async
from django.tasks import TaskContext, TaskResult, TaskResultStatus
from django.tasks.base import TaskError
from django.tasks.signals import task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json

from schedd import NonRetryableError, Snooze, WorkerTask
from schedd._generators import refuse_generator
from schedd._jobs.middleware import forbids_retry
from schedd._raised import format_stack
from schedd._worker.handlers import handler_name_of
from schedd.contrib.django._app import configured_app
from schedd.contrib.django._task_results import set_fields


class TaskRun:
    def __init__(self, sender: type, result: TaskResult, attempt: WorkerTask) -> None:
        self._sender = sender
        self._result = result
        self._attempt = attempt
        context = [TaskContext(task_result=result)] if result.task.takes_context else []
        self._args = (*context, *result.args)

    def call(self) -> Any:
        try:
            self._start()
            refuse_generator(self._result.task.func, f"the task {self._result.task.module_path}")
            value = self._result.task.call(*self._args, **self._result.kwargs)
            # The worker does not trust a function that has looked at its stop signal (CLIENT-25).
            if self._attempt._stop.was_read:
                self._attempt._stop.raise_if_set()
        except BaseException as error:
            self._fail(error)
            raise
        return self._succeed(value)

    async def acall(self) -> Any:
        """Awaits the task on the worker's event loop, where a timeout can cancel it."""
        try:
            await sync_to_async(self._start)()
            value = await self._result.task.acall(*self._args, **self._result.kwargs)
            # The coroutine may have caught its cancellation, which does not make it a success.
            self._attempt._stop.raise_if_set()
        except GeneratorExit:
            raise
        except BaseException as error:
            await sync_to_async(self._fail)(error)
            raise
        return await sync_to_async(self._succeed)(value)

    def _start(self) -> None:
        result, now = self._result, timezone.now()
        # Django derives the attempt number from `worker_ids`. The earlier workers are not known
        # here, so they get placeholders.
        result.worker_ids[:0] = [""] * (self._attempt.attempt_number - len(result.worker_ids))
        set_fields(result, status=TaskResultStatus.RUNNING, last_attempted_at=now)
        set_fields(result, started_at=result.started_at or now)
        task_started.send(self._sender, task_result=result)

    def _succeed(self, value: object) -> object:
        # A value that Django cannot normalize is left to the job, which stores it if it can.
        with contextlib.suppress(Exception):
            value = normalize_json(value)
        self._finish(TaskResultStatus.SUCCESSFUL, value)
        return value

    def _fail(self, error: BaseException) -> None:
        path = f"{type(error).__module__}.{type(error).__qualname__}"
        trace = format_stack(error)
        self._result.errors.append(TaskError(exception_class_path=path, traceback=trace))
        if self._ends_task(error):
            self._finish(TaskResultStatus.FAILED, None)

    def _ends_task(self, error: BaseException) -> bool:
        cause = self._attempt._stop.cause
        if isinstance(error, NonRetryableError) or cause in ("CANCELLED", "TERMINATED"):
            return True
        if self._attempt._steps is not None and self._attempt._steps.is_interrupted:
            return False
        # Neither a snooze nor a worker's stop uses up an attempt.
        if isinstance(error, Snooze) or cause == "WORKER_STOPPED":
            return False
        job = configured_app()._jobs[handler_name_of(self._attempt)]._definition
        is_ruled_out = cause is None and forbids_retry(job.may_retry, self._attempt, error)
        return is_ruled_out or self._attempt.last_attempt

    def _finish(self, status: str, value: object) -> None:
        set_fields(self._result, status=status, finished_at=timezone.now(), _return_value=value)
        # Django logs a receiver's exception, which must not change the outcome of finished work.
        task_finished.send_robust(self._sender, task_result=self._result)
