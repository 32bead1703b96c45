"""An application's worker, which also declares its queues and schedules to the cluster.

It declares them before its first poll, and then about once a minute.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Mapping
from typing import Optional

from schedd._errors import SchedulerError
from schedd._jobs.declaration import Declaration
from schedd._retries import Retries
from schedd._sync.client import Client
from schedd._worker.attempt import compute_retry_pause
from schedd._worker.handlers import Handler
from schedd._worker.loop import AsyncWorker, WorkerOptions

# The interval is random within this range, so that the instances of a deploy do not call together.
DECLARE_SECONDS = (45, 75)


class AppWorker(AsyncWorker):
    def __init__(
        self,
        client: Client,
        handlers: Mapping[str, Handler],
        declaration: Optional[Declaration],
        options: WorkerOptions,
    ) -> None:
        super().__init__(client, handlers, **options)
        self._declaration = declaration

    async def _poll_until_stopped(self, accepted: asyncio.Future[None]) -> None:
        await self._declare_first(accepted)
        declaring = asyncio.ensure_future(self._keep_declaring())
        try:
            await super()._poll_until_stopped(accepted)
        finally:
            declaring.cancel()

    async def _declare_first(self, accepted: asyncio.Future[None]) -> None:
        """Makes the first declaration. It retries through outages, and raises a permanent error."""
        while self._stopping is None:
            self._retries = Retries(self._context.calls.settings)
            try:
                await self._declare(self._retries)
                return
            except SchedulerError as error:
                # After `start` has returned, no caller may be left to catch the exception, so a
                # permanent error is then reported as well.
                if error.try_again != "no" or accepted.done():
                    self._report_error(error)
                if error.try_again == "no":
                    raise
                if not accepted.done():
                    accepted.set_result(None)
                await self._wait_for_room(compute_retry_pause(error))

    async def _keep_declaring(self) -> None:
        """Repeats the declaration, to apply changes that had to wait for older workers to stop."""
        while True:
            await asyncio.sleep(random.uniform(*DECLARE_SECONDS))
            try:
                await self._declare(None)
            except SchedulerError as error:
                self._report_error(error)

    async def _declare(self, retries: Optional[Retries]) -> None:
        if self._declaration is not None:
            calls = self._context.calls
            call = self._declaration.call(calls.settings.namespace)
            self._declaration.read(await calls.call(call, retries))
