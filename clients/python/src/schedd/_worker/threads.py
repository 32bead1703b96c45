"""Runs blocking handlers in threads. Threads are reused, so thread-local state is kept."""

import asyncio
import contextlib
import contextvars
import inspect
import queue
import sys
import threading
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, NamedTuple

from schedd._async.runtime import await_fully
from schedd._callbacks import get_logger
from schedd._generators import refuse_generator
from schedd._worker.task import current_batch

logger = get_logger("schedd.worker")

# In a handler's thread, this is a future on the worker's loop that resolves at an abort.
_thread_abort: contextvars.ContextVar[asyncio.Future[None]] = contextvars.ContextVar("abort")


class HandlerCall(NamedTuple):
    """A handler call for a thread to run. Neither function may raise."""

    name: str
    run: Callable[[], None]
    on_end: Callable[[], None]


class HandlerThreads:
    """A pool of daemon threads that starts a new thread whenever none is idle.

    A ThreadPoolExecutor would keep the process alive after `stop` has timed out.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._idle: list[queue.SimpleQueue[HandlerCall | None]] = []
        self._is_closed = False

    def start(self, call: HandlerCall) -> None:
        with self._lock:
            inbox = self._idle.pop() if self._idle else None
        if inbox is None:
            inbox = queue.SimpleQueue()
            threading.Thread(target=self._work, args=(inbox,), daemon=True).start()
        inbox.put(call)

    def serve_in_this_thread(self, on_idle: Callable[[], None]) -> None:
        """Makes the calling thread one of the pool's, until the pool is closed."""
        inbox: queue.SimpleQueue[HandlerCall | None] = queue.SimpleQueue()
        with self._lock:
            self._idle.append(inbox)
        on_idle()
        self._work(inbox)

    def close(self) -> None:
        """Makes each thread exit as soon as it is idle."""
        with self._lock:
            self._is_closed = True
            while self._idle:
                self._idle.pop().put(None)

    def _work(self, inbox: queue.SimpleQueue[HandlerCall | None]) -> None:
        for call in iter(inbox.get, None):
            # Some libraries recognize the main thread by its name.
            if threading.current_thread() is not threading.main_thread():
                threading.current_thread().name = call.name
            _release_django_connections()
            call.run()
            _release_django_connections()
            # The thread becomes idle before it calls `on_end`. Otherwise the next attempt would
            # find no idle thread and start another.
            with self._lock:
                if self._is_closed:
                    inbox.put(None)
                else:
                    self._idle.append(inbox)
            call.on_end()
            del call  # An idle thread must not keep a payload or a result alive.
        _release_django_connections(even_fresh=True)


async def call_handler[T](
    handler: Callable[[T], object], argument: T, threads: HandlerThreads
) -> object:
    """Calls the handler of the running tasks: a coroutine on this loop, a function in a thread."""
    refuse_generator(handler)
    is_coroutine = inspect.iscoroutinefunction(handler)
    returned = (
        handler(argument) if is_coroutine else await _run_in_thread(handler, argument, threads)
    )
    # A lambda or a decorator can make a coroutine function look like a plain one. Do not start its
    # coroutine if the attempt has been aborted in the meantime.
    if inspect.iscoroutine(returned) and _is_aborted():
        returned.close()
        current_batch()[0].raise_if_aborted()
    was_cancelled = False
    if inspect.isawaitable(returned):
        returned = await await_fully(returned)
        was_cancelled = _is_aborted()
    # A coroutine that catches its cancellation has seen the stop signal. In a batch, one task's
    # signal may have made the handler return early for all tasks. In both cases the return value
    # does not prove that the work was done (CLIENT-25).
    if was_cancelled or any(task._stop.was_read for task in current_batch()):
        for task in current_batch():
            task._stop.was_read = True
    return returned


def is_in_handler_thread() -> bool:
    return _thread_abort.get(None) is not None


def await_from_thread(
    coroutine: Coroutine[Any, Any, object],
    around: Callable[[Callable[[], Awaitable[Any]]], Awaitable[Any]],
) -> object:
    """Blocks a handler's thread while the worker's loop runs a coroutine that the thread has made.

    The coroutine sees the thread's context variables, and is aborted like any async handler.
    """
    abort = _thread_abort.get()

    # The error is returned, because a SystemExit that left an asyncio task would end the loop.
    async def run() -> tuple[object, BaseException | None]:
        own = asyncio.current_task()
        abort.add_done_callback(lambda _: own and own.cancel())
        try:
            if _is_aborted():
                coroutine.close()
                current_batch()[0].raise_if_aborted()
            return await await_fully(around(lambda: coroutine)), None
        except BaseException as error:
            return None, error

    returned, failure = asyncio.run_coroutine_threadsafe(run(), abort.get_loop()).result()
    if failure is not None:
        raise failure
    if abort.done():
        # The coroutine may have caught its cancellation, and returned early (CLIENT-25).
        current_batch()[0]._stop.was_read = True
    return returned


def _is_aborted() -> bool:
    return all(task._stop.cause is not None for task in current_batch())


async def _run_in_thread[T](
    handler: Callable[[T], object], argument: T, threads: HandlerThreads
) -> object:
    loop = asyncio.get_running_loop()
    ended: asyncio.Future[None] = loop.create_future()
    abort: asyncio.Future[None] = loop.create_future()
    context = contextvars.copy_context()
    context.run(_thread_abort.set, abort)
    # The error is passed in a variable, because a future cannot hold a StopIteration.
    returned: object = None
    failure: BaseException | None = None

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

    threads.start(HandlerCall(f"schedd-{current_batch()[0].task_id}", run, on_end))
    try:
        await asyncio.shield(ended)
    except asyncio.CancelledError:
        abort.set_result(None)
        if not _is_aborted():
            raise
    # An abort cancels this coroutine, but the attempt lasts until the thread has ended.
    await asyncio.shield(ended)
    if failure is not None:
        raise failure
    return returned


def _release_django_connections(*, even_fresh: bool = False) -> None:
    """Closes old database connections, as Django does before and after each request.

    Otherwise its pool would run out, and a broken connection would never be replaced.
    """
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
