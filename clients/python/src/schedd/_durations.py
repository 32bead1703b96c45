"""Durations as `schedctl` takes them, such as "90s" or "1d12h"."""

import re
from datetime import timedelta
from typing import Union

from schedd._errors import invalid_argument

Duration = Union[timedelta, str]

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


def duration_of(value: object, name: str) -> timedelta:
    """A bare number is refused, since nothing says its unit."""
    if isinstance(value, timedelta):
        return value
    wrong = invalid_argument(name, f'is {value!r}; give a timedelta, or a text such as "90s"')
    if not isinstance(value, str) or not re.fullmatch(f"(?:{_PART})+", value.strip()):
        raise wrong
    try:
        parts = (float(number) * _unit_of(unit) for number, unit in re.findall(_PART, value))
        return sum(parts, timedelta())
    except (LookupError, OverflowError):
        raise wrong from None


def _unit_of(name: str) -> timedelta:
    for names, unit in _UNITS.items():
        if re.fullmatch(names, name):
            return unit
    raise LookupError(name)
