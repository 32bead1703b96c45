"""Buffers the log and progress of an attempt until a node has confirmed them."""

import collections
import contextlib
import json
import logging
import math
import re
import threading
from collections.abc import Iterator
from contextvars import ContextVar
from datetime import UTC, datetime
from typing import Any, NamedTuple

from schedd._callbacks import get_logger
from schedd._results import Progress
from schedd._wire import Json, encode
from schedd._worker.running_steps import RunningSteps

# These are the server's limits for an attempt's log.
LINES_MAX = 200
CHARACTERS_MAX = 16_384
LINE_CHARACTERS_MAX = 2_048
STEP_LINES_MAX = 20
# Exceptions are spelled out down to this depth of lists, dicts and causes.
NESTING_MAX = 5

_LEVELS = (logging.ERROR, logging.WARNING, logging.INFO)

logger = get_logger("schedd.task")


class OutputUpdate(NamedTuple):
    """An AttemptProgress message to send, with the last line and the progress that it covers."""

    json: Json | None
    line_count: int
    progress: Progress | None


class RunningStep:
    """A step of a job whose function is running."""

    def __init__(self, name: str, idempotency_key: str, attempt_number: int) -> None:
        self.name = name
        self.idempotency_key = idempotency_key
        """A key that is the same whenever this step of this job runs.

        Pass it to the service that the step calls, because a crash between the work and the storing
        of its result repeats the work.
        """
        self.attempt_number = attempt_number
        """This is 1 at first, and grows with each stored failure of the step."""
        self._lines: collections.deque[Json] = collections.deque(maxlen=STEP_LINES_MAX)
        self._owner: object = None

    @contextlib.contextmanager
    def _running(self, owner: object) -> Iterator[None]:
        self._owner, token = owner, running_step.set(self)
        try:
            yield
        finally:
            self._owner = None
            running_step.reset(token)


running_step: ContextVar[RunningStep | None] = ContextVar("schedd_step", default=None)


def build_line(level: int, message: str) -> Json:
    name = logging.getLevelName(next((one for one in _LEVELS if level >= one), logging.DEBUG))
    text = message[:LINE_CHARACTERS_MAX].encode(errors="replace").decode()
    time = encode(datetime, datetime.now(UTC), "time")
    return {"time": time, "level": f"LOG_LEVEL_{name}", "message": text}


def copy_to_running_step(line: Json) -> None:
    step = running_step.get()
    if step is not None and step._owner is not None:
        step._lines.append(line)


class AttemptOutput:
    """A thread-safe buffer. Handlers write from any thread, and the event loop reads."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._unsent: collections.deque[Json] = collections.deque()
        self._characters = 0
        self._line_count = 0
        self._progress: Progress | None = None
        self._sent_progress: Progress | None = None
        self.steps = RunningSteps()

    def add_line(self, level: int, message: str) -> None:
        """Appends a line. `level` is a level of the `logging` module."""
        line = build_line(level, message)
        copy_to_running_step(line)
        with self._lock:
            self._line_count += 1
            self._unsent.append({**line, "lineNumber": self._line_count})
            self._characters += len(line["message"])
            while len(self._unsent) > LINES_MAX or self._characters > CHARACTERS_MAX:
                self._drop_oldest()

    def set_progress(self, progress: Progress) -> None:
        done, total, message = progress
        self._progress = Progress(_sanitize_count(done), _sanitize_count(total), message)

    @property
    def has_update(self) -> bool:
        return bool(self._unsent) or self._progress != self._sent_progress

    def build_update(self) -> OutputUpdate:
        with self._lock:
            progress, lines, line_count = self._progress, list(self._unsent), self._line_count
        done, total, message = progress or Progress()
        fields: Json = {"progress": message}
        fields.update(done=done or None, total=total or None, log=lines or None)
        if steps := self.steps.build_report():
            fields["runningSteps"] = steps
        is_empty = progress is None and not fields.get("log") and not steps
        return OutputUpdate(None if is_empty else fields, line_count, progress)

    def confirm(self, update: OutputUpdate) -> None:
        with self._lock:
            self._sent_progress = update.progress
            while self._unsent and self._unsent[0]["lineNumber"] <= update.line_count:
                self._drop_oldest()

    def _drop_oldest(self) -> None:
        self._characters -= len(self._unsent.popleft()["message"])


class AttemptLog:
    """Writes `message key=value` to the attempt's log, and to the logger `schedd.task`.

    It neither raises nor waits for the cluster.
    """

    def __init__(self, task_id: str, output: AttemptOutput) -> None:
        self._task_id = task_id
        self._output = output

    def debug(self, message: object, /, *values: object, **fields: object) -> None:
        self._write(logging.DEBUG, (message, *values), fields)

    def info(self, message: object, /, *values: object, **fields: object) -> None:
        self._write(logging.INFO, (message, *values), fields)

    def warning(self, message: object, /, *values: object, **fields: object) -> None:
        self._write(logging.WARNING, (message, *values), fields)

    def error(self, message: object, /, *values: object, **fields: object) -> None:
        self._write(logging.ERROR, (message, *values), fields)

    def _write(self, level: int, values: tuple[object, ...], fields: dict[str, object]) -> None:
        pairs = (f"{key}={_quote(_to_string(value))}" for key, value in fields.items())
        line = " ".join([*map(_to_string, values), *pairs])
        self._output.add_line(level, line)
        logger.log(level, "task %s: %s", self._task_id, line)


def _to_string(value: object) -> str:
    try:
        return str(_spell_out_errors(value, NESTING_MAX))
    except Exception:
        return f"<{type(value).__name__}>"


def _spell_out_errors(value: Any, depth: int) -> object:
    """Replaces each exception by its type, message and causes. `str` shows only the message."""
    if depth == 0:
        return value
    if isinstance(value, BaseException):
        text = f"{type(value).__name__}: {value}".removesuffix(": ")
        cause = value.__cause__ or (None if value.__suppress_context__ else value.__context__)
        if isinstance(value, BaseExceptionGroup):
            text += f" {_spell_out_errors(list(value.exceptions), depth - 1)}"
        return text if cause is None else f"{text}; caused by {_spell_out_errors(cause, depth - 1)}"
    if type(value) in (list, tuple):
        return type(value)(_spell_out_errors(one, depth - 1) for one in value)
    if type(value) is dict:
        return {key: _spell_out_errors(one, depth - 1) for key, one in value.items()}
    return value


def _quote(text: str) -> str:
    return text if re.fullmatch(r'[^\s"=]+', text) else json.dumps(text, ensure_ascii=False)


def _sanitize_count(value: float) -> float:
    """Replaces an invalid count such as NaN by 0, so that reporting cannot fail a handler."""
    try:
        return float(value) if 0 <= float(value) < math.inf else 0
    except OverflowError, TypeError, ValueError:
        return 0
