"""Opens a TCP connection to the first address of a name that accepts one, for both transports.

asyncio has the option `happy_eyeballs_delay` for this. But uvloop refuses that option, and it
cannot be told which addresses have been silent.
"""

import asyncio
import contextlib
import os
import selectors
import socket
from typing import Any, cast

from schedd._addresses import NEXT_ADDRESS_SECONDS, AddressInfo, SilentAddresses, is_ip_address
from schedd._clock import monotonic
from schedd._http import Endpoint


def connect(endpoint: Endpoint, deadline: float, silent: SilentAddresses) -> socket.socket:
    """Returns a connected socket, or raises the error of the last address that has failed."""
    found = socket.getaddrinfo(endpoint.host, endpoint.port, type=socket.SOCK_STREAM)
    untried = silent.put_last(found)
    failure = OSError("the name has no address")
    with selectors.DefaultSelector() as connecting:
        try:
            while untried or connecting.get_map():
                seconds = deadline - monotonic()
                if seconds <= 0:
                    raise TimeoutError("timed out")
                try:
                    if untried:
                        _start_connecting(untried.pop(0), connecting)
                    seconds = min(seconds, NEXT_ADDRESS_SECONDS) if untried else seconds
                    if ended := connecting.select(seconds):
                        return _finish_connecting(ended[0][0], connecting)
                except OSError as error:
                    failure = error
            raise failure
        finally:
            for key in list(connecting.get_map().values()):
                silent.add(key.data)
                cast(socket.socket, connecting.unregister(key.fileobj).fileobj).close()


def _start_connecting(info: AddressInfo, connecting: selectors.BaseSelector) -> None:
    family, kind, protocol, _, address = info
    connection = socket.socket(family, kind, protocol)
    try:
        connection.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            connection.connect(address)
        connecting.register(connection, selectors.EVENT_WRITE, address)
    except BaseException:
        connection.close()
        raise


def _finish_connecting(
    key: selectors.SelectorKey, connecting: selectors.BaseSelector
) -> socket.socket:
    connection = cast(socket.socket, connecting.unregister(key.fileobj).fileobj)
    if code := connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
        connection.close()
        raise OSError(code, os.strerror(code))
    return connection


async def connect_async(endpoint: Endpoint, silent: SilentAddresses) -> tuple[socket.socket, Any]:
    """Returns a connected socket and its address, or raises the error of the last address."""
    untried = silent.put_last(await _resolve(endpoint))
    failure = OSError("the name has no address")
    connecting: dict[asyncio.Future[socket.socket], Any] = {}
    try:
        while untried or connecting:
            if untried:
                info = untried.pop(0)
                connecting[asyncio.ensure_future(_connect_to(info))] = info[4]
            seconds = NEXT_ADDRESS_SECONDS if untried else None
            ended, _ = await asyncio.wait(
                list(connecting), timeout=seconds, return_when=asyncio.FIRST_COMPLETED
            )
            for attempt in ended:
                address = connecting.pop(attempt)
                try:
                    return attempt.result(), address
                except OSError as error:
                    failure = error
        raise failure
    finally:
        for attempt, address in connecting.items():
            if attempt.cancel():
                silent.add(address)
            attempt.add_done_callback(_close_unused)


async def _resolve(endpoint: Endpoint) -> list[AddressInfo]:
    host, port, kind = endpoint.host, endpoint.port, socket.SOCK_STREAM
    # A lookup needs a thread of the loop's executor, all of which the application may be using.
    if is_ip_address(host):
        return list(socket.getaddrinfo(host, port, type=kind))
    return list(await asyncio.get_running_loop().getaddrinfo(host, port, type=kind))


async def _connect_to(info: AddressInfo) -> socket.socket:
    family, kind, protocol, _, address = info
    connection = socket.socket(family, kind, protocol)
    try:
        connection.setblocking(False)
        await asyncio.get_running_loop().sock_connect(connection, address)
    except BaseException:
        connection.close()
        raise
    return connection


def _close_unused(attempt: asyncio.Future[socket.socket]) -> None:
    if not attempt.cancelled() and attempt.exception() is None:
        attempt.result().close()
