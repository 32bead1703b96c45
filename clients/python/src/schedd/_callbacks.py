"""Calls the user's hooks and log handlers, whose failures must change no outcome (CLIENT-43)."""

import contextlib
import logging
from collections.abc import Callable
from typing import Any, cast


class _GuardedLogger(logging.LoggerAdapter):  # type: ignore[type-arg]
    """`logging` passes on what a custom handler or filter raises, and fails on a closed stderr."""

    def log(self, level: int, msg: object, *args: object, **options: Any) -> None:
        with contextlib.suppress(Exception):
            self.logger.log(level, msg, *args, stacklevel=2, **options)


def get_logger(name: str) -> logging.Logger:
    """Returns a logger that never raises."""
    return cast(logging.Logger, _GuardedLogger(logging.getLogger(name), {}))


def call_hook(
    logger: logging.Logger, name: str, hook: Callable[..., object], *args: object
) -> None:
    """Calls a hook such as `on_error`, and only logs its failure."""
    try:
        hook(*args)
    except BaseException as error:
        # A hook may end the program on purpose, but not by raising a handler's error again.
        is_exit = isinstance(error, (SystemExit, KeyboardInterrupt))
        if is_exit and not any(error is one for one in args):
            raise
        logger.exception("%s has failed, and could not report %r", name, args[0])
