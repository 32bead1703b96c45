"""Job: a function that is enqueued and scheduled with its own parameters."""

from __future__ import annotations

import copy
import functools
import re
import sys
from collections.abc import Callable, Coroutine, Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Generic, Optional, TypeVar, Union, cast

from schedd._async.handles import AsyncHandle
from schedd._errors import invalid_argument
from schedd._fields import ScheduleFields, TaskFields, TemplateFields
from schedd._inputs import schedule_json, task_json
from schedd._jobs.calls import JobFailed, Receipt
from schedd._jobs.generated_options import TaskOptions
from schedd._jobs.options import (
    CallOptions,
    Digest,
    JobOptions,
    When,
    schedule_fields,
    task_fields,
)
from schedd._jobs.producer import JobCall, Producer
from schedd._jobs.signature import JSON, Signature
from schedd._sync.handles import Handle
from schedd._wire import check_names, hints_of
from schedd._worker.batches import Batch
from schedd.models import Callback, Target, WorkerTarget

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec, Self, Unpack
elif sys.version_info >= (3, 10):
    from typing import ParamSpec
else:
    ParamSpec = TypeVar

P = ParamSpec("P")
R = TypeVar("R")

# A handler's name has at most 128 characters, and the failure handler's is longer than the job's.
NAME_CHARACTERS_MAX = 120


@dataclass
class Definition:
    """What a job and the copies that `using` makes have in common."""

    name: str
    options: JobOptions
    signature: Signature
    batch: Optional[Batch]
    digest: Optional[Digest]
    run: Optional[Callable[..., Any]] = None
    is_declaration: bool = True
    on_failure: Optional[Callable[..., Any]] = None

    @property
    def failure_handler_name(self) -> str:
        return f"{self.name}:failure"

    @property
    def has_failure_handler(self) -> bool:
        return self.on_failure is not None or self.options.get("has_failure_handler", False)


class Job(Generic[P, R]):
    """What `@app.job` makes of a function. Calling it runs the function here and now."""

    def __init__(
        self,
        app: Producer,
        function: Callable[..., Any],
        options: JobOptions,
        batch: Optional[Batch],
        digest: Optional[Digest],
    ) -> None:
        check_names(JobOptions, options)
        functools.update_wrapper(self, function, updated=())
        self.name: str = options.get("name") or function.__name__
        if not re.fullmatch(rf"[A-Za-z0-9_.:~-]{{1,{NAME_CHARACTERS_MAX}}}", self.name):
            raise invalid_argument(
                "name", f"must be 1 to {NAME_CHARACTERS_MAX} of [A-Za-z0-9_.:~-]"
            )
        if self.name.endswith(":failure"):
            raise invalid_argument("name", "is that of a failure handler: choose another")
        if batch is not None and options.get("once"):
            raise invalid_argument("once", "is for one task at a time, not for a batch")
        signature = Signature(
            self.name, function, is_batch=batch is not None, is_digest=digest is not None
        )
        self._app = app
        self._definition = Definition(self.name, options, signature, batch, digest)
        self._options: dict[str, Any] = {}
        self._fields: dict[str, Any] = {}
        self._apply(_part_of(options, TaskOptions))
        if batch is not None and batch.wait >= self._fields.get("attempt_timeout", timedelta.max):
            raise invalid_argument("wait", "counts towards the timeout, so it has to be shorter")
        when = _part_of(options, When)
        if when or "arguments" in options:
            self._refuse_digest("have a schedule")
            schedule_json(schedule_fields(when))

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> R:
        run = self._definition.run
        if run is None:
            raise TypeError(f"the job {self.name} is only declared here: enqueue it")
        return cast(R, run(*args, **kwargs))

    def __repr__(self) -> str:
        return f"<Job {self.name}>"

    def using(self, **options: Unpack[CallOptions]) -> Self:
        """The job with other options, as in `charge.using(delay="3d").enqueue(customer)`."""
        check_names(CallOptions, options)
        other = copy.copy(self)
        other._apply(options)
        return other

    def enqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> Handle[R]:
        """Has a worker call the function. A wrong argument raises `INVALID_ARGUMENT`."""
        call = self.prepare(*args, **kwargs)
        return self._app.enqueue_many([call], request_id=self._options.get("request_id"))[0]

    async def aenqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> AsyncHandle[R]:
        """`enqueue` for asyncio."""
        call, request_id = self.prepare(*args, **kwargs), self._options.get("request_id")
        return (await self._app.aenqueue_many([call], request_id=request_id))[0]

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> JobCall[R]:
        """Checks the arguments, and returns a call for `app.enqueue_many` or a group."""
        signature = self._definition.signature
        fields = self._task_of(signature.named(args, kwargs))
        return JobCall(cast(TaskFields, fields), signature, self._app)

    def handle(self, task_id: str) -> Handle[R]:
        """For a task of this job that was enqueued elsewhere."""
        return Handle(self._app.client, Receipt(task_id), self._definition.signature)

    def async_handle(self, task_id: str) -> AsyncHandle[R]:
        """`handle` for asyncio."""
        return AsyncHandle(self._app.async_client, Receipt(task_id), self._definition.signature)

    def schedule(self, schedule_id: str, when: When, /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Creates or replaces a schedule that calls the job, such as one for each customer."""
        fields = self._schedule_of(when, self._definition.signature.named(args, kwargs))
        apply = functools.partial(self._app.client.schedules.apply, schedule_id, **fields)
        if not self._app._join_transaction(apply):
            apply()

    async def aschedule(
        self, schedule_id: str, when: When, /, *args: P.args, **kwargs: P.kwargs
    ) -> None:
        """`schedule` for asyncio."""
        fields = self._schedule_of(when, self._definition.signature.named(args, kwargs))
        apply = functools.partial(self._app.client.schedules.apply, schedule_id, **fields)
        if not await self._app._ajoin_transaction(apply):
            await self._app.async_client.schedules.apply(schedule_id, **fields)

    def unschedule(self, schedule_id: str) -> None:
        """Deletes the schedule, if it is there."""
        delete = functools.partial(
            self._app.client.schedules.delete, schedule_id, allow_missing=True
        )
        if not self._app._join_transaction(delete):
            delete()

    async def aunschedule(self, schedule_id: str) -> None:
        """`unschedule` for asyncio."""
        delete = functools.partial(
            self._app.client.schedules.delete, schedule_id, allow_missing=True
        )
        if not await self._app._ajoin_transaction(delete):
            await self._app.async_client.schedules.delete(schedule_id, allow_missing=True)

    def implement(
        self, function: Callable[P, Union[R, Coroutine[Any, Any, R]]], /
    ) -> Callable[P, Union[R, Coroutine[Any, Any, R]]]:
        """Decorates the function that runs a job of `@app.declaration`."""
        if self._definition.run is not None:
            raise TypeError(f"the job {self.name} is implemented already")
        self._definition.run = function
        return function

    def on_failure(
        self, function: Callable[Concatenate[JobFailed, P], object], /
    ) -> Callable[Concatenate[JobFailed, P], object]:
        """Decorates what runs when the job has failed for good, or has missed its start.

        It gets a JobFailed and the job's arguments. It is a task of its own, and so is retried.
        """
        definition = self._definition
        if definition.on_failure is not None:
            raise TypeError(f"the job {self.name} has a failure handler already")
        if definition.is_declaration and not definition.has_failure_handler:
            fix = "give its declaration has_failure_handler=True"
            raise TypeError(f"producers of {self.name} would not ask for this handler: {fix}")
        definition.on_failure = function
        return function

    def _refuse_digest(self, what: str) -> None:
        if self._definition.digest is not None:
            why = f"is a digest, whose events share a task: it cannot {what}"
            raise invalid_argument(self.name, why)

    def _apply(self, options: Mapping[str, Any]) -> None:
        for key in options.keys() & {"task_id", "delay", "at", "dedupe"}:
            self._refuse_digest(f"take the option {key}")
        merged = {**self._options, **options}
        if "labels" in self._options and "labels" in options:
            merged["labels"] = {**self._options["labels"], **options["labels"]}
        self._options, self._fields = merged, task_fields(merged)
        task_json(TaskFields, self._fields)

    def _task_of(self, named: Mapping[str, object]) -> dict[str, Any]:
        definition = self._definition
        fields = {**self._fields, "worker": self.name}
        payload = definition.signature.payload_of(named)
        if payload:
            fields.update(payload=payload, content_type=JSON)
        if definition.digest is not None:
            (event,) = definition.signature.arguments_in(payload).arguments.values()
            fields.update(definition.digest.fields_of(self.name, event))
        key_of = self._options.get("concurrency_key")
        if callable(key_of):
            arguments = definition.signature.arguments_in(payload)
            key = key_of(*arguments.args, **arguments.kwargs)
            fields["concurrency_key"] = "" if key is None else str(key)
        if definition.has_failure_handler:
            target = Target(worker=WorkerTarget(definition.failure_handler_name))
            callback = Callback(["DEAD_LETTER", "MISSED"], target, include_payload=True)
            fields["callbacks"] = [*fields.get("callbacks", ()), callback]
        return fields

    def _schedule_of(self, when: Mapping[str, Any], named: Mapping[str, object]) -> ScheduleFields:
        check_names(When, when)
        self._refuse_digest("have a schedule")
        task = self._task_of(named)
        for key in task.keys() - hints_of(TemplateFields).keys():
            raise invalid_argument(key, "is for one task, not for a schedule")
        # A schedule's tasks get its labels.
        fields = {**schedule_fields(when), "labels": task.pop("labels", None), "task": task}
        schedule_json(fields)
        return cast(ScheduleFields, fields)

    def _own_schedule(self) -> Optional[ScheduleFields]:
        options = self._definition.options
        when = _part_of(options, When)
        if not when:
            return None
        return self._schedule_of(
            when, self._definition.signature.named((), options.get("arguments", {}))
        )


class CoroutineJob(Job[P, R]):
    """For type checkers: the job of an `async def`, whose direct call has to be awaited."""

    if TYPE_CHECKING:

        def __call__(  # type: ignore[override]
            self, /, *args: P.args, **kwargs: P.kwargs
        ) -> Coroutine[Any, Any, R]: ...


def _part_of(options: Mapping[str, Any], shape: type) -> dict[str, Any]:
    return {key: one for key, one in options.items() if key in hints_of(shape)}
