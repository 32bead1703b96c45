"""Makes the worker's command print the log lines that its application does not print itself."""

import copy
import logging
import os
import sys

FORMAT = "%(asctime)s %(levelname)s %(name)s: %(message)s"


def log_to_console() -> None:
    """Does nothing if the application has configured the root logger.

    Many applications give only their own loggers a handler. Their records still reach the root
    logger, where the attempt's log is captured, but must not be printed there a second time.
    """
    own = logging.StreamHandler()
    own.addFilter(lambda record: not _is_printed_elsewhere(record, own))
    logging.basicConfig(level="INFO", format=FORMAT, handlers=[own])


def _is_printed_elsewhere(record: logging.LogRecord, own: logging.Handler) -> bool:
    logger: logging.Logger | None = logging.getLogger(record.name)
    while logger is not None:
        for handler in logger.handlers:
            is_console = handler is not own and _writes_to_console(handler)
            if is_console and record.levelno >= handler.level and _passes_filters(handler, record):
                return True
        logger = logger.parent
    return False


def _passes_filters(handler: logging.Handler, record: logging.LogRecord) -> bool:
    """Asks the filters of a handler that has already seen this record, and may have edited it."""
    try:
        # The attempt's log must not show an edit twice, so they get a copy.
        return bool(handler.filter(copy.copy(record)))
    except Exception:
        # A filter that replaces a request with its path fails on its own edit. The exception would
        # otherwise reach the job that is logging.
        return True


def _writes_to_console(handler: logging.Handler) -> bool:
    """A line that only goes to a file, a mail or a NullHandler is still printed by the worker."""
    # Rich's handler has a console instead of a stream.
    stream = getattr(handler, "stream", getattr(getattr(handler, "console", None), "file", None))
    if stream is None:
        return False
    if stream in (sys.stdout, sys.stderr):
        return True
    try:
        # A FileHandler may have opened /dev/stdout.
        return any(os.path.sameopenfile(stream.fileno(), standard) for standard in (1, 2))
    except AttributeError, OSError, ValueError:
        return False
