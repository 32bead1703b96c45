"""Shares a limited number of connections among the waits of one event loop.

A wait for a result is a long poll, which holds its connection. Without a limit of their own,
hundreds of waits would take all connections, and the client could no longer enqueue.
"""

import asyncio
import contextlib
from collections.abc import AsyncIterator

from schedd._clock import monotonic

WAITS_MAX = 100
# Polls get no shorter than this share of their usual length, so that thousands of waits do not
# turn into a flood of calls.
SHARE_MIN = 0.05


class WaitTurns:
    def __init__(self) -> None:
        self._held: set[asyncio.Future[None]] = set()
        self._queued: dict[asyncio.Future[None], None] = {}

    @contextlib.asynccontextmanager
    async def take(self, ends: float) -> AsyncIterator[float]:
        """Waits for a turn until `ends`, and yields the share of its length that the poll may last.

        While others queue, polls are shortened, so that each task is still asked for about as
        often as it would be with a connection of its own.
        """
        turn = asyncio.get_running_loop().create_future()
        self._queued[turn] = None
        try:
            self._advance()
            if not turn.done():
                await asyncio.wait([turn], timeout=max(0, ends - monotonic()))
            yield max(SHARE_MIN, WAITS_MAX / (WAITS_MAX + len(self._queued)))
        finally:
            self._queued.pop(turn, None)
            self._held.discard(turn)
            self._advance()

    def _advance(self) -> None:
        while self._queued and len(self._held) < WAITS_MAX:
            turn = next(iter(self._queued))
            del self._queued[turn]
            self._held.add(turn)
            turn.set_result(None)
