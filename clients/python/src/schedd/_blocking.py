"""I/O and waiting for blocking code. `_async/runtime.py` has the same names for asyncio."""

import contextlib
import inspect
import os
import select
import socket
import threading
import time
from collections.abc import AsyncIterable, Callable, Iterable, Iterator

from schedd._addresses import SilentAddresses
from schedd._clock import monotonic
from schedd._connect import connect
from schedd._http import (
    IDLE_SECONDS_MAX,
    READ_BYTES_MAX,
    Endpoint,
    HttpResponse,
    NoAnswer,
    ResponseParser,
)
from schedd._tls import TlsContext

IDLE_CONNECTIONS_MAX = 32

sleep = time.sleep
Interruption = KeyboardInterrupt
# A thread learns of an abort only if it reads its signal.
ABORTS_INTERRUPT = False


def run_handler[T](handler: Callable[[], T], seconds: float) -> T:
    """Runs the handler. A thread cannot be interrupted, so `seconds` is not enforced."""
    return resolve_result(handler())


def resolve_result[T](returned: T) -> T:
    """Returns a handler's result. A coroutine is refused, because its work has not started."""
    if inspect.iscoroutine(returned):
        returned.close()
        raise TypeError("the handler is a coroutine function: use AsyncReceiver, or an async store")
    return returned


def each[T](items: Iterable[T] | AsyncIterable[T]) -> Iterator[T]:
    if not isinstance(items, Iterable):
        raise TypeError(f"a blocking call cannot iterate over a {type(items).__name__}")
    return iter(items)


def run_shielded[T](work: T) -> T:
    """Returns its argument. Blocking work has already finished, so it needs no shielding."""
    return work


class Transport:
    """Sends HTTP requests over a pool of keep-alive connections. It is thread-safe."""

    def __init__(self, tls: TlsContext | None) -> None:
        self._tls = tls
        self._silent = SilentAddresses()
        self._lock = threading.Lock()
        self._pid = os.getpid()
        self._idle: list[tuple[Endpoint, float, socket.socket]] = []
        self.is_closed = False

    def exchange(self, endpoint: Endpoint, request: bytes, deadline: float) -> HttpResponse:
        """Sends a request. Raises NoAnswer on failure or at `deadline` on the monotonic clock."""
        connection = response = None
        was_sent = False
        try:
            connection = self._take_idle(endpoint) or self._connect(endpoint, deadline)
            connection.settimeout(_seconds_until(deadline))
            was_sent = True
            connection.sendall(request)
            parser = ResponseParser()
            while response is None:
                connection.settimeout(_seconds_until(deadline))
                response = parser.feed(connection.recv(READ_BYTES_MAX))
            return response
        except OSError as error:
            if connection is not None and isinstance(error, TimeoutError):
                # A firewall that has forgotten this connection has forgotten the idle ones too.
                self._drop_idle()
                with contextlib.suppress(OSError):
                    self._silent.add(connection.getpeername())
            raise NoAnswer(error, was_sent=was_sent) from error
        finally:
            if connection is not None:
                self._release(endpoint, connection, response is not None and response.is_reusable)

    def take_wait_turn(self, ends: float) -> contextlib.AbstractContextManager[float]:
        """Each thread has a connection of its own, so a long poll neither queues nor shortens."""
        return contextlib.nullcontext(1.0)

    def close(self) -> None:
        self.is_closed = True
        self._drop_idle()

    def _drop_idle(self) -> None:
        with self._lock:
            while self._idle:
                self._idle.pop()[2].close()

    def _connect(self, endpoint: Endpoint, deadline: float) -> socket.socket:
        connection = connect(endpoint, deadline, self._silent)
        address = None
        try:
            address = connection.getpeername()
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if self._tls is None or not endpoint.is_tls:
                return connection
            connection.settimeout(_seconds_until(deadline))
            return self._tls.current.wrap_socket(connection, server_hostname=endpoint.host)
        except BaseException as error:
            if isinstance(error, TimeoutError):
                self._silent.add(address)
            connection.close()
            raise

    def _take_idle(self, endpoint: Endpoint) -> socket.socket | None:
        if self._pid != os.getpid():
            # The process has forked, as under gunicorn. Drop the inherited connections, or parent
            # and child would read each other's responses.
            inherited, self._idle = self._idle, []
            self._lock, self._pid = threading.Lock(), os.getpid()
            for _, _, connection in inherited:
                connection.close()
        with self._lock:
            for at in reversed(range(len(self._idle))):
                peer, since, connection = self._idle[at]
                is_fresh = monotonic() - since < IDLE_SECONDS_MAX
                if is_fresh and peer != endpoint:
                    continue
                del self._idle[at]
                if is_fresh and self._has_current_tls(connection) and not _is_readable(connection):
                    return connection
                connection.close()
        return None

    def _has_current_tls(self, connection: socket.socket) -> bool:
        """A node checks a client certificate only once, so a renewed one needs a new connection."""
        context = getattr(connection, "context", None)
        return context is None or self._tls is None or context is self._tls.current

    def _release(self, endpoint: Endpoint, connection: socket.socket, is_reusable: bool) -> None:
        with self._lock:
            if is_reusable and not self.is_closed and len(self._idle) < IDLE_CONNECTIONS_MAX:
                self._idle.append((endpoint, monotonic(), connection))
            else:
                connection.close()


def _seconds_until(deadline: float) -> float:
    seconds = deadline - monotonic()
    if seconds <= 0:
        raise TimeoutError("timed out")
    return seconds


def _is_readable(connection: socket.socket) -> bool:
    """Detects a closed connection: an idle socket becomes readable when the node closes it."""
    # Windows has no `poll`. Elsewhere, `select` fails for descriptors above 1023.
    if not hasattr(select, "poll"):
        return bool(select.select([connection], [], [], 0)[0])
    poll = select.poll()
    poll.register(connection, select.POLLIN)
    return bool(poll.poll(0))
