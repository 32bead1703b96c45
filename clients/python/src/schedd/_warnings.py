"""Passes the warnings in the server's responses to the application."""

import re
from collections.abc import Callable
from dataclasses import asdict, dataclass

from schedd._callbacks import call_hook, get_logger
from schedd._wire import Json, decode

REMEMBERED_MAX = 1000

logger = get_logger("schedd.client")


@dataclass(frozen=True)
class SchedulerWarning:
    """A notice that a successful call ignored or changed an input, or looks like a mistake."""

    code: str = ""
    """A stable code for programs, such as `SHORT_MONTHS`."""
    field: str = ""
    """The API's path of the field that the warning is about."""
    message: str = ""


OnWarning = Callable[[SchedulerWarning], None]


def report_warnings(answer: Json, on_warning: OnWarning) -> None:
    """Calls `on_warning` for each warning. It never raises, because the call has succeeded."""
    for warning in answer.get("warnings") or ():
        try:
            # The cluster's status also has a field `warnings`. Those are strings, and are part of
            # the result instead of warnings about the call.
            if isinstance(warning, dict):
                call_hook(logger, "on_warning", on_warning, decode(SchedulerWarning, warning))
        except Exception:
            logger.exception("a warning cannot be read")


def report_warning(warning: SchedulerWarning, on_warning: OnWarning) -> None:
    """Passes on a warning of the client's own. It never raises either."""
    report_warnings({"warnings": [asdict(warning)]}, on_warning)


def new_warning_log() -> OnWarning:
    """Returns a function that logs each warning once, however often a program repeats the call."""
    logged: set[str] = set()

    def log(warning: SchedulerWarning) -> None:
        text = f"{warning.field}: {warning.message} ({warning.code})"
        # Ignore the index of a batch item, so that the same warning is logged for one item only.
        kind = re.sub(r"^(task|schedule)s\[\d+\]", r"\1", text)
        if kind not in logged:
            if len(logged) >= REMEMBERED_MAX:
                logged.clear()
            logged.add(kind)
            logger.warning("%s", text)

    return log
