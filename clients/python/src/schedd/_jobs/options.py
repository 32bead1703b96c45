"""The options of jobs, and the fields of tasks and schedules that they stand for."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal, Optional

from schedd import models
from schedd._durations import duration_of
from schedd._errors import invalid_argument
from schedd._jobs.generated_options import DURATIONS, CallOnlyOptions, ScheduleOptions, TaskOptions
from schedd._jobs.retry import Retry, to_retry_policy
from schedd._wire import encode


@dataclass(frozen=True)
class Monthly:
    """A day of each month. For one above 28, say what happens in months that lack it."""

    day: int
    at: str = "00:00"
    short_months: Optional[Literal["last-day", "skip"]] = None


@dataclass(frozen=True)
class Digest:
    """How the server collects the events of a job."""

    key: Optional[Callable[[Any], object]]
    wait: timedelta
    count_max: Optional[int]

    def __post_init__(self) -> None:
        if self.wait <= timedelta():
            raise invalid_argument("wait", "must be positive")
        if self.count_max is not None and not 1 <= self.count_max <= 1000:
            raise invalid_argument("max", "must be 1 to 1000")

    def fields_of(self, job: str, event: object) -> dict[str, Any]:
        key = job if self.key is None else self.key(event)
        if key is None or not str(key):
            why = f"of the digest {job} has returned {key!r}: return what tells digests apart"
            raise invalid_argument("key", why)
        dedupe = models.Dedupe(str(key), on_conflict="COLLECT", max_count=self.count_max or 0)
        return {"delay": self.wait, "dedupe": dedupe}


class When(ScheduleOptions, total=False):
    """When a schedule runs. It needs exactly one of `cron`, `every`, `monthly` and `rrule`."""

    monthly: Monthly


class JobOptions(TaskOptions, When, total=False):
    """The options of a job. With those of `When` it has a schedule of its own."""

    name: str
    """Default: the function's. Tasks that wait know their job by it."""
    arguments: Mapping[str, object]
    """For the runs of its own schedule."""
    once: object
    """A store of `schedd.receiver`, whose transaction commits at most once per task.

    True: the application's.
    """
    has_failure_handler: bool
    """For a declaration whose `on_failure` is attached where producers do not see it."""


class CallOptions(TaskOptions, CallOnlyOptions, total=False):
    """The options of one call. They override the job's, except that labels are merged."""

    request_id: str


def _parse_durations(options: Mapping[str, Any]) -> dict[str, Any]:
    return {key: duration_of(one, key) if key in DURATIONS else one for key, one in options.items()}


def task_fields(options: Mapping[str, Any]) -> dict[str, Any]:
    """The fields for `CallOptions`, but for a function as `concurrency_key`."""
    fields = _parse_durations(options)
    fields.pop("request_id", None)
    if "at" in fields and fields["at"] is None:
        # An unset variable must not make a job run early.
        raise invalid_argument("at", "is None: give a time, or leave it out")
    if "timeout" in fields:
        fields["attempt_timeout"] = fields.pop("timeout")
    if encode(bool, fields.pop("at_most_once", None), "at_most_once"):
        fields["delivery_guarantee"] = "AT_MOST_ONCE"
    if isinstance(fields.get("if_exists"), str):
        fields["if_exists"] = fields["if_exists"].upper()
    if callable(fields.get("concurrency_key")):
        del fields["concurrency_key"]
    if isinstance(fields.get("retry"), Retry):
        fields["retry"] = to_retry_policy(fields["retry"])
    elif not isinstance(fields.get("retry"), (models.RetryPolicy, type(None))):
        raise invalid_argument("retry", 'give Retry(attempts=5) or Retry(after=["1d", "3d"])')
    return fields


def schedule_fields(when: Mapping[str, Any]) -> dict[str, Any]:
    """The fields for `When`."""
    ways = [key for key in ("cron", "every", "monthly", "rrule") if key in when]
    if len(ways) != 1:
        name = ways[1] if ways else next(iter(when), "when")
        raise invalid_argument(name, "a schedule needs one of cron, every, monthly and rrule")
    fields = _parse_durations(when)
    if "monthly" in fields:
        fields.update(_monthly_fields(fields.pop("monthly")))
    return fields


def _monthly_fields(monthly: object) -> dict[str, Any]:
    if not isinstance(monthly, Monthly):
        raise invalid_argument("monthly", 'give Monthly(day=1, at="09:00")')
    if not 1 <= (encode(int, monthly.day, "monthly.day") or 0) <= 31:
        raise invalid_argument("monthly.day", "must be 1 to 31")
    at = re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)", str(monthly.at))
    if at is None:
        raise invalid_argument("monthly.at", 'give hours and minutes, as in "09:00"')
    choices = {"last-day": "LAST_DAY", "skip": "SKIP", None: None}
    if monthly.short_months not in choices or (monthly.day > 28 and not monthly.short_months):
        why = 'say what happens in a month without that day: "last-day" or "skip"'
        raise invalid_argument("monthly.short_months", why)
    cron = f"{int(at[2])} {int(at[1])} {monthly.day} * *"
    return {"cron": cron, "short_months": choices[monthly.short_months]}
