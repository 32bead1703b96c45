"""Defines AsyncWorker, which polls for as many tasks as it has room for and stops gracefully."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
import math
import os
import re
import socket
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import TYPE_CHECKING, Optional, TypedDict, Union

from schedd._async.calls import AsyncCalls, new_request_id
from schedd._async.client import AsyncClient
from schedd._async.runtime import AsyncTransport
from schedd._errors import SchedulerError, invalid_argument
from schedd._retries import Call, Retries
from schedd._settings import TIMEOUT_MAX, check_duration
from schedd._sync.client import Client
from schedd._wire import check_names, decode, encode
from schedd._worker.attempt import AttemptContext, WorkerAttempt, compute_retry_pause
from schedd._worker.batches import Batch, Collector
from schedd._worker.handlers import Handler, Handlers, OwnHandler, handler_name_of
from schedd._worker.log_capture import LogCapture
from schedd._worker.signals import on_stop_signals
from schedd._worker.task import Assignment, WorkerTask
from schedd._worker.threads import HandlerThreads

if TYPE_CHECKING:
    from typing_extensions import Unpack

CONCURRENCY_MAX = 10_000
LEASE_TASKS_MAX = 100
# A poll with this `maxTasks` leases nothing. It only reports handlers that ignore their abort.
NO_TASKS = -1
# Polls are short because `stop` waits for the one in flight. If it cancelled the poll, a task that
# is already on its way would be leased to nobody.
POLL_SECONDS = 1.5
# The first poll only checks that a node accepts the worker. Its wait is not zero, because a test
# cluster's clock only waits for workers that use long polls.
FIRST_POLL_SECONDS = 0.001
# After its timeout, `stop` waits this long for the last poll and for aborted handlers to be
# reported.
LAST_SECONDS = POLL_SECONDS + 0.5
# `stop` then waits this long for the reports of handlers that still have not ended.
LAST_REPORTS_SECONDS = 1.0
PAUSE_SECONDS_FIRST = 0.001
PAUSE_SECONDS_MAX = 0.25
STALL_CHECK_SECONDS = 1.0
# Nodes before 0.7.0 refuse `reportsTimeouts`. The worker sends it again after this long, in case
# they have been upgraded.
OLDER_NODE_SECONDS = 60.0

STALL_TEXT = (
    "worker %s could not renew its leases for %.0f s, and they last %g s: a coroutine blocks the "
    "event loop, or a native call holds the interpreter's lock. Raise lease_ttl above the longest "
    "such call, or make the call in another process"
)

logger = logging.getLogger("schedd.worker")


class WorkerOptions(TypedDict, total=False):
    """The options of a worker."""

    queues: Sequence[str]
    """The queues to poll, in the client's namespace. The default is the queue `default`."""
    concurrency: int
    """How many attempts run at once. The default is 10, or the largest batch size if greater."""
    lease_ttl: timedelta
    """How long the worker may be silent before it loses its tasks. The default is 15 seconds."""
    stop_timeout: timedelta
    """How long `stop` waits before it aborts handlers, by default 30 s. That costs no attempt."""
    worker_id: str
    """The worker's name. The default consists of the host, the process id and a random part."""
    labels: Mapping[str, str]
    """Labels that `schedctl worker list` shows with the worker."""
    capture_logging: bool
    """Whether to copy `logging` output to the log of the attempt. By default only jobs do."""
    on_error: Callable[[SchedulerError], None]
    """Receives errors outside handlers, such as a lost connection. By default they are logged."""
    on_handler_error: Callable[[BaseException, WorkerTask], None]
    """Receives the exceptions that fail attempts. By default they are logged with a traceback."""


@dataclass
class _Poll:
    """A request for leases. If its response is lost it is repeated, as it may have leased tasks."""

    call: Call
    asked: float = field(default_factory=time.monotonic)
    may_hold_tasks: bool = False


class AsyncWorker:
    """Pulls tasks and runs their handlers: coroutines on the event loop, functions in threads.

    `handlers` maps names to handlers, and `"*"` matches all other tasks. A handler's return value
    is the task's result. If it raises, the attempt fails. RetryAfter, NonRetryableError and Snooze
    control what happens next.
    """

    def __init__(
        self,
        client: Union[AsyncClient, Client],
        handlers: Mapping[str, Handler],
        **options: Unpack[WorkerOptions],
    ) -> None:
        check_names(WorkerOptions, options)
        if (
            not isinstance(handlers, Mapping)
            or not handlers
            or not all(callable(one) or isinstance(one, Batch) for one in handlers.values())
        ):
            raise invalid_argument("handlers", 'give functions by name, as in {"greet": greet}')
        self._concurrency = _resolve_concurrency(options, handlers)
        ttl = options.get("lease_ttl", timedelta(seconds=15))
        lease_seconds = check_duration("lease_ttl", ttl, timedelta(seconds=5), timedelta(hours=12))
        self._stop_seconds = _stop_seconds(options.get("stop_timeout", timedelta(seconds=30)))
        self.worker_id: str = options.get("worker_id") or _new_worker_id()
        self._poll_fields = {
            "workerId": self.worker_id,
            "queues": encode(Sequence[str], options.get("queues", ["default"]), "queues"),
            "handlers": [] if "*" in handlers else list(handlers),
            "leaseTtl": encode(timedelta, ttl, "lease_ttl"),
            "labels": encode(Mapping[str, str], options.get("labels"), "labels") or None,
        }
        # The worker has its own connections, so that the application's calls cannot delay a
        # heartbeat. Its tries are short, so that it leaves a silent node before a lease expires.
        settings = client._calls.settings
        settings = replace(settings, try_timeout=min(settings.try_timeout, ttl / 5))
        calls = AsyncCalls(settings, AsyncTransport(settings.nodes.tls))
        on_failure = functools.partial(
            _call_error_hook, options.get("on_handler_error", _log_failure)
        )
        threads = HandlerThreads()
        by_name: dict[str, OwnHandler] = {
            name: Collector(one, threads) if isinstance(one, Batch) else one
            for name, one in handlers.items()
        }
        own = Handlers(by_name, threads, on_failure)
        self._log_capture = LogCapture() if options.get("capture_logging") else None
        self._context = AttemptContext(calls, own, lease_seconds, self._report_error)
        self._on_error = options.get("on_error")
        self._attempts: dict[asyncio.Task[None], WorkerAttempt] = {}
        self._retries: Optional[Retries] = None
        self._pause = 0.0
        self._reports_overdue = True
        self._reports_timeouts_from = -math.inf
        self._polling: Optional[asyncio.Task[None]] = None
        self._stopping: Optional[asyncio.Task[None]] = None

    async def run(self) -> None:
        """Works until `stop`, SIGTERM or SIGINT, and returns when it has stopped."""
        loop = asyncio.get_running_loop()
        with on_stop_signals(lambda: loop.call_soon_threadsafe(self._begin_stop, None)):
            async with self:
                await self._wait_until_stopping()

    async def start(self) -> None:
        """Starts the worker in the background. Raises if a node refuses it, as for an invalid key.

        If no node answers within the client's timeout, this returns and the worker keeps trying.
        """
        if self._polling is not None or self._stopping is not None:
            raise RuntimeError("a worker runs only once: make a new one")
        self._has_room = asyncio.Event()
        self._watch_for_stalls(time.monotonic())
        if self._log_capture is not None:
            self._log_capture.start()
        accepted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._polling = asyncio.ensure_future(self._poll_until_stopped(accepted))
        try:
            await asyncio.wait([accepted, self._polling], return_when=asyncio.FIRST_COMPLETED)
            if self._polling.done() and not self._polling.cancelled():
                self._polling.result()
        except BaseException:
            await self.stop()
            raise

    async def stop(self, timeout: Optional[timedelta] = None) -> None:
        """Takes no new tasks, waits for the running ones, and aborts those that take too long."""
        await asyncio.shield(self._begin_stop(None if timeout is None else _stop_seconds(timeout)))

    async def __aenter__(self) -> AsyncWorker:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    async def _wait_until_stopping(self) -> None:
        assert self._polling is not None
        await asyncio.wait([self._polling])
        if not self._polling.cancelled():
            self._polling.result()

    async def _poll_until_stopped(self, accepted: asyncio.Future[None]) -> None:
        poll: Optional[_Poll] = None
        while self._stopping is None:
            if self._count_free_slots() <= 0:
                await self._wait_for_room(POLL_SECONDS)
                if self._stopping is not None or (
                    self._count_free_slots() <= 0 and not self._overdue_count()
                ):
                    continue
            if poll is None or not poll.may_hold_tasks:
                poll = self._new_poll(POLL_SECONDS if accepted.done() else FIRST_POLL_SECONDS)
            try:
                pause = await self._lease(poll)
                poll = None
            except SchedulerError as error:
                if error.code == "INVALID_ARGUMENT" and "reportsTimeouts" in error.message:
                    self._reports_timeouts_from, poll = time.monotonic() + OLDER_NODE_SECONDS, None
                    continue
                if error.try_again == "no" and not accepted.done():
                    raise
                assert poll is not None
                if error.code == "INVALID_ARGUMENT" and poll.call.fields["overdueCount"]:
                    # Nodes before 0.6.0 refuse `overdueCount`, so stop sending it.
                    self._reports_overdue, poll = False, None
                    continue
                poll.may_hold_tasks |= error.try_again == "sameRequestId"
                self._report_error(error)
                pause = compute_retry_pause(error)
            if not accepted.done():
                accepted.set_result(None)
            if pause > 0 and self._stopping is None:
                await self._wait_for_room(pause)

    def _count_free_slots(self) -> int:
        return self._concurrency - len(self._attempts)

    def _overdue_count(self) -> int:
        attempts = self._attempts.values() if self._reports_overdue else ()
        return sum(attempt.is_overdue for attempt in attempts)

    async def _wait_for_room(self, seconds: float) -> None:
        self._has_room.clear()
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._has_room.wait(), seconds)

    def _new_poll(self, wait: float) -> _Poll:
        request_id = new_request_id()
        room = min(self._count_free_slots(), LEASE_TASKS_MAX)
        if room <= 0:
            room, wait = NO_TASKS, 0
        body = {**self._poll_fields, "maxTasks": room, "wait": f"{wait}s", "requestId": request_id}
        body["overdueCount"] = self._overdue_count() or None
        if time.monotonic() >= self._reports_timeouts_from:
            body["reportsTimeouts"] = True
        path = self._context.calls.path("tasks:lease")
        return _Poll(Call("POST", path, body, True, request_id, wait))

    async def _lease(self, poll: _Poll) -> float:
        """Polls and starts the leased tasks. Returns the seconds to pause before the next poll."""
        calls = self._context.calls
        self._retries = Retries(calls.settings, poll.call.wait)
        assignments = (await calls.call(poll.call, self._retries)).get("assignments", ())
        for assignment in assignments:
            attempt = WorkerAttempt(self._context, decode(Assignment, assignment), poll.asked)
            work = asyncio.ensure_future(attempt.release() if self._stopping else attempt.run())
            self._attempts[work] = attempt
            work.add_done_callback(self._remove_attempt)
        # Back off if a poll returns early and empty, as it does on a node that is stopping. The
        # first pauses are short, because a test cluster also ends polls whenever its clock moves,
        # and then waits for the next poll.
        is_early = not assignments and time.monotonic() - poll.asked < poll.call.wait / 2
        longer = min(max(2 * self._pause, PAUSE_SECONDS_FIRST), PAUSE_SECONDS_MAX)
        self._pause = longer if is_early else 0
        return self._pause

    def _watch_for_stalls(self, due: float) -> None:
        """Warns if the event loop was blocked. Nothing else would explain why leases are lost."""
        late = time.monotonic() - due
        if late > self._context.lease_seconds / 2 and self._attempts:
            logger.warning(STALL_TEXT, self.worker_id, late, self._context.lease_seconds)
        self._stall_check = asyncio.get_running_loop().call_later(
            STALL_CHECK_SECONDS, self._watch_for_stalls, time.monotonic() + STALL_CHECK_SECONDS
        )

    def _remove_attempt(self, work: asyncio.Task[None]) -> None:
        del self._attempts[work]
        self._has_room.set()
        if not work.cancelled() and work.exception() is not None:
            logger.error("an attempt could not be run", exc_info=work.exception())

    def _begin_stop(self, seconds: Optional[float]) -> asyncio.Task[None]:
        if self._stopping is None:
            seconds = self._stop_seconds if seconds is None else seconds
            self._stopping = asyncio.ensure_future(self._stop_within(seconds))
        return self._stopping

    async def _stop_within(self, seconds: float) -> None:
        if self._polling is None:
            return
        self._has_room.set()
        if self._retries is not None:
            self._retries.is_wanted = False
        for handler in self._context.handlers.by_name.values():
            if isinstance(handler, Collector):
                handler.flush()
        await self._wait_until_idle(seconds)
        for attempt in self._attempts.values():
            attempt.abort("WORKER_STOPPED")
        await self._wait_until_idle(LAST_SECONDS)
        for attempt in self._attempts.values():
            attempt.abandon()
        await self._wait_until_idle(LAST_REPORTS_SECONDS)
        for work in self._list_unfinished():
            work.cancel()
        await self._wait_until_idle(LAST_SECONDS)
        self._stall_check.cancel()
        if self._log_capture is not None:
            self._log_capture.stop()
        self._context.handlers.threads.close()
        await self._context.calls.transport.close()

    async def _wait_until_idle(self, seconds: float) -> None:
        ends = time.monotonic() + seconds
        while (unfinished := self._list_unfinished()) and time.monotonic() < ends:
            await asyncio.wait(unfinished, timeout=ends - time.monotonic())

    def _list_unfinished(self) -> list[asyncio.Task[None]]:
        return [work for work in (self._polling, *self._attempts) if work and not work.done()]

    def _report_error(self, error: SchedulerError) -> None:
        try:
            if self._on_error is None:
                logger.warning("worker %s: %s", self.worker_id, error)
            else:
                self._on_error(error)
        except Exception:
            logger.exception("on_error has failed")


def _resolve_concurrency(options: WorkerOptions, handlers: Mapping[str, Handler]) -> int:
    size = max((one.size for one in handlers.values() if isinstance(one, Batch)), default=1)
    concurrency: int = encode(int, options.get("concurrency", max(10, size)), "concurrency") or 0
    if not 1 <= concurrency <= CONCURRENCY_MAX:
        raise invalid_argument("concurrency", f"must be 1 to {CONCURRENCY_MAX}")
    if concurrency < size:
        why = f"leaves no room for a batch of {size}: raise it, or make the batch smaller"
        raise invalid_argument("concurrency", why)
    return concurrency


def _call_error_hook(
    hook: Callable[[BaseException, WorkerTask], None], error: BaseException, task: WorkerTask
) -> None:
    try:
        hook(error, task)
    except Exception:
        logger.exception("on_handler_error has failed")


def _log_failure(error: BaseException, task: WorkerTask) -> None:
    what = (task.attempt_number, task.task_id, handler_name_of(task))
    logger.error('attempt %d of task %s failed in handler "%s"', *what, exc_info=error)


def _stop_seconds(timeout: timedelta) -> float:
    return check_duration("stop_timeout", timeout, timedelta(), TIMEOUT_MAX)


def _new_worker_id() -> str:
    host = re.sub(r"[^A-Za-z0-9_.-]", "-", socket.gethostname())[:64]
    return f"{host}:{os.getpid()}:{uuid.uuid4().hex[:8]}"
