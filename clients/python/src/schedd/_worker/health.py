"""Answers a worker's liveness and readiness probes over HTTP.

The server runs on the worker's event loop. A coroutine that blocks the loop therefore fails the
probes, as it should, because it also keeps the worker from renewing its leases.
"""

import asyncio
import contextlib
import json
from collections.abc import Callable
from http import HTTPStatus
from typing import Literal, NamedTuple

from schedd._errors import SchedulerError, invalid_argument
from schedd._wire import encode

HEAD_BYTES_MAX = 16 * 1024
# A load balancer keeps an idle connection for up to 600 s. If the worker closed it first, a probe
# that is already on its way would fail.
IDLE_SECONDS = 620

Status = Literal["starting", "ready", "disconnected", "stopping", "stuck"]


class Health(NamedTuple):
    status: Status
    running: int
    concurrency: int
    reason: str | None = None
    """Why the worker takes no tasks. Only `/readyz` shows it."""


# The Node and Go clients use the same sentences.
STOPPING_REASON = "the worker is stopping, and takes no new tasks"
STUCK_REASON = "handlers that ignore their abort hold all slots of a pool"


def explain_no_contact(failure: SchedulerError | None) -> str:
    if failure is None:
        return "the worker is waiting for its first answer from a node"
    return f"no node accepts the worker: {failure}"


class HealthServer:
    def __init__(self, host: str | None, port: int, check: Callable[[], Health]) -> None:
        if not 1 <= (encode(int, port, "health_port") or 0) <= 65_535:
            raise invalid_argument("health_port", "must be 1 to 65535")
        self._host, self._port = encode(str, host, "health_host"), port
        self._check = check
        self._server: asyncio.Server | None = None
        self._connections: set[asyncio.StreamWriter] = set()

    async def start(self) -> None:
        try:
            self._server = await asyncio.start_server(
                self._serve, self._host, self._port, limit=HEAD_BYTES_MAX
            )
        except OSError as error:
            raise invalid_argument("health_port", f"cannot listen there: {error}") from error

    def close(self) -> None:
        if self._server is not None:
            self._server.close()
        for writer in self._connections:
            writer.transport.abort()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._connections.add(writer)
        try:
            # A connection's timeout is an OSError too.
            with contextlib.suppress(OSError, EOFError, asyncio.LimitOverrunError):
                stays_open = True
                while stays_open:
                    async with asyncio.timeout(IDLE_SECONDS):
                        head = await reader.readuntil(b"\r\n\r\n")
                    response, stays_open = self._respond(head.decode("latin-1"))
                    writer.write(response)
                    await writer.drain()
        finally:
            self._connections.discard(writer)
            writer.close()

    def _respond(self, head: str) -> tuple[bytes, bool]:
        """Returns the response to a request, and whether its connection can be used again."""
        method, target, version, *_ = [*head.partition("\r\n")[0].split(" "), "", ""]
        health = self._check()
        verdicts = {"/healthz": health.status != "stuck", "/readyz": health.status == "ready"}
        path = target.partition("?")[0]
        is_well, is_read = verdicts.get(path), method in ("GET", "HEAD")
        if is_well is None or not is_read:
            status, body = HTTPStatus.NOT_FOUND, '{"error":"GET /healthz or /readyz"}'
        else:
            status = HTTPStatus.OK if is_well else HTTPStatus.SERVICE_UNAVAILABLE
            fields = health._asdict()
            if path != "/readyz" or health.reason is None:
                del fields["reason"]
            body = json.dumps(fields, separators=(",", ":"))
        stays_open = is_read and version == "HTTP/1.1" and "connection: close" not in head.lower()
        lines = [
            f"HTTP/1.1 {status.value} {status.phrase}",
            "content-type: application/json",
            f"content-length: {len(body)}",
            f"connection: {'keep-alive' if stays_open else 'close'}",
            "",
            "" if method == "HEAD" else body,
        ]
        return "\r\n".join(lines).encode(), stays_open
