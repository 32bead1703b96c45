"""The application of a Django project. It discovers jobs, and follows the ORM's transactions."""

import functools
import logging
import warnings
from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import UTC, datetime
from typing import Any, TypedDict

import django
from asgiref.sync import ThreadSensitiveContext, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, connections
from django.utils.module_loading import import_string

from schedd import (
    App,
    AsyncClient,
    Client,
    JobDefaults,
    Middleware,
    QueueFields,
    QueueOptions,
    SchedulerError,
)
from schedd._durations import Duration
from schedd._errors import invalid_argument
from schedd._jobs.calls import Submission
from schedd._jobs.middleware import check_middleware
from schedd._jobs.producer import EnqueueHook, NewJob, check_enqueue_hook
from schedd._jobs.worker import AppWorker
from schedd._outbox_rows import PayloadLimit, build_row
from schedd._settings import ApiKey, Tls
from schedd._task_limits import check_limits
from schedd._wire import check_names
from schedd._worker.task import running_tasks
from schedd.contrib.django._discovery import import_job_modules
from schedd.contrib.django._eager.attempts import in_eager_job
from schedd.contrib.django._eager.cluster import EagerCluster
from schedd.contrib.django._receiver import DjangoStore
from schedd.contrib.django._unsent import (
    find_in_outbox,
    find_uncommitted,
    send_on_commit,
    warn_if_in_test_case,
)
from schedd.models import Task
from schedd.outbox import enqueue_tasks

# These keys are read at each use, so that a test can change them with `override_settings`.
EAGER_KEYS = ("EAGER", "EAGER_PROPAGATES")

ONCE_WARNING = (
    "a job with once=True calls schedd after its commit. If that call fails, no retry repeats it: "
    'enqueue with "OUTBOX": True, and schedule from a job without once'
)
ZONE_WARNING = (
    "the schedule of the job %s, and any other without a time_zone, runs in UTC and not in "
    'Django\'s TIME_ZONE, %s. Add "TIME_ZONE": TIME_ZONE to the setting SCHEDD, or '
    '"TIME_ZONE": "UTC" to keep these times'
)

logger = logging.getLogger("schedd.app")


class Setting(TypedDict, total=False):
    """The keys of `settings.SCHEDD`. Those not described here are the options of `App`."""

    NAME: str
    QUEUES: Mapping[str, QueueOptions | QueueFields]
    DEFAULTS: JobDefaults
    ROUTES: Mapping[str, JobDefaults]
    TIME_ZONE: str
    MIDDLEWARE: Sequence[str | Middleware]
    """Functions, or their dotted paths."""
    BEFORE_ENQUEUE: Sequence[str | EnqueueHook]
    """Functions, or their dotted paths."""
    QUALIFIED_NAMES: bool
    VERSION: str
    ENDPOINTS: str | Sequence[str]
    API_KEY: ApiKey
    NAMESPACE: str
    TLS: Tls
    TIMEOUT: Duration
    DATABASE: str
    """The alias of the database whose transactions `enqueue` and `once` use."""
    OUTBOX: bool
    """If true, `enqueue` in a transaction writes to the outbox instead of awaiting the commit."""
    EAGER: bool
    """If true, `enqueue` runs the job at once, in the caller's thread and transaction."""
    EAGER_PROPAGATES: bool
    """If true, an eager `enqueue` raises the exception that has ended the job."""


class DjangoApp(App):
    def __init__(
        self,
        name: str,
        *,
        database: str = DEFAULT_DB_ALIAS,
        outbox: bool = False,
        middleware: Sequence[str | Middleware] = (),
        before_enqueue: Sequence[str | EnqueueHook] = (),
        **options: Any,
    ) -> None:
        super().__init__(name, store=DjangoStore(database), **options)
        for key, paths in (("MIDDLEWARE", middleware), ("BEFORE_ENQUEUE", before_enqueue)):
            if isinstance(paths, str):
                raise invalid_argument(key, f"give a list, as in [{paths!r}]")
        for hook in before_enqueue:
            self.before_enqueue(_import_when_called(hook) if isinstance(hook, str) else hook)
        # The paths are imported with the jobs, because their modules may need the models or `app`.
        self._unloaded_middleware = list(middleware)
        self._database = database
        self._has_outbox = outbox
        self._payload_limit = PayloadLimit()
        self._has_warned_of_zone = False
        self._eager_cluster = EagerCluster(self, lambda: _read_switch("EAGER_PROPAGATES"))

    @property
    def client(self) -> Client:
        return self._eager_cluster.client if self._is_eager else super().client

    @property
    def async_client(self) -> AsyncClient:
        return self._eager_cluster.async_client if self._is_eager else super().async_client

    @property
    def _is_eager(self) -> bool:
        # A test that has started a cluster gets it, even if the project's other tests are eager.
        return self._test_id is None and _read_switch("EAGER")

    def declare(self) -> None:
        if not self._is_eager:
            super().declare()

    def _build_worker(self, *args: Any, **kwargs: Any) -> AppWorker:
        if self._is_eager:
            raise ImproperlyConfigured("SCHEDD: EAGER: is on, so jobs never reach a worker")
        return super()._build_worker(*args, **kwargs)

    def _choose_time_zone(self, job: str) -> str | None:
        # Django's zone cannot be the default, because that would move the existing schedules of
        # projects that name no zone.
        is_surprising = not self._time_zone and settings.TIME_ZONE not in (None, "UTC", "Etc/UTC")
        if is_surprising and not self._has_warned_of_zone:
            self._has_warned_of_zone = True
            logger.warning(ZONE_WARNING, job, settings.TIME_ZONE)
        return self._time_zone

    def _discover(self) -> None:
        import_job_modules()
        given = self._unloaded_middleware
        loaded = [import_string(one) if isinstance(one, str) else one for one in given]
        for one in loaded:
            check_middleware(one)
        self._middleware[:0], self._unloaded_middleware = loaded, []
        if django.VERSION >= (6,):
            from django.tasks import task_backends

            for backend in task_backends.all():
                # Only a ScheddBackend has this method.
                getattr(backend, "_add_known_tasks", lambda: None)()

    def _join_transaction(
        self, write: Callable[[], object], submission: Submission | None = None
    ) -> bool:
        if self._is_eager:
            for fields in submission.tasks if submission is not None else ():
                build_row(fields, None, "")
                check_limits(fields, None)
            return False
        connection = connections[self._database]
        if connection.connection is None or connection.autocommit:
            return False
        if submission is not None and submission.request_id is not None:
            raise invalid_argument("request_id", "cannot be kept in a transaction: give a task_id")
        if submission is not None and submission.is_group and self._has_outbox:
            raise invalid_argument("group", "cannot go by the outbox: enqueue a job that starts it")
        for fields in submission.tasks if submission is not None else ():
            self._payload_limit.check(self.client, fields)
        warn_if_in_test_case(connection, submission)
        # Tests bypass the outbox, because no relay runs there to forward its rows.
        if submission is not None and self._has_outbox and self._test_id is None:
            namespace = self.client._calls.settings.namespace
            task_ids = enqueue_tasks(connection, submission.tasks, namespace=namespace)
            for receipt, task_id in zip(submission.receipts, task_ids, strict=True):
                receipt.task_id, receipt.stage = task_id, "in outbox"
            return True
        if submission is not None:
            # Validate the tasks and choose their ids now, while the transaction can still roll
            # back.
            now = None if self._test_id else datetime.now(UTC)
            for fields, receipt in zip(submission.tasks, submission.receipts, strict=True):
                receipt.task_id, receipt.stage = (
                    build_row(fields, None, "")["taskId"],
                    "uncommitted",
                )
                check_limits(fields, now)
                fields["task_id"] = receipt.task_id or None
        if self._test_id is None and any(task.transaction for task in running_tasks.get() or ()):
            warnings.warn(ONCE_WARNING, RuntimeWarning, stacklevel=1)
        send_on_commit(connection, write, submission)
        return True

    def _find_unsent(self, task_id: str) -> Task | None:
        """Finds a task that waits for this thread's commit, or for the outbox relay."""
        connection = connections[self._database]
        task = find_uncommitted(connection, task_id)
        if task is None and self._has_outbox and not self._is_eager:
            task = find_in_outbox(connection, task_id)
        return task

    async def _ajoin_transaction(
        self, write: Callable[[], object], submission: Submission | None = None
    ) -> bool:
        # This coroutine may have been called by blocking code that is in a transaction.
        return await sync_to_async(self._join_transaction)(write, submission)

    async def _around_coroutine(self, run: Callable[[], Awaitable[Any]]) -> Any:
        """Gives the attempt its own ORM thread and connections, like an async view."""
        if in_eager_job.get():
            return await run()
        async with ThreadSensitiveContext():
            try:
                return await run()
            finally:
                await sync_to_async(connections.close_all)()


def _read_switch(key: str) -> bool:
    value = getattr(settings, "SCHEDD", {}).get(key)
    # The text "False" from an environment variable must not make a production server eager.
    if value is not None and not isinstance(value, bool):
        raise ImproperlyConfigured(f"SCHEDD: {key}: must be True or False, not {value!r}")
    return bool(value)


def _import_when_called(path: str) -> EnqueueHook:
    """Defers the import, because the hook's module may need the models or `app`."""

    def call(new: NewJob) -> object:
        return check_enqueue_hook(import_string(path))(new)

    return call


@functools.cache
def configured_app() -> DjangoApp:
    setting = getattr(settings, "SCHEDD", {})
    try:
        check_names(Setting, setting)
        if "NAME" not in setting:
            raise ImproperlyConfigured('name the application: SCHEDD = {"NAME": "shop"}')
        if setting.get("DATABASE", DEFAULT_DB_ALIAS) not in connections:
            raise ImproperlyConfigured("SCHEDD: DATABASE: must be a key of DATABASES")
        for key in EAGER_KEYS:
            _read_switch(key)
        given = {key: one for key, one in setting.items() if key not in EAGER_KEYS}
        return DjangoApp(**{key.lower(): one for key, one in given.items() if one is not None})
    except SchedulerError as error:
        raise ImproperlyConfigured(f"SCHEDD: {error.message}") from None
