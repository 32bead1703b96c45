"""An application's worker, which also declares its jobs, queues and schedules to the cluster.

It declares them before its first poll, and then about once a minute.
"""

import asyncio
import contextlib
import random
from collections.abc import Mapping

from schedd._callbacks import get_logger
from schedd._errors import SchedulerError
from schedd._jobs.declaration import Declaration
from schedd._jobs.running_apps import RunningJobs, register_running
from schedd._retries import Retries
from schedd._sync.client import Client
from schedd._worker.attempt import compute_retry_pause
from schedd._worker.handlers import Handler
from schedd._worker.health import Health, explain_no_contact
from schedd._worker.loop import AsyncWorker, JobSettings
from schedd._worker.options import WorkerOptions

# The interval is random within this range, so that the instances of a deploy do not call together.
DECLARE_SECONDS = (45, 75)

OUTDATED_TEXT = (
    "worker %s: a new job process has found newly deployed code, so the worker takes no more jobs, "
    "and restarts when its running ones (%d) have ended"
)
OUTDATED_REASON = "the worker has found newly deployed code, and restarts when its jobs have ended"

logger = get_logger("schedd.worker")


class AppWorker(AsyncWorker):
    def __init__(
        self,
        client: Client,
        handlers: Mapping[str, Handler],
        declaration: Declaration | None,
        options: WorkerOptions,
        jobs: JobSettings,
        running: RunningJobs,
    ) -> None:
        self._set_up(client, handlers, options, jobs)
        self._declaration = declaration
        self._running = running
        self._retries: Retries | None = None
        self._declare_failure: SchedulerError | None = None

    @property
    def is_outdated(self) -> bool:
        return any(pool.is_outdated for pool in self._pools)

    def _check_health(self) -> Health:
        health = super()._check_health()
        if self.is_outdated:
            return health._replace(status="stopping", reason=OUTDATED_REASON)
        if health.status != "starting" or self._declare_failure is None:
            return health
        reason = explain_no_contact(self._declare_failure)
        return health._replace(status="disconnected", reason=reason)

    async def _stop_within(self, seconds: float) -> None:
        if self._retries is not None:
            self._retries.is_wanted = False
        await super()._stop_within(seconds)

    async def _poll_until_stopped(self, accepted: asyncio.Future[None]) -> None:
        await self._declare_first(accepted)
        declaring = asyncio.ensure_future(self._keep_declaring())
        try:
            with register_running(self._running):
                await super()._poll_until_stopped(accepted)
        finally:
            declaring.cancel()
        if self.is_outdated:
            await self._finish_jobs()

    async def _finish_jobs(self) -> None:
        """Waits without the stop timeout, since nobody has asked to interrupt these jobs."""
        logger.warning(OUTDATED_TEXT, self.worker_id, len(self._list_attempts()))
        while self._stopping is None:
            attempts = [work for pool in self._pools for work in pool.attempts]
            if not attempts:
                return
            await asyncio.wait(attempts, timeout=1)

    async def _declare_first(self, accepted: asyncio.Future[None]) -> None:
        """Makes the first declaration. It retries through outages, and raises a permanent error."""
        while self._stopping is None:
            self._retries = Retries(self._context.calls.settings)
            try:
                await self._declare(self._retries)
                self._declare_failure = None
                return
            except SchedulerError as error:
                self._declare_failure = error
                # After `start` has returned, no caller may be left to catch the exception, so a
                # permanent error is then reported as well.
                if error.try_again != "no" or accepted.done():
                    self._report_error(error)
                if error.try_again == "no":
                    raise
                if not accepted.done():
                    accepted.set_result(None)
                with contextlib.suppress(asyncio.TimeoutError):
                    async with asyncio.timeout(compute_retry_pause(error)):
                        await self._stop_requested.wait()

    async def _keep_declaring(self) -> None:
        """Repeats the declaration, so that a resource that was deleted by mistake comes back."""
        while True:
            await asyncio.sleep(random.uniform(*DECLARE_SECONDS))
            try:
                await self._declare(None)
            except SchedulerError as error:
                self._report_error(error)

    async def _declare(self, retries: Retries | None) -> None:
        if self._declaration is None:
            return
        calls = self._context.calls
        answer = await calls.call(self._declaration.call(calls.settings.namespace), retries)
        self._declaration.read(answer)
