"""I/O and waiting for asyncio. `_blocking.py` has the same names for blocking code."""

import asyncio
import inspect
import ssl
import time
from collections.abc import AsyncIterable, AsyncIterator, Awaitable, Callable, Iterable
from typing import Any, NamedTuple, Optional, TypeVar, Union

from schedd._http import (
    IDLE_SECONDS_MAX,
    READ_BYTES_MAX,
    Endpoint,
    HttpResponse,
    NoAnswer,
    ResponseParser,
)

T = TypeVar("T")

# Further calls wait for a connection, within their own timeout.
CONNECTIONS_MAX = 100

sleep = asyncio.sleep
Interruption = asyncio.CancelledError

# The event loop refers to its tasks only weakly.
_unfinished: "set[asyncio.Future[Any]]" = set()


async def run_handler(handler: Callable[[], Awaitable[T]], seconds: float) -> T:
    """Cancels the handler when its time is up, and waits until it has stopped."""
    returned = handler()
    # A plain function has done its work by now, and that must not turn into a failure.
    if not inspect.isawaitable(returned):
        return returned
    return await asyncio.wait_for(awaited(returned), seconds)


async def returned_by(returned: Awaitable[T]) -> T:
    """The result of a handler's call, also of a plain function."""
    return await awaited(returned) if inspect.isawaitable(returned) else returned


async def awaited(work: Awaitable[T]) -> T:
    """A handler that forgets an `await` returns a coroutine, whose work has not even begun."""
    result = await work
    while inspect.iscoroutine(result):
        result = await result
    return result


async def each(items: Union[Iterable[T], AsyncIterable[T]]) -> AsyncIterator[T]:
    if isinstance(items, AsyncIterable):
        async for item in items:
            yield item
    else:
        for item in items:
            yield item


async def to_its_end(work: Awaitable[T]) -> T:
    """The work continues if its caller is cancelled."""
    task = asyncio.ensure_future(work)
    _unfinished.add(task)
    task.add_done_callback(_unfinished.discard)
    return await asyncio.shield(task)


async def before(deadline: float, work: Awaitable[T]) -> T:
    """As `asyncio.wait_for`, which can swallow its caller's cancellation before Python 3.12."""
    task = asyncio.ensure_future(work)
    try:
        await asyncio.wait([task], timeout=deadline - time.monotonic())
        if not task.done():
            raise TimeoutError("timed out")
        return task.result()
    finally:
        task.cancel()
        # Marks as seen a failure that came together with the cancellation.
        task.add_done_callback(lambda _: task.cancelled() or task.exception())


class _Connection(NamedTuple):
    endpoint: Endpoint
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter


class _Pool:
    def __init__(self) -> None:
        self.slots = asyncio.Semaphore(CONNECTIONS_MAX)
        self.idle: list[tuple[float, _Connection]] = []

    def take_idle(self, endpoint: Endpoint) -> Optional[_Connection]:
        while self.idle:
            since, connection = self.idle.pop()
            is_fresh = time.monotonic() - since < IDLE_SECONDS_MAX
            is_open = not connection.reader.at_eof() and not connection.writer.is_closing()
            if connection.endpoint == endpoint and is_fresh and is_open:
                return connection
            connection.writer.transport.abort()
        return None


class AsyncTransport:
    """Exchanges requests for responses over kept connections."""

    def __init__(self, tls: Optional[ssl.SSLContext]) -> None:
        self._tls = tls
        # Connections belong to their loop, and a client may be used in several: some frameworks
        # start one for each request.
        self._pools: dict[asyncio.AbstractEventLoop, _Pool] = {}
        self.is_closed = False

    async def exchange(self, endpoint: Endpoint, request: bytes, deadline: float) -> HttpResponse:
        """Raises NoAnswer, at the latest when the monotonic clock reaches `deadline`."""
        pool = self._pool()
        was_sent = False

        async def talk() -> HttpResponse:
            nonlocal was_sent
            async with pool.slots:
                connection = pool.take_idle(endpoint) or await self._connect(endpoint)
                was_sent = True
                return await self._exchange_on(connection, request, pool)

        try:
            return await before(deadline, talk())
        except OSError as error:
            raise NoAnswer(error, was_sent=was_sent) from error

    async def close(self) -> None:
        self.is_closed = True
        idle = self._pool().idle
        while idle:
            idle.pop()[1].writer.transport.abort()
        # The sockets are closed in the loop's next turn.
        await asyncio.sleep(0)

    def _pool(self) -> _Pool:
        loop = asyncio.get_running_loop()
        if loop not in self._pools:
            for other in list(self._pools):
                if other.is_closed():
                    self._pools.pop(other, None)
            self._pools[loop] = _Pool()
        return self._pools[loop]

    async def _connect(self, endpoint: Endpoint) -> _Connection:
        tls = self._tls if endpoint.is_tls else None
        reader, writer = await asyncio.open_connection(endpoint.host, endpoint.port, ssl=tls)
        return _Connection(endpoint, reader, writer)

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
                pool.idle.append((time.monotonic(), connection))
            else:
                connection.writer.transport.abort()
