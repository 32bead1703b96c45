"""Defines AsyncWorker, which starts its pools, reports its health and stops gracefully."""

import asyncio
import functools
import math
import os
import re
import socket
import uuid
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import timedelta
from typing import Unpack

from schedd._async.calls import AsyncCalls
from schedd._async.client import AsyncClient
from schedd._async.runtime import AsyncTransport
from schedd._callbacks import call_hook, get_logger
from schedd._clock import monotonic
from schedd._durations import Duration, parse_duration
from schedd._errors import SchedulerError, invalid_argument
from schedd._settings import TIMEOUT_MAX, check_duration
from schedd._sync.client import Client
from schedd._wire import Json, check_names, encode
from schedd._worker.attempt import AttemptContext, WorkerAttempt
from schedd._worker.batches import Batch
from schedd._worker.handlers import Handler, Prepare, build_handlers, run_attempt
from schedd._worker.health import STOPPING_REASON, Health, HealthServer, explain_no_contact
from schedd._worker.idle import IdleWatch
from schedd._worker.log_capture import LogCapture
from schedd._worker.options import PoolPlan, WorkerOptions, plan_pools
from schedd._worker.pool import POLL_SECONDS, Pool
from schedd._worker.process_pool import ProcessPool, ProcessSettings
from schedd._worker.signals import on_stop_signals

# After its timeout, `stop` waits this long for the last poll and for aborted handlers to be
# reported.
LAST_SECONDS = POLL_SECONDS + 0.5
# `stop` then waits this long for the reports of handlers that still have not ended.
LAST_REPORTS_SECONDS = 1.0
STALL_CHECK_SECONDS = 1.0

STALL_TEXT = (
    "worker %s could not renew its leases for %.0f s, and they last %g s: a coroutine blocks the "
    "event loop, or a native call holds the interpreter's lock. Raise lease_ttl above the longest "
    "such call, or run the worker with --processes"
)
STOP_TEXT = (
    "worker %s is stopping: its running jobs (%d) are handed back unless they end within %g s"
)
IDLE_TEXT = "worker %s is stopping, because it has had no job for %g s"

logger = get_logger("schedd.worker")


@dataclass(frozen=True)
class JobSettings:
    """What the worker of an application knows in addition to a plain worker's options."""

    home_queues: Mapping[str, str] = field(default_factory=dict)
    prepare: Prepare | None = None
    processes: ProcessSettings | None = None


class AsyncWorker:
    """Pulls tasks and runs their handlers: coroutines on the event loop, functions in threads.

    `handlers` maps names to handlers, and `"*"` matches all other tasks. A handler's return value
    is the task's result. If it raises, the attempt fails. RetryAfter, NonRetryableError and Snooze
    control what happens next.
    """

    def __init__(
        self,
        client: AsyncClient | Client,
        handlers: Mapping[str, Handler],
        **options: Unpack[WorkerOptions],
    ) -> None:
        self._set_up(client, handlers, options, JobSettings())

    def _set_up(
        self,
        client: AsyncClient | Client,
        handlers: Mapping[str, Handler],
        options: WorkerOptions,
        jobs: JobSettings,
    ) -> None:
        check_names(WorkerOptions, options)
        if (
            not isinstance(handlers, Mapping)
            or not handlers
            or not all(callable(one) or isinstance(one, Batch) for one in handlers.values())
        ):
            raise invalid_argument("handlers", 'give functions by name, as in {"greet": greet}')
        ttl = parse_duration(options.get("lease_ttl", "15s"), "lease_ttl")
        lease_seconds = check_duration("lease_ttl", ttl, timedelta(seconds=5), timedelta(hours=12))
        self._stop_seconds = _stop_seconds(options.get("stop_timeout", "30s"))
        self.worker_id: str = options.get("worker_id") or _new_worker_id()
        poll_fields = {
            "leaseTtl": encode(timedelta, ttl, "lease_ttl"),
            "labels": encode(Mapping[str, str], options.get("labels"), "labels") or None,
        }
        # The worker has its own connections, so that the application's calls cannot delay a
        # heartbeat. Its tries are short, so that it leaves a silent node before a lease expires.
        settings = client._calls.settings
        settings = replace(settings, try_timeout=min(settings.try_timeout, ttl / 5))
        calls = AsyncCalls(settings, AsyncTransport(settings.nodes.tls))
        self._handlers = build_handlers(handlers, options.get("on_handler_error"), jobs.prepare)
        self._log_capture = LogCapture() if options.get("capture_logging") else None
        run = functools.partial(run_attempt, self._handlers)
        self._context = AttemptContext(calls, run, lease_seconds, self._report_error)
        self._on_error = options.get("on_error")
        self._idle_seconds = _parse_idle_timeout(options.get("idle_timeout"))
        self._idle = IdleWatch(self._idle_seconds, self._stop_for_idleness)
        process_count = jobs.processes.count if jobs.processes else None
        self._pools = [
            self._build_pool(plan, poll_fields, handlers, jobs.processes)
            for plan in plan_pools(options, handlers, jobs.home_queues, process_count)
        ]
        self._health_server: HealthServer | None = None
        if options.get("health_port") is not None:
            address = (options.get("health_host"), options["health_port"])
            self._health_server = HealthServer(*address, self._check_health)
        elif options.get("health_host") is not None:
            raise invalid_argument("health_host", "has no effect without health_port")
        self._polling: asyncio.Task[None] | None = None
        self._stopping: asyncio.Task[None] | None = None

    def _build_pool(
        self,
        plan: PoolPlan,
        poll_fields: Json,
        handlers: Mapping[str, Handler],
        settings: ProcessSettings | None,
    ) -> Pool:
        poll_fields = {
            **poll_fields,
            "workerId": plan.name_worker(self.worker_id),
            "queues": plan.queues,
            "handlers": [] if "*" in plan.handlers else plan.handlers,
        }
        own = {name: handlers[name] for name in plan.handlers}
        runs_batches = any(isinstance(one, Batch) for one in own.values())
        if settings is None:
            return Pool(
                plan, self._context, poll_fields, None, runs_batches=runs_batches, idle=self._idle
            )
        processes = ProcessPool(settings, plan.concurrency, own)
        context = replace(self._context, run=processes.run_attempt, kills_handlers=True)
        return Pool(
            plan, context, poll_fields, processes, runs_batches=runs_batches, idle=self._idle
        )

    async def run(self) -> None:
        """Works until `stop`, SIGTERM, SIGINT or `idle_timeout`, and returns once stopped."""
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
        self._stop_requested = asyncio.Event()
        self._watch_for_stalls(monotonic())
        if self._log_capture is not None:
            self._log_capture.start()
        accepted: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._polling = asyncio.ensure_future(self._work(accepted))
        try:
            await asyncio.wait([accepted, self._polling], return_when=asyncio.FIRST_COMPLETED)
            if self._polling.done() and not self._polling.cancelled():
                self._polling.result()
        except BaseException:
            await self.stop()
            raise

    async def stop(self, timeout: Duration | None = None) -> None:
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

    async def _work(self, accepted: asyncio.Future[None]) -> None:
        if self._health_server is not None:
            await self._health_server.start()
        await self._poll_until_stopped(accepted)

    async def _poll_until_stopped(self, accepted: asyncio.Future[None]) -> None:
        if self._stopping is None:
            await asyncio.gather(*(pool.start(accepted, self._pools) for pool in self._pools))

    def _list_attempts(self) -> list[WorkerAttempt]:
        return [attempt for pool in self._pools for attempt in pool.attempts.values()]

    def _check_health(self) -> Health:
        counts = len(self._list_attempts()), sum(pool.plan.concurrency for pool in self._pools)
        if self._stopping is not None:
            return Health("stopping", *counts, STOPPING_REASON)
        for pool in self._pools:
            if reason := pool.explain_if_stuck():
                return Health("stuck", *counts, reason)
        for pool in self._pools:
            if pool.is_connected is False:
                return Health("disconnected", *counts, explain_no_contact(pool.last_failure))
        if not all(pool.is_connected for pool in self._pools):
            return Health("starting", *counts, explain_no_contact(None))
        return Health("ready", *counts)

    def _watch_for_stalls(self, due: float) -> None:
        """Warns if the event loop was blocked. Nothing else would explain why leases are lost."""
        late = monotonic() - due
        if late > self._context.lease_seconds / 2 and self._list_attempts():
            logger.warning(STALL_TEXT, self.worker_id, late, self._context.lease_seconds)
        self._stall_check = asyncio.get_running_loop().call_later(
            STALL_CHECK_SECONDS, self._watch_for_stalls, monotonic() + STALL_CHECK_SECONDS
        )

    def _stop_for_idleness(self) -> None:
        if self._stopping is None:
            logger.info(IDLE_TEXT, self.worker_id, self._idle_seconds)
            self._begin_stop(None)

    def _begin_stop(self, seconds: float | None) -> asyncio.Task[None]:
        if self._stopping is None:
            seconds = self._stop_seconds if seconds is None else seconds
            self._stopping = asyncio.ensure_future(self._stop_within(seconds))
        return self._stopping

    async def _stop_within(self, seconds: float) -> None:
        if self._polling is None:
            return
        self._stop_requested.set()
        self._context.stopping.set()
        if count := len(self._list_attempts()):
            logger.info(STOP_TEXT, self.worker_id, count, seconds)
        self._handlers.flush()
        for pool in self._pools:
            pool.stop_polling()
            if pool.processes is not None:
                pool.processes.announce_stop()
                pool.processes.collector.flush()
        await self._wait_until_idle(seconds)
        for attempt in self._list_attempts():
            attempt.abort("WORKER_STOPPED")
        await self._wait_until_idle(LAST_SECONDS)
        for attempt in self._list_attempts():
            attempt.abandon()
        await self._wait_until_idle(LAST_REPORTS_SECONDS)
        for work in self._list_unfinished():
            work.cancel()
        await self._wait_until_idle(LAST_SECONDS)
        await asyncio.gather(*(pool.processes.close() for pool in self._pools if pool.processes))
        self._stall_check.cancel()
        if self._health_server is not None:
            self._health_server.close()
        if self._log_capture is not None:
            self._log_capture.stop()
        self._handlers.threads.close()
        await self._context.calls.transport.close()

    async def _wait_until_idle(self, seconds: float) -> None:
        ends = monotonic() + seconds
        while (unfinished := self._list_unfinished()) and monotonic() < ends:
            await asyncio.wait(unfinished, timeout=ends - monotonic())

    def _list_unfinished(self) -> list[asyncio.Task[None]]:
        in_pools = (work for pool in self._pools for work in (pool.polling, *pool.attempts))
        return [work for work in (self._polling, *in_pools) if work and not work.done()]

    def _report_error(self, error: SchedulerError) -> None:
        if self._on_error is None:
            logger.warning("worker %s: %s", self.worker_id, error)
        else:
            call_hook(logger, "on_error", self._on_error, error)


def _stop_seconds(timeout: Duration) -> float:
    span = parse_duration(timeout, "stop_timeout")
    return check_duration("stop_timeout", span, timedelta(), TIMEOUT_MAX)


def _parse_idle_timeout(timeout: Duration | None) -> float:
    if timeout is None:
        return math.inf
    span = parse_duration(timeout, "idle_timeout")
    return check_duration("idle_timeout", span, timedelta(seconds=1), timedelta(days=1))


def _new_worker_id() -> str:
    host = re.sub(r"[^A-Za-z0-9_.-]", "-", socket.gethostname())[:64]
    return f"{host}:{os.getpid()}:{uuid.uuid4().hex[:8]}"
