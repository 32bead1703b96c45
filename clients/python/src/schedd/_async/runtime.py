"""I/O and waiting for asyncio. `_blocking.py` has the same names for blocking code."""

import asyncio
import inspect
import socket
import ssl
import weakref
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Any, NamedTuple

from schedd._addresses import SilentAddresses
from schedd._clock import monotonic
from schedd._connect import connect_async
from schedd._http import (
    IDLE_SECONDS_MAX,
    READ_BYTES_MAX,
    Endpoint,
    HttpResponse,
    NoAnswer,
    ResponseParser,
)
from schedd._tls import TlsContext
from schedd._wait_turns import WAITS_MAX, WaitTurns

# Calls beyond this limit wait for a free connection, and the wait counts towards their timeout.
# Long polls never take the last 50.
CONNECTIONS_MAX = WAITS_MAX + 50

sleep = asyncio.sleep
Interruption = asyncio.CancelledError
# An abort cancels a coroutine, so one that returns afterwards has caught that.
ABORTS_INTERRUPT = True

# The event loop holds only weak references to its tasks, so this set keeps them alive.
_unfinished: set[asyncio.Future[Any]] = set()


async def run_handler[T](handler: Callable[[], Awaitable[T]], seconds: float) -> T:
    """Cancels the handler when its time is up, and waits until it has stopped."""
    returned = handler()
    # If the handler is a plain function, it has already done its work. Trying to wait for its
    # result would turn that success into a failure.
    if not inspect.isawaitable(returned):
        return returned
    return await asyncio.wait_for(await_fully(returned), seconds)


async def resolve_result[T](returned: Awaitable[T]) -> T:
    """Returns a handler's result, whether the handler is a coroutine function or a plain one."""
    return await await_fully(returned) if inspect.isawaitable(returned) else returned


async def await_fully[T](work: Awaitable[T]) -> T:
    """Awaits `work` and any coroutine that it returns.

    A handler that forgets an `await` returns a coroutine that has not started. Treating that as its
    result would report a success for work that never ran.
    """
    result = await work
    while inspect.iscoroutine(result):
        result = await result
    return result


async def each[T](items: Iterable[T] | AsyncIterable[T]) -> AsyncIterator[T]:
    if isinstance(items, AsyncIterable):
        async for item in items:
            yield item
    else:
        for item in items:
            yield item


async def run_shielded[T](work: Awaitable[T]) -> T:
    """Awaits `work`, and lets it continue if the caller is cancelled."""
    task = asyncio.ensure_future(work)
    _unfinished.add(task)
    task.add_done_callback(_unfinished.discard)
    # Nobody reads an error that follows the cancellation, and asyncio would log it.
    task.add_done_callback(lambda done: done.cancelled() or done.exception())
    return await asyncio.shield(task)


@asynccontextmanager
async def _time_out_at(deadline: float) -> AsyncIterator[None]:
    """Works like `asyncio.timeout`, but expires one turn of the loop later.

    If the program has blocked the loop beyond the deadline, the response may have arrived long ago.
    The extra turn lets the call read it, instead of failing although it has succeeded.
    """
    loop = asyncio.get_running_loop()
    async with asyncio.timeout(None) as timeout:
        timer = loop.call_later(deadline - monotonic(), timeout.reschedule, loop.time())
        try:
            yield
        finally:
            timer.cancel()


class _Connection(NamedTuple):
    endpoint: Endpoint
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter
    tls: ssl.SSLContext | None


class _Pool:
    """The connections of one event loop.

    The loop keeps the pool alive, through the timer that closes idle connections. A program can
    therefore drop either the loop or the client without closing it, and leaks nothing.
    """

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._expiry: asyncio.TimerHandle | None = None
        self.slots = asyncio.Semaphore(CONNECTIONS_MAX)
        self.wait_turns = WaitTurns()
        self.idle: list[tuple[float, _Connection]] = []

    def add_idle(self, connection: _Connection) -> None:
        self.idle.append((monotonic(), connection))
        if self._expiry is None:
            self._expiry = self._loop.call_later(IDLE_SECONDS_MAX, self._drop_expired)

    def _drop_expired(self) -> None:
        while self.idle and monotonic() - self.idle[0][0] >= IDLE_SECONDS_MAX:
            self.idle.pop(0)[1].writer.transport.abort()
        later = self._loop.call_later
        self._expiry = later(IDLE_SECONDS_MAX, self._drop_expired) if self.idle else None

    def take_idle(self, endpoint: Endpoint, tls: ssl.SSLContext | None) -> _Connection | None:
        for at in reversed(range(len(self.idle))):
            since, connection = self.idle[at]
            is_fresh = monotonic() - since < IDLE_SECONDS_MAX
            if is_fresh and connection.endpoint != endpoint:
                continue
            del self.idle[at]
            is_open = not connection.reader.at_eof() and not connection.writer.is_closing()
            # A node checks a client certificate only once, so a renewed one needs a new connection.
            if is_fresh and is_open and connection.tls is tls:
                return connection
            connection.writer.transport.abort()
        return None

    def drop_idle(self) -> None:
        while self.idle:
            self.idle.pop()[1].writer.transport.abort()


class AsyncTransport:
    """Sends HTTP requests over a pool of keep-alive connections."""

    def __init__(self, tls: TlsContext | None) -> None:
        self._tls = tls
        self._silent = SilentAddresses()
        # A connection belongs to one event loop. A client may be used in several loops, because
        # some frameworks start a loop for each request. The key is the loop's `id`, since the loop
        # itself as a key could never be collected.
        self._pools: weakref.WeakValueDictionary[int, _Pool] = weakref.WeakValueDictionary()
        # The end of `asyncio.run` would otherwise collect an open socket, which Python warns of.
        self._latest_pool: _Pool | None = None
        self.is_closed = False

    async def exchange(self, endpoint: Endpoint, request: bytes, deadline: float) -> HttpResponse:
        """Sends a request. Raises NoAnswer on failure or at `deadline` on the monotonic clock."""
        pool = self._pool()
        tls = self._tls.current if self._tls is not None and endpoint.is_tls else None
        was_sent = False
        address = None
        try:
            async with _time_out_at(deadline), pool.slots:
                connection = pool.take_idle(endpoint, tls)
                if connection is None:
                    opened, address = await connect_async(endpoint, self._silent)
                    connection = await self._start_streams(endpoint, opened, tls)
                was_sent, address = True, connection.writer.get_extra_info("peername")
                return await self._exchange_on(connection, request, pool)
        except OSError as error:
            if address is not None and isinstance(error, TimeoutError):
                self._silent.add(address)
            if was_sent and isinstance(error, TimeoutError):
                # A firewall that has forgotten this connection has forgotten the idle ones too.
                # Trying them one by one would take longer than a lease lasts.
                pool.drop_idle()
            raise NoAnswer(error, was_sent=was_sent) from error

    def take_wait_turn(self, ends: float) -> AbstractAsyncContextManager[float]:
        """Surrounds a long poll. It yields the share of its usual length that the poll may last."""
        return self._pool().wait_turns.take(ends)

    async def close(self) -> None:
        self.is_closed = True
        self._pool().drop_idle()
        # The sockets are closed in the loop's next turn.
        await asyncio.sleep(0)

    def _pool(self) -> _Pool:
        loop = asyncio.get_running_loop()
        pool = self._pools.get(id(loop))
        if pool is None:
            pool = self._pools[id(loop)] = self._latest_pool = _Pool(loop)
        return pool

    async def _start_streams(
        self, endpoint: Endpoint, opened: socket.socket, tls: ssl.SSLContext | None
    ) -> _Connection:
        name = None if tls is None else endpoint.host
        reader, writer = await asyncio.open_connection(sock=opened, ssl=tls, server_hostname=name)
        return _Connection(endpoint, reader, writer, tls)

    async def _exchange_on(
        self, connection: _Connection, request: bytes, pool: _Pool
    ) -> HttpResponse:
        response = None
        try:
            connection.writer.write(request)
            parser = ResponseParser()
            while response is None:
                response = parser.feed(await connection.reader.read(READ_BYTES_MAX))
            return response
        finally:
            if response is not None and response.is_reusable and not self.is_closed:
                pool.add_idle(connection)
            else:
                connection.writer.transport.abort()
