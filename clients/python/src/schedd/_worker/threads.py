"""The threads that run plain handlers. They are reused, with what a library keeps per thread."""

import asyncio
import contextlib
import contextvars
import inspect
import logging
import queue
import sys
import threading
from collections.abc import Callable
from typing import NamedTuple, Optional, TypeVar

from schedd._async.runtime import awaited
from schedd._worker.task import current_batch

T = TypeVar("T")

logger = logging.getLogger("schedd.worker")


class Job(NamedTuple):
    """Neither function raises."""

    name: str
    run: Callable[[], None]
    on_end: Callable[[], None]


class HandlerThreads:
    """Starts a thread only if none is idle, so there are as many as attempts have run at once.

    The threads of a ThreadPoolExecutor would keep the process alive beyond the timeout of `stop`.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._idle: list[queue.SimpleQueue[Optional[Job]]] = []
        self._is_closed = False

    def start(self, job: Job) -> None:
        with self._lock:
            inbox = self._idle.pop() if self._idle else None
        if inbox is None:
            inbox = queue.SimpleQueue()
            threading.Thread(target=self._work, args=(inbox,), daemon=True).start()
        inbox.put(job)

    def close(self) -> None:
        """Each thread ends as soon as it is idle."""
        with self._lock:
            self._is_closed = True
            while self._idle:
                self._idle.pop().put(None)

    def _work(self, inbox: "queue.SimpleQueue[Optional[Job]]") -> None:
        for job in iter(inbox.get, None):
            threading.current_thread().name = job.name
            _release_django_connections()
            job.run()
            _release_django_connections()
            # Before the end is known, or the next attempt would find no idle thread.
            with self._lock:
                if self._is_closed:
                    inbox.put(None)
                else:
                    self._idle.append(inbox)
            job.on_end()
            del job  # An idle thread must not keep a payload or a result alive.
        _release_django_connections(even_fresh=True)


async def call_handler(
    handler: Callable[[T], object], argument: T, threads: HandlerThreads
) -> object:
    """Calls the handler of the running tasks: a coroutine on this loop, a function in a thread."""
    is_coroutine = inspect.iscoroutinefunction(handler)
    returned = handler(argument) if is_coroutine else await _in_thread(handler, argument, threads)
    # A lambda or a decorator can hide a coroutine function.
    if inspect.iscoroutine(returned) and _is_aborted():
        returned.close()
        current_batch()[0].raise_if_aborted()
    was_cancelled = False
    if inspect.isawaitable(returned):
        returned = await awaited(returned)
        was_cancelled = _is_aborted()
    # A coroutine that survives its cancellation has seen the signal. And one task's signal may have
    # made the handler return early for its whole batch (CLIENT-25).
    if was_cancelled or any(task._stop.was_read for task in current_batch()):
        for task in current_batch():
            task._stop.was_read = True
    return returned


def _is_aborted() -> bool:
    return all(task._stop.cause is not None for task in current_batch())


async def _in_thread(
    handler: Callable[[T], object], argument: T, threads: HandlerThreads
) -> object:
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[None] = loop.create_future()
    context = contextvars.copy_context()
    # The error travels as a value, since a future cannot carry a StopIteration.
    returned: object = None
    failure: Optional[BaseException] = None

    def run() -> None:
        nonlocal returned, failure
        try:
            returned = context.run(handler, argument)
        except BaseException as error:
            failure = error

    def on_end() -> None:
        # The loop is closed if the worker has stopped without waiting for this handler.
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(ended.set_result, None)

    threads.start(Job(f"schedd-{current_batch()[0].task_id}", run, on_end))
    try:
        await asyncio.shield(ended)
    except asyncio.CancelledError:
        if not _is_aborted():
            raise
    # An abort cancels this coroutine, but the attempt lasts until the thread has ended.
    await asyncio.shield(ended)
    if failure is not None:
        raise failure
    return returned


def _release_django_connections(*, even_fresh: bool = False) -> None:
    """What Django does around a request. Otherwise its pool runs dry, and a broken one stays."""
    conf, db = sys.modules.get("django.conf"), sys.modules.get("django.db")
    try:
        if conf is None or db is None or not conf.settings.configured:
            return
        if even_fresh:
            db.connections.close_all()
        else:
            db.close_old_connections()
    except Exception:
        logger.exception("Django's connections could not be released")
