"""Turns SIGTERM and SIGINT into a graceful stop."""

import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)
# Signals closer together than this count as one. A terminal signals the whole process group, and a
# wrapper process may forward the same signal again.
DEBOUNCE_SECONDS = 2.0

# Each active `on_stop_signals` adds a function here that restores the previous signal handlers.
_restorers: list[Callable[[], None]] = []
_forking = threading.local()


@contextmanager
def on_stop_signals(stop: Callable[[], object]) -> Iterator[None]:
    """Calls `stop` at the first signal. A later signal has its usual effect, to force an exit."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    first: float | None = None

    def restore() -> None:
        for number, handler in before.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def on_signal(number: int, _: object) -> None:
        nonlocal first
        if first is None:
            first = time.monotonic()
            stop()
        elif time.monotonic() - first > DEBOUNCE_SECONDS:
            restore()
            signal.raise_signal(number)

    before = {number: signal.getsignal(number) for number in STOP_SIGNALS}
    _restorers.append(restore)
    for number in before:
        signal.signal(number, on_signal)
    try:
        yield
    finally:
        restore()
        if restore in _restorers:
            _restorers.remove(restore)


def is_ctrl_c(error: BaseException) -> bool:
    """Returns whether a KeyboardInterrupt may come from the terminal, and not from a handler."""
    return (
        isinstance(error, KeyboardInterrupt)
        and threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGINT) is signal.default_int_handler
    )


def _before_fork() -> None:
    """Blocks the stop signals, which a child would lose before it has restored its handlers."""
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS) if _restorers else None


def _after_fork() -> None:
    if _forking.mask is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _after_fork_in_child() -> None:
    """Restores the previous handlers in a forked child, such as one of `multiprocessing`.

    The child has no worker to stop, so with the worker's handler it would ignore the signal.
    """
    while _restorers:
        _restorers.pop()()
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(
        before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork_in_child
    )
