"""The integration for FastAPI and Starlette: a lifespan for workers, and a route for receivers."""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import Any, Unpack

from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect, Request
from starlette.responses import Response

from schedd import App, WorkerOptions
from schedd.receiver import AsyncReceiver, Receiver

__all__ = ["endpoint", "lifespan"]


def lifespan(
    app: App, *, declare: bool = True, **options: Unpack[WorkerOptions]
) -> Callable[[object], AbstractAsyncContextManager[None]]:
    """Runs the jobs in the web server's process. Use it as `FastAPI(lifespan=lifespan(app))`."""

    @asynccontextmanager
    async def work(_: object) -> AsyncIterator[None]:
        async with app.async_worker(declare=declare, **options):
            yield

    return work


def endpoint(
    receiver: AsyncReceiver[Any] | Receiver[Any],
) -> Callable[[Request], Awaitable[Response]]:
    """Builds a route, as in `app.add_api_route(path, endpoint(receiver), methods=["POST"])`.

    A blocking receiver runs in the framework's thread pool.
    """

    async def receive_task(request: Request) -> Response:
        try:
            body = await _read_body(request, receiver.max_body_bytes)
        except ClientDisconnect:
            return Response("the body ended early", 400)
        if isinstance(receiver, AsyncReceiver):
            answer = await receiver.respond(request.headers, body)
        else:
            answer = await run_in_threadpool(receiver.respond, request.headers, body)
        return Response(answer.body, answer.status, answer.headers)

    return receive_task


async def _read_body(request: Request, bytes_max: int) -> bytes:
    """Stops reading once the body is too long, which the receiver then refuses."""
    body = bytearray()
    async for chunk in request.stream():
        body += chunk
        if len(body) > bytes_max:
            break
    return bytes(body)
