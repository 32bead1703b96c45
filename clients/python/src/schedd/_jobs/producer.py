"""The half of an application that enqueues jobs: its connection, and the calls that it sends.

Jobs and groups depend on this half only, so they need not import `App`, which imports them.
"""

import functools
import inspect
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypedDict, cast

from schedd._async import handles as async_handles
from schedd._async.client import AsyncClient
from schedd._async.handles import AsyncHandle
from schedd._durations import Duration
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import QueueFields, TaskFields
from schedd._jobs.calls import TRACKING_KEY, Submission
from schedd._jobs.signature import Signature
from schedd._jobs.status import NO_SUCH_TASK, JobStatus
from schedd._settings import ApiKey, Tls, add_environment
from schedd._sync.client import Client
from schedd._sync.handles import Handle, send
from schedd._wire import Json


class Connection(TypedDict, total=False):
    """The connection options of an application. They mean the same as in `Client`."""

    endpoints: str | Sequence[str]
    """The default is `SCHEDD_ENDPOINTS`, or else 127.0.0.1:7402."""
    api_key: ApiKey
    """The default is `SCHEDD_API_KEY`."""
    namespace: str
    """The default is `SCHEDD_NAMESPACE`, or else `default`."""
    tls: Tls
    """By default, TLS is used if `SCHEDD_AUTHORITY` names a CA file, and for `https://`."""
    timeout: Duration


@dataclass(frozen=True)
class JobCall[R]:
    """A job with checked arguments, for `app.enqueue_many` or as a member of a group."""

    fields: TaskFields
    signature: Signature
    app: Producer
    name: str | None = None
    predecessors: Sequence[str] = ()
    run_if_failed: bool = False

    @property
    def arguments(self) -> Mapping[str, Any]:
        """The arguments by name, with defaults, as the job will get them."""
        payload = cast(bytes, self.fields.get("payload", b""))
        return self.signature.flatten(self.signature.decode_arguments(payload))

    def named(self, name: str) -> JobCall[R]:
        """Names the call within its group, as by a customer's id. The default is its position."""
        return replace(self, name=name)

    def after(self, *names: str, run_if_failed: bool = False) -> JobCall[R]:
        """Makes the call wait until the earlier members with these names have ended."""
        return replace(self, predecessors=(*self.predecessors, *names), run_if_failed=run_if_failed)


@dataclass(frozen=True)
class NewJob:
    """A job that is about to be enqueued. A `before_enqueue` hook may change its two dicts."""

    job: str
    """The job's name."""
    arguments: Mapping[str, Any]
    """The arguments by name, with defaults. A chain's step lacks the result that it waits for."""
    labels: dict[str, str]
    metadata: dict[str, str]
    task_id: str | None = None
    """The id that the task will have, or None if that is not known yet.

    `enqueue` chooses it, unless the cluster has to: for a digest, and with `dedupe`, `ordering_key`
    or `request_id`. In `prepare` and `chain`, it is known only if the call has a `task_id`.
    """

    def track(self) -> str:
        """Returns an id that middleware and failure handlers get back as their `tracking_id`.

        It is the `task_id` if that is known, and otherwise a new UUID that is kept in the metadata.
        """
        if self.task_id and TRACKING_KEY not in self.metadata:
            return self.task_id
        return self.metadata.setdefault(TRACKING_KEY, str(uuid.uuid4()))


EnqueueHook = Callable[[NewJob], object]


def check_enqueue_hook(hook: EnqueueHook) -> EnqueueHook:
    """Refuses a coroutine or generator function, whose body a call would not run."""
    if inspect.iscoroutinefunction(hook) or inspect.isgeneratorfunction(hook) or not callable(hook):
        raise invalid_argument("before_enqueue", "give a plain function that takes a NewJob")
    return hook


class Producer:
    """The base class of `App`. It creates its clients when they are first used."""

    name: str

    def __init__(self, connection: Connection) -> None:
        self._client: Client | None
        self._async_client: AsyncClient | None
        self._enqueue_hooks: list[EnqueueHook] = []
        self._time_zone: str | None = None
        self._connect(connection)

    @property
    def client(self) -> Client:
        """The plain client, for everything that jobs do not cover."""
        self._client = self._client or Client(**self._client_options())
        self._client._calls.find_own_queue = self._find_own_queue
        return self._client

    @property
    def async_client(self) -> AsyncClient:
        self._async_client = self._async_client or AsyncClient(**self._client_options())
        self._async_client._calls.find_own_queue = self._find_own_queue
        return self._async_client

    def enqueue_many[R](
        self, calls: Iterable[JobCall[R]], *, request_id: str | None = None
    ) -> list[Handle[R]]:
        """Enqueues the calls that `job.prepare` has returned, in as few requests as possible.

        If some are refused, it raises, and the others stay enqueued. Repeating it with the error's
        `request_id` creates only what is missing.
        """
        given = _check_calls(calls)
        submission = Submission([call.fields for call in given], request_id)
        if not self._join_transaction(functools.partial(send, self.client, submission), submission):
            send(self.client, submission)
        pairs = zip(submission.receipts, given, strict=True)
        return [Handle(self.client, receipt, call.signature) for receipt, call in pairs]

    async def aenqueue_many[R](
        self, calls: Iterable[JobCall[R]], *, request_id: str | None = None
    ) -> list[AsyncHandle[R]]:
        """The asyncio version of `enqueue_many`."""
        given = _check_calls(calls)
        submission = Submission([call.fields for call in given], request_id)
        later = functools.partial(send, self.client, submission)
        if not await self._ajoin_transaction(later, submission):
            await async_handles.send(self.async_client, submission)
        pairs = zip(submission.receipts, given, strict=True)
        return [AsyncHandle(self.async_client, receipt, call.signature) for receipt, call in pairs]

    def status(self, task_id: str) -> JobStatus | None:
        """Reads the task of any job, without waiting. Returns None if no task has this id."""
        try:
            return JobStatus(self.client.tasks.get(task_id))
        except SchedulerError as error:
            if error.code not in NO_SUCH_TASK:
                raise
            return None

    async def astatus(self, task_id: str) -> JobStatus | None:
        """The asyncio version of `status`."""
        try:
            return JobStatus(await self.async_client.tasks.get(task_id))
        except SchedulerError as error:
            if error.code not in NO_SUCH_TASK:
                raise
            return None

    def _connect(self, connection: Connection, test_id: str | None = None) -> None:
        """Sets the connection. `test_id` prefixes `once` keys, so tests can share a database."""
        self._connection = connection
        self._test_id = test_id
        self._client = self._async_client = None

    def _client_options(self) -> dict[str, Any]:
        return add_environment(self._connection)

    def _list_queues(self) -> dict[str, QueueFields]:
        raise NotImplementedError

    def _find_own_queue(self, queue_id: str) -> Json | None:
        raise NotImplementedError

    # The application of the Django integration overrides the methods below.

    def _choose_time_zone(self, job: str) -> str | None:
        """Returns the zone for a schedule of the job that names none. None means UTC."""
        return self._time_zone

    def _join_transaction(
        self, write: Callable[[], object], submission: Submission | None = None
    ) -> bool:
        """Defers `write` to the commit of the caller's transaction. Returns False without one."""
        return False

    async def _ajoin_transaction(
        self, write: Callable[[], object], submission: Submission | None = None
    ) -> bool:
        return False


def _check_calls[R](calls: Iterable[JobCall[R]]) -> list[JobCall[R]]:
    given = list(calls)
    for at, call in enumerate(given):
        if not isinstance(call, JobCall):
            raise invalid_argument(f"calls[{at}]", "give what job.prepare(…) returns")
        if call.name is not None or call.predecessors:
            raise invalid_argument(f"calls[{at}]", "named and after are for the members of All(…)")
    return given
