"""For FastAPI and Starlette: a worker in the lifespan, and a receiver as a route."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from typing import TYPE_CHECKING, Any, Union

from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect, Request
from starlette.responses import Response

from schedd import App, WorkerOptions
from schedd.receiver import AsyncReceiver, Receiver

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["endpoint", "lifespan"]


def lifespan(
    app: App, *, declare: bool = True, **options: Unpack[WorkerOptions]
) -> Callable[[object], AbstractAsyncContextManager[None]]:
    """For `FastAPI(lifespan=lifespan(app))`: runs the jobs in the web server's process."""

    @asynccontextmanager
    async def work(_: object) -> AsyncIterator[None]:
        async with app.async_worker(declare=declare, **options):
            yield

    return work


def endpoint(
    receiver: Union[AsyncReceiver[Any], Receiver[Any]],
) -> Callable[[Request], Awaitable[Response]]:
    """For `app.add_api_route(path, endpoint(receiver), methods=["POST"])`.

    A blocking receiver runs in the framework's threads.
    """

    async def receive_task(request: Request) -> Response:
        try:
            body = await _body_of(request, receiver.max_body_bytes)
        except ClientDisconnect:
            return Response("the body ended early", 400)
        if isinstance(receiver, AsyncReceiver):
            answer = await receiver.respond(request.headers, body)
        else:
            answer = await run_in_threadpool(receiver.respond, request.headers, body)
        return Response(answer.body, answer.status, answer.headers)

    return receive_task


async def _body_of(request: Request, bytes_max: int) -> bytes:
    """Stops reading once the body is too long, which the receiver then refuses."""
    body = bytearray()
    async for chunk in request.stream():
        body += chunk
        if len(body) > bytes_max:
            break
    return bytes(body)
