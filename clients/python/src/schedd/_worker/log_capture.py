"""Copies records from `logging` to the log of the attempt whose handler wrote them."""

import logging

from schedd._worker.output import LINE_CHARACTERS_MAX
from schedd._worker.task import running_tasks


class LogCapture(logging.Handler):
    """A handler on the root logger, so the application's log levels and filters apply."""

    def start(self) -> None:
        logging.root.addHandler(self)

    def stop(self) -> None:
        logging.root.removeHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        # Each worker in the process installs a LogCapture. Only the first one copies the record.
        if self is not next((one for one in logging.root.handlers if _is_capture(one)), None):
            return
        # If no handler is configured, `logging` writes warnings to standard error. Installing this
        # handler would turn that off, so it does the same itself.
        fallback = logging.lastResort
        if fallback and record.levelno >= fallback.level and not _has_other_handler(record.name):
            fallback.handle(record)
        tasks = running_tasks.get()
        if not tasks or record.name.startswith("schedd."):
            return
        try:
            line = self.format(record)
        except Exception:
            self.handleError(record)
            return
        if record.exc_info and len(line) > LINE_CHARACTERS_MAX:
            # Cut out the middle, because the most useful lines of a traceback come last.
            half = LINE_CHARACTERS_MAX // 2
            line = f"{line[: half - 1]}…{line[-half:]}"
        for task in tasks:
            task._output.add_line(record.levelno, line)


def _is_capture(handler: logging.Handler) -> bool:
    return isinstance(handler, LogCapture)


def _has_other_handler(name: str) -> bool:
    logger: logging.Logger | None = logging.getLogger(name)
    while logger is not None and all(map(_is_capture, logger.handlers)):
        logger = logger.parent
    return logger is not None
