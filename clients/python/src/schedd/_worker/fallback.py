"""Chooses a simpler report when a node refuses an attempt's outcome as invalid.

Otherwise the lease would expire, and finished work would run again (CLIENT-20).
"""

from datetime import timedelta
from typing import NamedTuple

from schedd._content import omitted_result
from schedd._outcomes import Outcome, build_failure, build_snooze, build_success

# The most fallbacks that one outcome can need.
FALLBACKS_MAX = 2
SNOOZE_MIN = timedelta(seconds=1)
WAIT_MAX = timedelta(days=366)


class Fallback(NamedTuple):
    outcome: Outcome
    change: str
    """A description of the change, for the error message."""


def choose_fallback(outcome: Outcome, why: str) -> Fallback | None:
    """Returns an outcome that asks for less, or None if there is nothing left to try."""
    if outcome.verb == "complete":
        return Fallback(build_success(omitted_result(why)), "it completes without its result")
    if outcome.verb == "snooze":
        return _simplify_snooze(outcome, why)
    return _simplify_failure(outcome, why) if outcome.verb == "fail" else None


def _simplify_snooze(outcome: Outcome, why: str) -> Fallback:
    fields = outcome.fields["snoozed"]
    wait = min(max(outcome.wait or SNOOZE_MIN, SNOOZE_MIN), WAIT_MAX)
    if wait != outcome.wait or "until" in fields:
        return Fallback(
            build_snooze(wait, fields["resetAttempts"]), f"it is put off by {_format_wait(wait)}"
        )
    failed = build_failure({"message": f"the task could not be put off: {why}"}, wait)
    return Fallback(failed, "it fails, and its retry waits as long")


def _simplify_failure(outcome: Outcome, why: str) -> Fallback | None:
    failed, asked = outcome.fields["failed"], outcome.wait or timedelta()
    wait = min(max(asked, timedelta()), WAIT_MAX)
    if wait != asked:
        change = f"its retry waits {_format_wait(wait)} or its backoff"
        message = f"{failed['message']} ({change}: {why})"
        return Fallback(build_failure({**failed, "message": message}, wait), change)
    if failed.get("errorType"):
        untyped = {**failed, "errorType": None}
        return Fallback(build_failure(untyped, outcome.wait), "its error has no type")
    return None


def _format_wait(wait: timedelta) -> str:
    return f"{wait.days} days" if wait.days > 0 else f"{wait.total_seconds():g} s"
