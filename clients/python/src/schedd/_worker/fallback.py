"""What a worker reports when a node has refused its outcome as invalid (CLIENT-20)."""

from datetime import timedelta
from typing import NamedTuple, Optional

from schedd._content import omitted_result
from schedd._outcomes import Outcome, completed, failed_with, snoozed

# Bounds the refusals of one attempt's outcome; a snooze has the most steps to go.
FALLBACKS_MAX = 4
SNOOZE_MIN = timedelta(seconds=1)
WAIT_MAX = timedelta(days=366)
# Nodes before 0.6.0 refuse a longer `retry_after`, and these fields.
OLDER_RETRY_AFTER_MAX = timedelta(days=7)
NEWER_FIELDS = ("interrupted", "timedOut")


class Fallback(NamedTuple):
    outcome: Outcome
    change: str
    """What has changed, for people."""


def fallback_for(outcome: Outcome, why: str) -> Optional[Fallback]:
    """Each asks for less than the one before. None: there is nothing left to try."""
    if outcome.verb == "complete":
        return Fallback(completed(omitted_result(why)), "it completes without its result")
    if outcome.verb == "snooze":
        return _of_snooze(outcome, why)
    return _of_failure(outcome, why) if outcome.verb == "fail" else None


def _of_snooze(outcome: Outcome, why: str) -> Fallback:
    fields = outcome.fields["snoozed"]
    wait = min(max(outcome.wait or SNOOZE_MIN, SNOOZE_MIN), WAIT_MAX)
    if wait != outcome.wait or "until" in fields:
        return Fallback(snoozed(wait, fields["resetAttempts"]), f"it is put off by {_text(wait)}")
    failed = failed_with({"message": f"the task could not be put off: {why}"}, wait)
    return Fallback(failed, "it fails, and its retry waits as long")


def _of_failure(outcome: Outcome, why: str) -> Optional[Fallback]:
    failed, asked = outcome.fields["failed"], outcome.wait or timedelta()
    shorter = [most for most in (WAIT_MAX, OLDER_RETRY_AFTER_MAX) if asked > most]
    if shorter or asked < timedelta():
        wait = shorter[0] if shorter else timedelta()
        change = f"its retry waits {_text(wait)} or its backoff"
        message = f"{failed['message']} ({change}: {why})"
        return Fallback(failed_with({**failed, "message": message}, wait), change)
    if any(failed.get(name) for name in NEWER_FIELDS):
        older = {**failed, **dict.fromkeys(NEWER_FIELDS)}
        return Fallback(failed_with(older, outcome.wait), "it counts as an ordinary failure")
    if failed.get("errorType"):
        untyped = {**failed, "errorType": None}
        return Fallback(failed_with(untyped, outcome.wait), "its error has no type")
    return None


def _text(wait: timedelta) -> str:
    return f"{wait.days} days" if wait.days > 0 else f"{wait.total_seconds():g} s"
