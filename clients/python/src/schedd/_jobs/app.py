"""Defines App, which registers the jobs of one application and builds their worker."""

import fnmatch
import functools
import os
import re
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Protocol, Unpack, cast, overload

from schedd import _celery_names
from schedd._async.awaited import AsyncAwaitedJobs
from schedd._durations import Duration, parse_duration
from schedd._errors import invalid_argument
from schedd._fields import QueueFields, TaskFields
from schedd._inputs import encode_task
from schedd._jobs.calls import JobFailed
from schedd._jobs.chained_input import CHAINED, fetch_input
from schedd._jobs.declaration import Declaration
from schedd._jobs.generated_options import QueueOptions
from schedd._jobs.groups import All, Member
from schedd._jobs.handlers import JobHandlers, Surroundings
from schedd._jobs.job import CoroutineJob, Job
from schedd._jobs.middleware import Middleware, build_retry_test, check_middleware
from schedd._jobs.options import Digest, JobDefaults, JobOptions, to_queue_fields, to_task_fields
from schedd._jobs.producer import Connection, EnqueueHook, Producer, check_enqueue_hook
from schedd._jobs.running_apps import RunningJobs
from schedd._jobs.starts import Start, is_start_deferred
from schedd._jobs.worker import AppWorker
from schedd._own_queues import encode_own_queue
from schedd._sync.awaited import AwaitedJobs
from schedd._wire import Json, check_names, encode
from schedd._worker.batches import Batch
from schedd._worker.blocking import Worker
from schedd._worker.handlers import Handler, handler_name_of
from schedd._worker.loop import AsyncWorker, JobSettings
from schedd._worker.options import WorkerOptions
from schedd._worker.process_pool import ProcessSettings
from schedd._worker.task import WorkerTask, current_task

VERSION_CHARACTERS_MAX = 255

# The pytest plugin uses this set to point every application at its test server.
all_apps: weakref.WeakSet[App] = weakref.WeakSet()

# In tests, batches are collected for at most this long, because that wait takes real time even on
# the test clock.
TEST_BATCH_WAIT = timedelta(milliseconds=50)


class JobDecorator(Protocol):
    @overload
    def __call__[**P, R](
        self, run: Callable[P, Coroutine[Any, Any, R]], /
    ) -> CoroutineJob[P, R]: ...
    @overload
    def __call__[**P, R](self, run: Callable[P, R], /) -> Job[P, R]: ...


class BatchDecorator(Protocol):
    @overload
    def __call__[Item, R](
        self, run: Callable[[list[Item]], Awaitable[Sequence[R | Exception]]], /
    ) -> Job[[Item], R]: ...
    @overload
    def __call__[Item, R](
        self, run: Callable[[list[Item]], Sequence[R | Exception]], /
    ) -> Job[[Item], R]: ...
    @overload
    def __call__[Item](
        self, run: Callable[[list[Item]], Awaitable[None] | None], /
    ) -> Job[[Item], None]: ...


class DigestDecorator(Protocol):
    @overload
    def __call__[Item, R](
        self, run: Callable[[list[Item]], Coroutine[Any, Any, R]], /
    ) -> Job[[Item], R]: ...
    @overload
    def __call__[Item, R](self, run: Callable[[list[Item]], R], /) -> Job[[Item], R]: ...


class App(Producer):
    """Holds the jobs of one application. It connects when it is first used.

    Args:
        name: Must be unique in the namespace. The application deletes the schedules that were
            declared under this name and are no longer in its code.
        queues: The settings of the application's queues, by name. Its workers poll these queues in
            addition to those of its jobs.
        store: The store that deduplicates jobs with `once=True`.
        defaults: The options of every job that does not set them itself. Labels are merged.
        routes: Options for the jobs whose name or `module.function` matches a pattern, as in
            `{"shop.mail.*": {"queue": "mail"}}`. They override `defaults`, but not a job's own.
        time_zone: The zone of the jobs' schedules that name none. The default is UTC.
        middleware: Functions that run around every job, the first outermost. See `middleware`.
        qualified_names: Names each job `module.function`, as Celery does, instead of `function`.
            Use it if modules have functions of the same name. Moving a function then renames a job.
        version: Tells releases apart whose jobs have the same signatures, but accept other values.
            A worker leaves a payload that it cannot read to the workers of other versions. The
            default is `SCHEDD_APP_VERSION`.
    """

    if not TYPE_CHECKING:
        __getattr__ = _celery_names.build_getattr(_celery_names.APP)

    def __init__(
        self,
        name: str,
        *,
        queues: Mapping[str, QueueOptions | QueueFields] | None = None,
        store: object = None,
        defaults: JobDefaults | None = None,
        routes: Mapping[str, JobDefaults] | None = None,
        time_zone: str | None = None,
        middleware: Sequence[Middleware] = (),
        qualified_names: bool = False,
        version: str | None = None,
        **connection: Unpack[Connection],
    ) -> None:
        _celery_names.refuse_celery_options(connection)
        check_names(Connection, connection)
        if not isinstance(name, str) or not re.fullmatch(r"[A-Za-z0-9_.-]{1,63}", name):
            raise invalid_argument("name", "must be 1 to 63 of [A-Za-z0-9_.-]")
        self.name = name
        self._queues = {key: to_queue_fields(key, one) for key, one in (queues or {}).items()}
        self._defaults = _check_defaults(defaults or {}, "defaults.")
        self._routes = _check_routes(routes or {})
        self._middleware: list[Middleware] = []
        for one in middleware:
            self.middleware(one)
        self._has_qualified_names = qualified_names
        self._version = os.environ.get("SCHEDD_APP_VERSION", "") if version is None else version
        if not isinstance(self._version, str) or len(self._version) > VERSION_CHARACTERS_MAX:
            why = f"must be a string of at most {VERSION_CHARACTERS_MAX} characters"
            raise invalid_argument("SCHEDD_APP_VERSION" if version is None else "version", why)
        self._store = store
        self._on_failure: Callable[[JobFailed], object] | None = None
        self._jobs: dict[str, Job[..., Any]] = {}
        if "timeout" in connection:
            connection["timeout"] = parse_duration(connection["timeout"], "timeout")
        super().__init__(connection)
        self._time_zone = encode(str, time_zone, "time_zone")
        all_apps.add(self)

    @overload
    def job[**P, R](self, run: Callable[P, Coroutine[Any, Any, R]], /) -> CoroutineJob[P, R]: ...
    @overload
    def job[**P, R](self, run: Callable[P, R], /) -> Job[P, R]: ...
    @overload
    def job(self, /, **options: Unpack[JobOptions]) -> JobDecorator: ...
    def job(self, run: Any = None, /, **options: Unpack[JobOptions]) -> Any:
        """Decorates a function, blocking or `async`, as a job."""
        add = functools.partial(self._add, options=options, is_implemented=True)
        return add if run is None else add(run)

    @overload
    def declaration[**P, R](
        self, stub: Callable[P, Coroutine[Any, Any, R]], /
    ) -> CoroutineJob[P, R]: ...
    @overload
    def declaration[**P, R](self, stub: Callable[P, R], /) -> Job[P, R]: ...
    @overload
    def declaration(self, /, **options: Unpack[JobOptions]) -> JobDecorator: ...
    def declaration(self, stub: Any = None, /, **options: Unpack[JobOptions]) -> Any:
        """Declares a job by its signature only. `@job.implement` or another program runs it."""
        add = functools.partial(self._add, options=options, is_implemented=False)
        return add if stub is None else add(stub)

    def batch_job(
        self, *, size: int, wait: Duration, **options: Unpack[JobOptions]
    ) -> BatchDecorator:
        """Decorates a function that takes a list, as a job that is enqueued item by item.

        It gets up to `size` items, collected for at most `wait`, and returns a result or an
        exception for each. If it returns None, all have succeeded.
        """

        def add(run: Any, /) -> Any:
            batch = Batch(run, size=size, wait=wait)
            return self._add(run, options=options, is_implemented=True, batch=batch)

        return add

    def digest_job(
        self,
        *,
        wait: Duration,
        key: Callable[[Any], object] | None = None,
        max: int | None = None,
        **options: Unpack[JobOptions],
    ) -> DigestDecorator:
        """Decorates a function that takes a list, as a job that is enqueued event by event.

        The server collects events with the same `key` for the duration `wait`, or until there are
        `max` of them, and then runs the function once with all of them.
        """
        digest = Digest(key, parse_duration(wait, "wait"), max)

        def add(run: Any, /) -> Any:
            return self._add(run, options=options, is_implemented=True, digest=digest)

        return add

    def middleware[M: Middleware](self, function: M, /) -> M:
        """Decorates a generator that runs around every job, batch, digest and failure handler.

        It gets a JobRun, and the job runs at its one `yield`, which raises what the job raises. It
        may raise another exception instead, but it cannot make a failed job succeed. A function
        that returns a context manager works too. After the `yield`, `run.result` is what the job
        has returned.
        """
        check_middleware(function)
        self._middleware.append(function)
        return function

    def on_failure[F: Callable[[JobFailed], object]](self, function: F, /) -> F:
        """Decorates the failure handler of all jobs that have none of their own.

        It gets only the JobFailed, which has the `job` and its `arguments`.
        """
        if self._on_failure is not None:
            raise TypeError(f"the application {self.name} has a failure handler already")
        self._on_failure = function
        for job in self._jobs.values():
            job._definition.default_on_failure = function
        return function

    def before_enqueue[H: EnqueueHook](self, function: H, /) -> H:
        """Decorates a function that gets a NewJob for each call, and may add labels and metadata.

        It runs in the caller's thread when the arguments have been checked, which for a member of
        a group is in `prepare`. If it raises, nothing is enqueued. Schedules do not call it.
        """
        self._enqueue_hooks.append(check_enqueue_hook(function))
        return function

    def start_jobs(self, what: All | Member, task: WorkerTask | None = None) -> None:
        """Starts other jobs from inside a job, which then completes only after they have ended.

        In a batch job, `task` says which task of `current_batch()` is their parent.
        """
        attempt = task or current_task()
        if is_start_deferred(attempt):
            return
        start = Start(attempt, what)
        with start:
            self.client.groups.start(attempt, start.children, policy=start.policy)

    def astart_jobs(
        self, what: All | Member, task: WorkerTask | None = None
    ) -> Coroutine[Any, Any, None]:
        """The asyncio version of `start_jobs`."""
        attempt = task or current_task()
        # The start is registered outside the coroutine, so that a forgotten `await` fails the
        # attempt instead of silently starting nothing.
        start = None if is_start_deferred(attempt) else Start(attempt, what)

        async def send_all() -> None:
            if start is None:
                return
            with start:
                await self.async_client.groups.start(attempt, start.children, policy=start.policy)

        return send_all()

    def awaited(self, task: WorkerTask | None = None) -> AwaitedJobs:
        """Returns the jobs that the running job waited for: its group, or those in `after`."""
        return AwaitedJobs(self.client, task or current_task())

    def async_awaited(self, task: WorkerTask | None = None) -> AsyncAwaitedJobs:
        """The asyncio version of `awaited`."""
        return AsyncAwaitedJobs(self.async_client, task or current_task())

    def declare(self) -> None:
        """Updates the cluster's jobs, queues and schedules to match the code, as a worker does."""
        declaration, calls = self._build_declaration(), self.client._calls
        declaration.read(calls.call(declaration.call(calls.settings.namespace)))

    def work(self, *, declare: bool = True, **options: Unpack[WorkerOptions]) -> None:
        """Declares the application, and runs its jobs until SIGTERM or Ctrl-C."""
        self.worker(declare=declare, **options).run()

    def worker(self, *, declare: bool = True, **options: Unpack[WorkerOptions]) -> Worker:
        """Returns a worker that runs in the background for the duration of a `with` block."""
        return Worker._from_async(self.async_worker(declare=declare, **options))

    def async_worker(
        self, *, declare: bool = True, **options: Unpack[WorkerOptions]
    ) -> AsyncWorker:
        """Returns a worker for `async with`. It runs coroutines on the caller's event loop."""
        return self._build_worker(declare, options, None)

    def _build_worker(
        self, declare: bool, options: WorkerOptions, processes: ProcessSettings | None
    ) -> AppWorker:
        declaration, handlers = self._build_declaration(), self._build_handlers()
        if not handlers:
            why = f"the application {self.name} implements none: import the modules that do"
            raise invalid_argument("jobs", why)
        jobs = [job._definition for job in self._jobs.values()]
        homes = {job.name: job.options.get("queue") or "default" for job in jobs}
        used = {homes[job.name] for job in jobs if job.run or job.on_failure}
        options.setdefault("queues", sorted({*used, *self._queues}))
        options.setdefault("capture_logging", True)
        version = {"schedd/version": self._version} if self._version else {}
        options["labels"] = {**options.get("labels", {}), **declaration.labels, **version}
        settings = JobSettings(homes, self._fetch_input, processes)
        client = self.client._calls.settings
        queues = options["queues"]
        served = [name for name, home in homes.items() if name in handlers and home in queues]
        running = RunningJobs(self, (client.nodes._all, client.namespace, self.name), served)
        declared = declaration if declare else None
        return AppWorker(self.client, handlers, declared, options, settings, running)

    def _identify_code(self) -> str:
        """Returns what the cluster tells the workers of different code apart by."""
        return f"{self._build_declaration().labels['schedd/revision']} {self._version}"

    async def _fetch_input(self, task: WorkerTask) -> None:
        job = self._jobs.get(handler_name_of(task))
        if (
            job
            and not job._definition.signature.parameters
            and task.record.content_type == CHAINED
            # A step with a form was written for a version of this job that does have parameters.
            and not task._assignment.comparable_form
        ):
            # A step without input can follow any job, whatever that has returned.
            task._input = b""
            return
        await fetch_input(lambda: self.client, task)

    def _add(
        self,
        function: Callable[..., Any],
        *,
        options: JobOptions,
        is_implemented: bool,
        batch: Batch | None = None,
        digest: Digest | None = None,
    ) -> Job[..., Any]:
        if not callable(function):
            raise TypeError(f"a job's options are keywords, as in name={function!r}")
        job: Job[..., Any] = Job(self, function, self._fill_in(options, function), batch, digest)
        if job.name in self._jobs:
            modules = f"{self._jobs[job.name].__module__} and {job.__module__}"
            fix = "give one of them name=, or give the App qualified_names=True"
            raise invalid_argument("name", f"{modules} each have a job {job.name}: {fix}")
        if is_implemented:
            job._definition.run, job._definition.is_declaration = function, False
        job._definition.signature.sends_defaults = not is_implemented
        job._definition.default_on_failure = self._on_failure
        self._jobs[job.name] = job
        return job

    def _fill_in(self, options: JobOptions, function: Callable[..., Any]) -> JobOptions:
        """Adds the application's defaults, and the options of the job's route."""
        filled = JobOptions()
        for layer in (self._defaults, self._find_route(options, function), options):
            earlier = filled.get("labels")
            filled = cast(JobOptions, {**filled, **layer})
            if earlier and layer.get("labels"):
                filled["labels"] = {**earlier, **layer["labels"]}
        if self._has_qualified_names and not options.get("name"):
            if function.__module__ == "__main__":
                why = f"the module of {function.__name__} has another name where it is imported"
                raise invalid_argument("name", f"{why}: move the job out of the script, or name it")
            filled["name"] = f"{function.__module__}.{function.__name__}"
        return filled

    def _find_route(self, options: JobOptions, function: Callable[..., Any]) -> JobDefaults:
        """Returns the route with the job's exact name or, as in Celery, the first that fits."""
        own = getattr(function, "__name__", "")
        names = (options.get("name") or own, f"{function.__module__}.{own}")
        exact = [name for name in names if name in self._routes]
        fitting = [key for key in self._routes if any(fnmatch.fnmatchcase(n, key) for n in names)]
        return next((self._routes[key] for key in (*exact, *fitting)), JobDefaults())

    def _list_queues(self) -> dict[str, QueueFields]:
        named = [job._definition.options.get("queue") for job in list(self._jobs.values())]
        return {**{name: QueueFields() for name in named if name}, **self._queues}

    def _find_own_queue(self, queue_id: str) -> Json | None:
        fields = self._list_queues().get(queue_id)
        return None if fields is None else encode_own_queue(self.name, queue_id, fields)

    def _build_declaration(self) -> Declaration:
        self._discover()
        schedules = {
            f"{self.name}:{name}": job._build_own_schedule() for name, job in self._jobs.items()
        }
        recurring = {key: one for key, one in schedules.items() if one}
        jobs = [job._build_declaration() for job in self._jobs.values()]
        return Declaration(self.name, self._list_queues(), recurring, jobs)

    def _build_handlers(self) -> dict[str, Handler]:
        handlers: dict[str, Handler] = {}
        surroundings = Surroundings(
            self._middleware, self._around_coroutine, self._test_id or "", self
        )
        for definition in (job._definition for job in self._jobs.values()):
            if definition.run is None and definition.on_failure is None:
                continue
            once = definition.options.get("once") or None
            store = self._store if once is True else once
            if once and store is None:
                raise invalid_argument(
                    "once", f"{definition.name} needs a store: give App a store="
                )
            own = JobHandlers(definition, store, surroundings)
            handlers.update(own.by_name(TEST_BATCH_WAIT if self._test_id else timedelta.max))
        return handlers

    # The application of the Django integration overrides the methods below.

    def _discover(self) -> None:
        """Imports the modules that define jobs."""

    def _around_coroutine(self, run: Callable[[], Awaitable[Any]]) -> Awaitable[Any]:
        return run()


def _check_routes(routes: Mapping[str, JobDefaults]) -> dict[str, JobDefaults]:
    if not isinstance(routes, Mapping) or not all(isinstance(key, str) for key in routes):
        raise invalid_argument("routes", 'give a dict, as in {"shop.mail.*": {"queue": "mail"}}')
    return {key: _check_defaults(one, f"routes.{key}.") for key, one in routes.items()}


def _check_defaults(defaults: JobDefaults, prefix: str) -> JobDefaults:
    _celery_names.refuse_celery_options(defaults, prefix)
    check_names(JobDefaults, defaults, prefix)
    if callable(defaults.get("concurrency_key")):
        why = "cannot be a function, because each job has other arguments"
        raise invalid_argument(f"{prefix}concurrency_key", why)
    options = dict(defaults)
    build_retry_test(options.pop("retry_on", None))
    encode(bool, options.pop("strict", None), f"{prefix}strict")
    encode_task(TaskFields, to_task_fields(options))
    return defaults.copy()
