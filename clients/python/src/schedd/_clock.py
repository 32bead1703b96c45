"""The monotonic clock for deadlines and leases, which keeps running while a test freezes time.

freezegun replaces `time.monotonic`, in every module that holds it. A worker that read the replaced
clock would see a jump of decades and give up its leases, and a call would never time out.
"""

import asyncio
import functools
import sys
import time
from collections.abc import Callable

# The partial hides the function from freezegun. If this module is first imported while time is
# frozen, only freezegun still has the real function.
monotonic: Callable[[], float] = functools.partial(
    getattr(sys.modules.get("freezegun.api"), "real_monotonic", time.monotonic)
)


def use_real_clock(loop: asyncio.AbstractEventLoop) -> None:
    """Makes the timers of a new event loop follow `monotonic`. Call it only for a loop of ours."""
    if isinstance(loop, asyncio.BaseEventLoop):
        vars(loop)["time"] = monotonic
