"""Defines Job, a function that can be enqueued and scheduled with its own arguments."""

import contextlib
import copy
import functools
import inspect
import json
import re
import uuid
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import (
    TYPE_CHECKING,
    Any,
    Concatenate,
    Self,
    Unpack,
    cast,
)

from schedd import _celery_names
from schedd._async.handles import AsyncHandle
from schedd._async.job_schedules import AsyncJobSchedules
from schedd._errors import invalid_argument
from schedd._fields import ScheduleFields, TaskFields, TemplateFields
from schedd._inputs import encode_schedule, encode_task
from schedd._jobs.calls import JobFailed, Receipt
from schedd._jobs.chained_input import CHAINED, encode_reference
from schedd._jobs.generated_options import TaskOptions
from schedd._jobs.middleware import build_retry_test
from schedd._jobs.options import (
    CallOptions,
    Digest,
    JobOptions,
    ScheduleChanges,
    When,
    depends_on_zone,
    is_schedule_off,
    to_schedule_fields,
    to_task_fields,
)
from schedd._jobs.producer import JobCall, NewJob, Producer
from schedd._jobs.signature import JSON, Signature
from schedd._sync.handles import Handle
from schedd._sync.job_schedules import JobSchedules
from schedd._wire import Json, check_names, encode, resolve_hints
from schedd._worker.batches import Batch
from schedd._worker.options import FAILURE_SUFFIX
from schedd.models import Callback, Schedule, Target, WorkerTarget

# A handler's name may have 128 characters, and the failure handler appends ":failure" to the job's.
NAME_CHARACTERS_MAX = 120
_DECIDE_THE_ID = ("task_id", "dedupe", "ordering_key", "request_id", "if_exists")
_VARIADIC = (inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD)
_NOT_INHERITED = (
    "is set in the job's definition, which covers only its declared schedule: "
    "pass it to schedule() too"
)


@dataclass
class Definition:
    """The state that a job shares with the copies that `using` makes of it."""

    name: str
    options: JobOptions
    signature: Signature
    batch: Batch | None
    digest: Digest | None
    may_retry: Callable[[BaseException], object]
    """Says whether the job's `retry_on` allows a retry after an exception."""
    run: Callable[..., Any] | None = None
    is_declaration: bool = True
    own_on_failure: Callable[..., Any] | None = None
    default_on_failure: Callable[..., Any] | None = None
    """The application's failure handler, which gets only the JobFailed."""

    @property
    def on_failure(self) -> Callable[..., Any] | None:
        # A job that another program implements is left to that program's failure handler.
        return self.own_on_failure or (self.default_on_failure if self.run else None)

    @property
    def failure_handler_name(self) -> str:
        return self.name + FAILURE_SUFFIX

    @property
    def has_failure_handler(self) -> bool:
        return self.on_failure is not None or self.options.get("has_failure_handler", False)


class Job[**P, R]:
    """A function decorated by `@app.job`. Calling it directly runs it in the current process."""

    if not TYPE_CHECKING:
        __getattr__ = _celery_names.build_getattr(_celery_names.JOB)

    def __init__(
        self,
        app: Producer,
        function: Callable[..., Any],
        options: JobOptions,
        batch: Batch | None,
        digest: Digest | None,
    ) -> None:
        _celery_names.refuse_celery_options(options)
        check_names(JobOptions, options)
        functools.update_wrapper(self, function, updated=())
        self.name: str = options.get("name") or function.__name__
        if not re.fullmatch(rf"[A-Za-z0-9_.:~-]{{1,{NAME_CHARACTERS_MAX}}}", self.name):
            raise invalid_argument(
                "name", f"must be 1 to {NAME_CHARACTERS_MAX} of [A-Za-z0-9_.:~-]"
            )
        if self.name.endswith(FAILURE_SUFFIX):
            raise invalid_argument("name", "must not end in :failure, which marks failure handlers")
        if batch is not None and options.get("once"):
            raise invalid_argument("once", "is for one task at a time, not for a batch")
        exempt = options.get("exempt_waits", ())
        if isinstance(exempt, str) or not all(isinstance(one, str) for one in exempt):
            raise invalid_argument("exempt_waits", 'must be a list of names, as in ["approval"]')
        signature = Signature(
            self.name,
            function,
            is_batch=batch is not None,
            is_digest=digest is not None,
            strict=options.get("strict"),
            injected=options.get("injected", ()),
        )
        self._app = app
        may_retry = build_retry_test(options.get("retry_on"))
        self._definition = Definition(self.name, options, signature, batch, digest, may_retry)
        self._options: dict[str, Any] = {}
        self._fields: dict[str, Any] = {}
        self._merge_options(_pick_options(options, TaskOptions))
        if batch is not None and batch.wait >= self._fields.get("attempt_timeout", timedelta.max):
            raise invalid_argument("wait", "counts towards the timeout, so it has to be shorter")
        when = _pick_options(options, When)
        if "immediately" in when:
            raise invalid_argument("immediately", "is for job.schedule, not for a job's definition")
        if (when or "arguments" in options) and not is_schedule_off(when):
            self._refuse_digest("have a schedule")
            encode_schedule(to_schedule_fields(when))

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> R:
        run = self._definition.run
        if run is None:
            raise TypeError(f"the job {self.name} is only declared here: enqueue it")
        return cast(R, run(*args, **kwargs))

    def __repr__(self) -> str:
        return f"<Job {self.name}>"

    def using(self, **options: Unpack[CallOptions]) -> Self:
        """Returns a copy with other options, as in `charge.using(delay="3d").enqueue(customer)`."""
        _celery_names.refuse_celery_options(options)
        check_names(CallOptions, options)
        other = copy.copy(self)
        other._merge_options(options)
        return other

    def enqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> Handle[R]:
        """Enqueues a call for a worker to run. An invalid argument raises `INVALID_ARGUMENT`."""
        call = self._prepare(args, kwargs, is_sent_once=True)
        return self._app.enqueue_many([call], request_id=self._options.get("request_id"))[0]

    async def aenqueue(self, /, *args: P.args, **kwargs: P.kwargs) -> AsyncHandle[R]:
        """The asyncio version of `enqueue`."""
        call = self._prepare(args, kwargs, is_sent_once=True)
        request_id = self._options.get("request_id")
        return (await self._app.aenqueue_many([call], request_id=request_id))[0]

    def prepare(self, /, *args: P.args, **kwargs: P.kwargs) -> JobCall[R]:
        """Checks the arguments, and returns a call for `app.enqueue_many` or a group."""
        return self._prepare(args, kwargs, is_sent_once=False)

    def step(self, /, **arguments: object) -> Step[R]:
        """Returns a later step for `chain`, with these arguments.

        The first parameter that is not among them gets the result of the previous step.
        """
        self._refuse_digest("be a step of a chain")
        return Step(self, arguments)

    def handle(self, task_id: str) -> Handle[R]:
        """Returns the handle of a task of this job that was enqueued elsewhere."""
        return Handle(self._app.client, Receipt(task_id), self._definition.signature)

    def async_handle(self, task_id: str) -> AsyncHandle[R]:
        """The asyncio version of `handle`."""
        return AsyncHandle(self._app.async_client, Receipt(task_id), self._definition.signature)

    def schedule(self, schedule_id: str, when: When, /, *args: P.args, **kwargs: P.kwargs) -> None:
        """Creates or replaces a schedule that calls the job, such as one for each customer.

        If another declared job has a schedule with this id, it raises `SCHEDULE_EXISTS`.
        """
        plan = self._plan_schedule(when, self._definition.signature.name_arguments(args, kwargs))
        if left_out := self._list_uninherited(when, plan[0]):
            self._open_schedules().require_defaults(schedule_id, left_out)
        apply = functools.partial(self._open_schedules().apply, schedule_id, *plan)
        if not self._app._join_transaction(apply):
            apply()

    async def aschedule(
        self, schedule_id: str, when: When, /, *args: P.args, **kwargs: P.kwargs
    ) -> None:
        """The asyncio version of `schedule`."""
        plan = self._plan_schedule(when, self._definition.signature.name_arguments(args, kwargs))
        if left_out := self._list_uninherited(when, plan[0]):
            await self._open_async_schedules().require_defaults(schedule_id, left_out)
        apply = functools.partial(self._open_schedules().apply, schedule_id, *plan)
        if not await self._app._ajoin_transaction(apply):
            await self._open_async_schedules().apply(schedule_id, *plan)

    def update_schedule(self, schedule_id: str, /, **changes: Unpack[ScheduleChanges]) -> None:
        """Gives one of this job's schedules other arguments, another zone or another start time.

        Everything else stays, including a pause.
        """
        plan = self._plan_schedule_update(changes)
        update = functools.partial(self._open_schedules().update, schedule_id, *plan)
        if not self._app._join_transaction(update):
            update()

    async def aupdate_schedule(
        self, schedule_id: str, /, **changes: Unpack[ScheduleChanges]
    ) -> None:
        """The asyncio version of `update_schedule`."""
        plan = self._plan_schedule_update(changes)
        update = functools.partial(self._open_schedules().update, schedule_id, *plan)
        if not await self._app._ajoin_transaction(update):
            await self._open_async_schedules().update(schedule_id, *plan)

    def pause_schedule(
        self, schedule_id: str, /, *, reason: str | None = None, until: datetime | None = None
    ) -> None:
        """Skips the runs of one of this job's schedules, until `resume_schedule` or `until`.

        A run that has begun still gets its retries.
        """
        pause = functools.partial(self._open_schedules().pause, schedule_id, reason, until)
        if not self._app._join_transaction(pause):
            pause()

    async def apause_schedule(
        self, schedule_id: str, /, *, reason: str | None = None, until: datetime | None = None
    ) -> None:
        """The asyncio version of `pause_schedule`."""
        pause = functools.partial(self._open_schedules().pause, schedule_id, reason, until)
        if not await self._app._ajoin_transaction(pause):
            await self._open_async_schedules().pause(schedule_id, reason, until)

    def resume_schedule(self, schedule_id: str, /, *, catch_up: bool = False) -> None:
        """Ends a pause. With `catch_up`, the catch-up policy applies to the runs of the pause."""
        resume = functools.partial(self._open_schedules().resume, schedule_id, catch_up)
        if not self._app._join_transaction(resume):
            resume()

    async def aresume_schedule(self, schedule_id: str, /, *, catch_up: bool = False) -> None:
        """The asyncio version of `resume_schedule`."""
        resume = functools.partial(self._open_schedules().resume, schedule_id, catch_up)
        if not await self._app._ajoin_transaction(resume):
            await self._open_async_schedules().resume(schedule_id, catch_up)

    def unschedule(self, schedule_id: str) -> list[str] | None:
        """Deletes the schedule if it exists, and returns the ids of its runs that are under way.

        Those runs go on. The result is None if the deletion waits for a transaction's commit. If
        the schedule belongs to another declared job, it raises `SCHEDULE_EXISTS`.
        """
        delete = functools.partial(self._open_schedules().delete, schedule_id)
        return None if self._app._join_transaction(delete) else delete()

    async def aunschedule(self, schedule_id: str) -> list[str] | None:
        """The asyncio version of `unschedule`."""
        delete = functools.partial(self._open_schedules().delete, schedule_id)
        if await self._app._ajoin_transaction(delete):
            return None
        return await self._open_async_schedules().delete(schedule_id)

    def schedules(self) -> Iterator[Schedule]:
        """Yields this job's schedules, also in its former queues, without their arguments.

        It leaves out the schedule in the job's definition, which deploys create and remove.
        """
        return self._open_schedules().list(self._app.name, self._list_queue_names())

    def aschedules(self) -> AsyncIterator[Schedule]:
        """The asyncio version of `schedules`."""
        return self._open_async_schedules().list(self._app.name, self._list_queue_names())

    def implement(
        self, function: Callable[P, R | Coroutine[Any, Any, R]], /
    ) -> Callable[P, R | Coroutine[Any, Any, R]]:
        """Decorates the function that implements a job declared with `@app.declaration`."""
        if self._definition.run is not None:
            raise TypeError(f"the job {self.name} is implemented already")
        self._definition.run = function
        return function

    def on_failure(
        self, function: Callable[Concatenate[JobFailed, P], object], /
    ) -> Callable[Concatenate[JobFailed, P], object]:
        """Decorates the function to run when the job has failed permanently or missed its start.

        The function receives a JobFailed and the job's arguments. It runs as a separate task, so it
        is retried if it raises.

        It also runs when a schedule skips a run, except for a pause, and then gets None for each
        required argument. So check the failure's state before you act on it.
        """
        definition = self._definition
        if definition.own_on_failure is not None:
            raise TypeError(f"the job {self.name} has a failure handler already")
        if definition.is_declaration and not definition.options.get("has_failure_handler"):
            fix = "give its declaration has_failure_handler=True"
            raise TypeError(f"producers of {self.name} would not ask for this handler: {fix}")
        definition.own_on_failure = function
        return function

    def _prepare(
        self, args: Sequence[object], kwargs: Mapping[str, object], *, is_sent_once: bool
    ) -> JobCall[R]:
        signature = self._definition.signature
        named = signature.name_arguments(args, kwargs)
        fields = self._build_task(named)
        # Hooks may record the id before a worker can start the job. What `prepare` returns cannot
        # have one, because it may be enqueued twice, or become a member of a group.
        if is_sent_once and self._app._enqueue_hooks:
            given = {**self._options, **fields}
            if not any(given.get(key) for key in _DECIDE_THE_ID):
                fields["task_id"] = str(uuid.uuid4())
        return JobCall(self._run_hooks(fields, named), signature, self._app)

    def _refuse_digest(self, what: str) -> None:
        if self._definition.digest is not None:
            why = f"is a digest, whose events share a task: it cannot {what}"
            raise invalid_argument(self.name, why)

    def _merge_options(self, options: Mapping[str, Any]) -> None:
        for key in options.keys() & {"task_id", "delay", "at", "dedupe"}:
            self._refuse_digest(f"take the option {key}")
        merged = {**self._options, **options}
        if "labels" in self._options and "labels" in options:
            merged["labels"] = {**self._options["labels"], **options["labels"]}
        self._options, self._fields = merged, to_task_fields(merged)
        encode_task(TaskFields, self._fields)

    def _build_task(self, named: Mapping[str, object]) -> dict[str, Any]:
        definition = self._definition
        fields = self._build_policy()
        payload = definition.signature.encode_payload(named)
        if payload:
            fields.update(payload=payload, content_type=definition.signature.form.content_type)
        if definition.digest is not None:
            (event,) = definition.signature.decode_arguments(payload).arguments.values()
            fields.update(definition.digest.build_fields(self.name, event))
        compute_key = self._options.get("concurrency_key")
        if callable(compute_key):
            arguments = definition.signature.decode_arguments(payload)
            key = compute_key(*arguments.args, **arguments.kwargs)
            fields["concurrency_key"] = "" if key is None else str(key)
        return fields

    def _run_hooks(self, fields: dict[str, Any], named: Mapping[str, object]) -> TaskFields:
        """Lets the application's `before_enqueue` hooks change a task's labels and metadata."""
        if not self._app._enqueue_hooks:
            return cast(TaskFields, fields)
        signature = self._definition.signature
        own = {key: dict(fields.get(key) or {}) for key in ("labels", "metadata")}
        arguments = signature.flatten(signature._bind(named))
        new = NewJob(self.name, arguments, own["labels"], own["metadata"], fields.get("task_id"))
        for hook in self._app._enqueue_hooks:
            hook(new)
        encode_task(TaskFields, own)
        return cast(TaskFields, {**fields, **own})

    def _build_step(self, named: Mapping[str, object], previous: str) -> dict[str, Any]:
        signature = self._definition.signature
        free = (one for key, one in signature.parameters.items() if key not in named)
        into = next((one.name for one in free if one.kind not in _VARIADIC), None)
        if into is None:
            return self._build_task(signature.name_arguments((), named))
        if callable(self._options.get("concurrency_key")):
            why = "is computed from arguments that a step gets only later: give a string with using"
            raise invalid_argument("concurrency_key", why)
        if signature.takes_list and not named:
            payload = encode_reference(previous, None, {})
        else:
            bound = signature.encode_payload(signature.name_arguments((), named), missing=into)
            payload = encode_reference(previous, into, json.loads(bound))
        return {**self._build_policy(), "payload": payload, "content_type": CHAINED}

    def _build_declaration(self) -> Json:
        """Describes the job to the server, which gives its policy to any producer's tasks."""
        schema = None
        # A job that is only declared here may have annotations that this process cannot resolve.
        with contextlib.suppress(NameError):
            schema = self._definition.signature.form.schema_text
        return {
            "jobId": self.name,
            "taskTemplate": encode_task(TemplateFields, self._fields),
            "hasFailureHandler": self._definition.has_failure_handler,
            "inputSchema": schema,
        }

    def _build_policy(self) -> dict[str, Any]:
        """Returns the fields that do not depend on the arguments.

        The server has them from the declaration too, but only if it is new enough and a worker has
        declared the job already.
        """
        definition = self._definition
        fields = {**self._fields, "worker": self.name}
        if definition.has_failure_handler:
            target = Target(worker=WorkerTarget(definition.failure_handler_name))
            callback = Callback(["DEAD_LETTER", "MISSED"], target, include_payload=True)
            fields["callbacks"] = [*fields.get("callbacks", ()), callback]
        return fields

    def _open_schedules(self) -> JobSchedules:
        strictness = self._definition.signature.strictness
        return JobSchedules(self._app.client.schedules, self.name, self._queue, strictness)

    def _open_async_schedules(self) -> AsyncJobSchedules:
        schedules = self._app.async_client.schedules
        strictness = self._definition.signature.strictness
        return AsyncJobSchedules(schedules, self.name, self._queue, strictness)

    @property
    def _queue(self) -> str:
        return self._options.get("queue") or "default"

    def _list_queue_names(self) -> list[str]:
        return sorted({self._queue, *self._app._list_queues()})

    def _plan_schedule_update(self, changes: Mapping[str, Any]) -> tuple[ScheduleFields, bool]:
        """Returns the fields that an update changes, and whether they include the input."""
        check_names(ScheduleChanges, changes)
        if not changes:
            raise invalid_argument("changes", "are empty: give arguments, time_zone or start_time")
        for key, value in changes.items():
            # Such a value probably comes from an empty column, and would clear the setting.
            if value is None or value == "":
                raise invalid_argument(key, "is empty: give a value, or leave it out")
        fields = {key: one for key, one in changes.items() if key != "arguments"}
        if "arguments" in changes:
            named = self._definition.signature.name_arguments((), changes["arguments"])
            new = self._build_task(named)
            task = {"payload": new.get("payload", b""), "content_type": new.get("content_type", "")}
            if callable(self._options.get("concurrency_key")):
                task["concurrency_key"] = new["concurrency_key"]
            fields["task"] = task
        encode_schedule(fields)
        return cast(ScheduleFields, fields), "arguments" in changes

    def _plan_schedule(
        self, when: Mapping[str, Any], named: Mapping[str, object]
    ) -> tuple[ScheduleFields, bool]:
        """Returns the fields of a run-time schedule, and whether a new one starts at once."""
        fields = self._build_schedule(when, named)
        return fields, bool(encode(bool, when.get("immediately"), "immediately"))

    def _list_uninherited(
        self, when: Mapping[str, Any], fields: ScheduleFields
    ) -> dict[str, tuple[str, str]]:
        """Finds the options that the definition changes from their defaults, and `when` omits.

        Each comes with the value that it would get, and with the reason for a refusal.
        """
        own = self._definition.options
        catchup: Any = own.get("catchup")
        mode = catchup["mode"] if isinstance(catchup, Mapping) and "mode" in catchup else catchup
        mode = getattr(mode, "mode", mode)
        changed: dict[str, tuple[str, str]] = {}
        if (own.get("overlap_policy") or "skip").lower() != "skip":
            changed["overlap_policy"] = ("SKIP", _NOT_INHERITED)
        if isinstance(mode, str) and mode.lower() in ("skip", "all"):
            changed["catchup"] = ("ONCE", _NOT_INHERITED)
        zone, default = own.get("time_zone"), str(dict(fields).get("time_zone", "UTC"))
        if zone and zone != default and not when.get("time_zone") and depends_on_zone(when):
            # Inheriting the zone would move the runs of every schedule that is written again.
            changed["time_zone"] = (default, f"{_NOT_INHERITED}, as {zone!r} or {default!r}")
        return {name: one for name, one in changed.items() if not when.get(name)}

    def _build_schedule(
        self, when: Mapping[str, Any], named: Mapping[str, object]
    ) -> ScheduleFields:
        check_names(When, when)
        self._refuse_digest("have a schedule")
        task = self._build_task(named)
        for key in task.keys() - resolve_hints(TemplateFields).keys():
            raise invalid_argument(key, "is for one task, not for a schedule")
        # The labels are set on the schedule, which passes them on to its tasks.
        fields = {**to_schedule_fields(when), "labels": task.pop("labels", None), "task": task}
        # An interval has no time of day, so it does not follow the application's zone.
        if not when.get("time_zone") and when.get("every") is None:
            zone = self._app._choose_time_zone(self.name)
            fields.update({"time_zone": zone} if zone else {})
        encode_schedule(fields)
        return cast(ScheduleFields, fields)

    def _build_own_schedule(self) -> ScheduleFields | None:
        options = self._definition.options
        when = _pick_options(options, When)
        if not when or is_schedule_off(when):
            return None
        named = self._definition.signature.name_arguments((), options.get("arguments", {}))
        fields = self._build_schedule(when, named)
        # With the form, each change of the signature would write the schedule, and undo edits.
        task = cast("dict[str, Any]", fields["task"])
        if "content_type" in task:
            task["content_type"] = JSON
        return fields


@dataclass(frozen=True)
class Step[R]:
    """A job that waits for one of its arguments, which a chain supplies. `job.step` returns it."""

    _job: Job[..., Any]
    _arguments: Mapping[str, object]
    _name: str | None = None

    def named(self, name: str) -> Step[R]:
        """Names the last step, and with it the whole chain as a member of a group."""
        return replace(self, _name=name)

    def _link_to(self, previous: str) -> JobCall[R]:
        job = self._job
        fields = job._run_hooks(job._build_step(self._arguments, previous), self._arguments)
        # A job that is only declared here may run in another language, which never has this form.
        # If it used only a part of the previous result, each task would wait for a better worker.
        if fields.get("content_type") == CHAINED and job._definition.run is not None:
            fields = job._definition.signature.form.mark_step(fields)
        return JobCall(fields, job._definition.signature, job._app, self._name)


class CoroutineJob[**P, R](Job[P, R]):
    """Tells type checkers that a direct call of an `async def` job has to be awaited."""

    if TYPE_CHECKING:

        def __call__(  # type: ignore[override]
            self, /, *args: P.args, **kwargs: P.kwargs
        ) -> Coroutine[Any, Any, R]: ...


def _pick_options(options: Mapping[str, Any], shape: type) -> dict[str, Any]:
    return {key: one for key, one in options.items() if key in resolve_hints(shape)}
