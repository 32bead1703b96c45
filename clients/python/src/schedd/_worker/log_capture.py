"""Copies the records of `logging` to the log of the attempt that they were written in."""

import logging
from typing import Optional

from schedd._worker.output import LINE_CHARACTERS_MAX
from schedd._worker.task import running_tasks


class LogCapture(logging.Handler):
    """A handler of the root logger, so the loggers' levels and filters hold."""

    def start(self) -> None:
        logging.root.addHandler(self)

    def stop(self) -> None:
        logging.root.removeHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        # Each worker of a process has added one.
        if self is not next((one for one in logging.root.handlers if _is_capture(one)), None):
            return
        # Without any handler, warnings go to standard error. This one must not end that.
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
            # A traceback has its most telling lines last.
            half = LINE_CHARACTERS_MAX // 2
            line = f"{line[: half - 1]}…{line[-half:]}"
        for task in tasks:
            task._output.add_line(record.levelno, line)


def _is_capture(handler: logging.Handler) -> bool:
    return isinstance(handler, LogCapture)


def _has_other_handler(name: str) -> bool:
    logger: Optional[logging.Logger] = logging.getLogger(name)
    while logger is not None and all(map(_is_capture, logger.handlers)):
        logger = logger.parent
    return logger is not None
