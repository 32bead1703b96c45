"""What a plan asks its runner to do.

A plan is a generator that does no I/O, so that blocking and async jobs can share it. It yields one
of these effects, and gets back the result or the exception. `runner.py` carries plans out.
"""

import asyncio
import threading
from collections.abc import Callable, Generator
from typing import Any, NamedTuple

from schedd._wire import Json
from schedd._worker.output import RunningStep


class LoopSignal:
    """An asyncio event that any thread may set."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._event = asyncio.Event()

    def set(self) -> None:
        if not self._loop.is_closed():
            self._loop.call_soon_threadsafe(self._event.set)

    def clear(self) -> None:
        self._event.clear()

    async def wait(self, seconds: float | None) -> None:
        timer = None if seconds is None else self._loop.call_later(seconds, self._event.set)
        try:
            await self._event.wait()
        finally:
            if timer is not None:
                timer.cancel()


Signal = threading.Event | LoopSignal


class Request(NamedTuple):
    verb: str
    fields: Json


class Work(NamedTuple):
    function: Callable[[], object]
    step: RunningStep


class Pause(NamedTuple):
    """Waits until the step's signal is set, or for this long."""

    seconds: float | None = None


class Settle(NamedTuple):
    """Lets the job react to the last answer. A thread can only wait for this long."""

    seconds: float


Effect = Request | Work | Pause | Settle
Plan = Generator[Effect, Any, Any]
