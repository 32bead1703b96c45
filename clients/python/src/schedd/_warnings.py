"""The warnings in the server's responses."""

import logging
import re
from collections.abc import Callable
from dataclasses import dataclass

from schedd._wire import Json, decode

REMEMBERED_MAX = 1000

logger = logging.getLogger("schedd.client")


@dataclass(frozen=True)
class SchedulerWarning:
    """What a successful call left out or reinterpreted, or what is unlikely to be meant."""

    code: str = ""
    """For programs, such as `SHORT_MONTHS`."""
    field: str = ""
    """The path of the field that it is about, as the API names it."""
    message: str = ""


OnWarning = Callable[[SchedulerWarning], None]


def pass_on_warnings(answer: Json, on_warning: OnWarning) -> None:
    """Never raises, since the call has succeeded."""
    for warning in answer.get("warnings") or ():
        try:
            # Those of the cluster's status are texts, and its content.
            if isinstance(warning, dict):
                on_warning(decode(SchedulerWarning, warning))
        except Exception:
            logger.exception("on_warning has failed")


def new_warning_log() -> OnWarning:
    """Logs each text once: a program may make the same call a million times."""
    logged: set[str] = set()

    def log(warning: SchedulerWarning) -> None:
        text = f"{warning.field}: {warning.message} ({warning.code})"
        # One item of a batch stands for all that have the same warning.
        kind = re.sub(r"^(task|schedule)s\[\d+\]", r"\1", text)
        if kind not in logged:
            if len(logged) >= REMEMBERED_MAX:
                logged.clear()
            logged.add(kind)
            logger.warning("%s", text)

    return log
