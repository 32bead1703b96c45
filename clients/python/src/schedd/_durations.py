"""Parses durations in the syntax of `schedctl`, such as "90s" or "1d12h"."""

import re
from datetime import datetime, timedelta
from typing import Literal

from schedd._errors import invalid_argument

Duration = timedelta | str
WaitEnd = Duration | datetime | Literal[0]
"""When a sleep or a wait for a signal ends: after a duration, at a time, or at once."""

_PART = r"(\d+(?:\.\d+)?)\s*([a-z]+)[\s,]*"
# Months and years are left out: they have no fixed length.
_UNITS = {
    "ms|millis|milliseconds?": timedelta(milliseconds=1),
    "s|secs?|seconds?": timedelta(seconds=1),
    "m|mins?|minutes?": timedelta(minutes=1),
    "h|hrs?|hours?": timedelta(hours=1),
    "d|days?": timedelta(days=1),
    "w|weeks?": timedelta(weeks=1),
}


def parse_duration(value: object, name: str) -> timedelta:
    """Converts a timedelta or a string. A bare number is refused, because it has no unit."""
    if isinstance(value, timedelta):
        return value
    wrong = invalid_argument(name, f'is {value!r}; give a timedelta, or a text such as "90s"')
    if not isinstance(value, str) or not re.fullmatch(f"(?:{_PART})+", value.strip()):
        raise wrong
    try:
        parts = (float(number) * _parse_unit(unit) for number, unit in re.findall(_PART, value))
        return sum(parts, timedelta())
    except LookupError, OverflowError:
        raise wrong from None


def _parse_unit(name: str) -> timedelta:
    for names, unit in _UNITS.items():
        if re.fullmatch(names, name):
            return unit
    raise LookupError(name)
