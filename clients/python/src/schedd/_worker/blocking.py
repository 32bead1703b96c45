"""Defines Worker, which wraps AsyncWorker for programs without an event loop."""

import asyncio
import concurrent.futures
import contextlib
import threading
from collections.abc import Mapping
from contextvars import ContextVar
from typing import Unpack

from schedd._clock import use_real_clock
from schedd._durations import Duration
from schedd._sync.client import Client
from schedd._worker.handlers import Handler
from schedd._worker.loop import AsyncWorker, _stop_seconds
from schedd._worker.options import WorkerOptions
from schedd._worker.signals import on_stop_signals

# The worker whose handler or `on_error` is running.
_calling_worker: ContextVar[Worker | None] = ContextVar("schedd_worker", default=None)


class Worker:
    """Pulls tasks and runs each handler in a thread. A background thread renews the leases.

    `handlers` maps names to handlers, and `"*"` matches all other tasks. A handler's return value
    is the task's result. If it raises, the attempt fails. RetryAfter, NonRetryableError and Snooze
    control what happens next.
    """

    def __init__(
        self, client: Client, handlers: Mapping[str, Handler], **options: Unpack[WorkerOptions]
    ) -> None:
        self._wrap(AsyncWorker(client, handlers, **options))

    @classmethod
    def _from_async(cls, worker: AsyncWorker) -> Worker:
        blocking = cls.__new__(cls)
        blocking._wrap(worker)
        return blocking

    def _wrap(self, worker: AsyncWorker) -> None:
        self._worker = worker
        self.worker_id: str = self._worker.worker_id
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_running = threading.Event()
        self._was_asked_to_stop = False
        self._started: concurrent.futures.Future[None] = concurrent.futures.Future()
        self._ended: concurrent.futures.Future[None] = concurrent.futures.Future()

    def run(self) -> None:
        """Works until `stop`, SIGTERM, SIGINT or `idle_timeout`, and returns once stopped."""
        self._launch()
        with on_stop_signals(lambda: self._ask_to_stop(None)):
            self._ended.result()

    def start(self) -> None:
        """Starts the worker in the background. Raises if a node refuses it, as for an invalid key.

        If no node answers within the client's timeout, this returns and the worker keeps trying.
        """
        self._launch()
        concurrent.futures.wait([self._started, self._ended], return_when="FIRST_COMPLETED")
        if not self._started.done():
            self._ended.result()

    def stop(self, timeout: Duration | None = None) -> None:
        """Takes no new tasks, waits for the running ones, and aborts those that take too long.

        In a handler or in `on_error` it does not wait, since it would wait for itself.
        """
        if self._is_running.is_set():
            self._ask_to_stop(None if timeout is None else _stop_seconds(timeout))
            if _calling_worker.get() is not self:
                concurrent.futures.wait([self._ended])

    def __enter__(self) -> Worker:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _launch(self) -> None:
        if self._is_running.is_set():
            raise RuntimeError("a worker runs only once: make a new one")
        threading.Thread(target=self._main, name="schedd-worker", daemon=True).start()
        self._is_running.wait()

    def _main(self) -> None:
        try:
            asyncio.run(self._work())
        except BaseException as error:
            self._ended.set_exception(error)
        else:
            self._ended.set_result(None)
        finally:
            self._is_running.set()

    async def _work(self) -> None:
        _calling_worker.set(self)
        self._loop = asyncio.get_running_loop()
        use_real_clock(self._loop)
        self._is_running.set()
        async with self._worker:
            self._started.set_result(None)
            await self._worker._wait_until_stopping()

    def _abandon_poll(self) -> None:
        """Cancels the poll, which may lose a lease. Use it only when a test cluster closes."""
        with contextlib.suppress(RuntimeError):
            if self._loop is not None and self._worker._polling is not None:
                self._loop.call_soon_threadsafe(self._worker._polling.cancel)

    def _ask_to_stop(self, seconds: float | None) -> None:
        self._was_asked_to_stop = True
        # The loop is closed if the worker has stopped already.
        with contextlib.suppress(RuntimeError):
            if self._loop is not None:
                self._loop.call_soon_threadsafe(self._worker._begin_stop, seconds)
