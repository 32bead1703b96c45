"""Decides what happens to a likely mistake that an earlier release accepted (CLIENT-26)."""

import os

from schedd._callbacks import get_logger
from schedd._errors import invalid_argument
from schedd._wire import encode

logger = get_logger("schedd.app")


class Strictness:
    """Warns once about each kind of mistake in one job, or refuses it if the job is `strict`."""

    def __init__(self, job: str, strict: bool | None) -> None:
        given = encode(bool, strict, "strict")
        self.is_strict: bool = os.environ.get("SCHEDD_STRICT") == "1" if given is None else given
        self._job = job
        # Warnings are counted by code and not by field, because a path may hold the keys of a dict.
        self._warned_codes: set[str] = set()

    def warn_or_refuse(self, code: str, field: str, why: str) -> None:
        if self.is_strict:
            raise invalid_argument(field, why)
        self.warn(code, field, why)

    def warn(self, code: str, field: str, why: str) -> None:
        if code not in self._warned_codes:
            self._warned_codes.add(code)
            logger.warning("the job %s: %s: %s (%s)", self._job, field, why, code)
