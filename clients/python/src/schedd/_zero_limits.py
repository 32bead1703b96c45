"""Refuses a limit of 0, which the API would read as "not set", and so usually as unlimited.

The default of such a field, and its value in a response that leaves it out, is a zero of a class of
its own. It equals 0 and survives `dataclasses.replace`, so what was read can be written back.
"""

from schedd._errors import invalid_argument


class _UnsetInt(int):
    __slots__ = ()


class _UnsetFloat(float):
    __slots__ = ()


UNSET_INT: int = _UnsetInt()
UNSET_FLOAT: float = _UnsetFloat()

_PAUSE = "to stop tasks, pause the queue; for no limit, give None"
_ATTEMPTS = "give 1 for no retries, or -1 with max_age for no limit"

# The names of the limits, each with what to write instead of 0.
_ADVICE = {
    "attempts": _ATTEMPTS,
    "max_attempts": _ATTEMPTS,
    "max_dispatches_per_second": _PAUSE,
    "max_concurrent_dispatches": _PAUSE,
    "max_runs": "to stop the runs, pause the schedule; for no limit, give None",
    "max_concurrent_runs": "give 1 or more, or pause the schedule",
    "max_catchup_runs": "to run none, give the mode that skips them",
    "max_affected": "to change nothing, give dry_run=True",
    "per_second": "give more, or leave it out for the default",
}


def check_limit[T](key: str, value: T, prefix: str = "") -> T | None:
    """Returns the value to send for a field. Only limits are ever refused or left out."""
    if key not in _ADVICE or value != 0:
        return value
    if isinstance(value, (_UnsetInt, _UnsetFloat)):
        return None
    raise invalid_argument(prefix + key, f"must not be 0: {_ADVICE[key]}")
