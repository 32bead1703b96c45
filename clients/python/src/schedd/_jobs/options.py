"""Converts the options of jobs to the keyword arguments of the plain client.

Most options are declared in `generated_options.py`. This module adds those that are not API fields.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Literal, TypedDict, cast

from schedd import models
from schedd._durations import parse_duration
from schedd._errors import invalid_argument
from schedd._fields import QueueFields, ScheduleFields, TaskFields
from schedd._inputs import encode_queue, is_date
from schedd._jobs.dialect import convert_fields
from schedd._jobs.generated_options import DURATIONS, CallOnlyOptions, ScheduleOptions, TaskOptions
from schedd._jobs.middleware import RetryOn
from schedd._wire import encode


@dataclass(frozen=True)
class Monthly:
    """A day of each month. A day above 28 requires `short_months`, for months that lack it."""

    day: int
    at: str = "00:00"
    short_months: Literal["last-day", "skip"] | None = None


@dataclass(frozen=True)
class Digest:
    """The settings of a digest job, whose events the server collects into a single task."""

    key: Callable[[Any], object] | None
    wait: timedelta
    count_max: int | None

    def __post_init__(self) -> None:
        if self.wait <= timedelta():
            raise invalid_argument("wait", "must be positive")
        if self.count_max is not None and not 1 <= self.count_max <= 1000:
            raise invalid_argument("max", "must be 1 to 1000")

    def build_fields(self, job: str, event: object) -> dict[str, Any]:
        key = job if self.key is None else self.key(event)
        if key is None or not str(key):
            why = f"of the digest {job} has returned {key!r}: return a non-empty key"
            raise invalid_argument("key", why)
        dedupe = models.Dedupe(str(key), on_conflict="COLLECT", max_count=self.count_max or 0)
        return {"delay": self.wait, "dedupe": dedupe}


class When(ScheduleOptions, total=False):
    """When a schedule runs. It needs exactly one of `cron`, `every`, `monthly` and `rrule`."""

    monthly: Monthly | None
    immediately: bool
    """Starts an extra run at once if the schedule is new. Only `job.schedule` takes it."""


class ScheduleChanges(TypedDict, total=False):
    """What `job.update_schedule` changes."""

    arguments: Mapping[str, object]
    """All arguments of later runs, and of the next attempts of unfinished ones. An attempt in
    flight keeps the old arguments, and so does a run that has stored a step."""
    time_zone: str
    start_time: datetime
    """The earliest possible time of a run."""


class JobDefaults(TaskOptions, total=False):
    """The options that an application can set for all its jobs. Each job can override them."""

    retry_on: RetryOn | None
    """The exceptions that are retried, or a function that decides. By default all are."""
    strict: bool
    """Refuses what the job otherwise warns of once, such as an argument that would arrive changed.

    The default is False, unless the environment variable `SCHEDD_STRICT` is 1.
    """


class JobOptions(JobDefaults, When, total=False):
    """The options of a job's definition. The options of `When` give the job its own schedule."""

    name: str
    """The name by which tasks refer to the job. It defaults to the function's name."""
    arguments: Mapping[str, object]
    """The arguments for the runs of the job's own schedule."""
    once: object
    """A store from `schedd.receiver`, whose transaction commits at most once per task.

    True selects the application's store.
    """
    injected: Sequence[str]
    """The parameters that a decorator below `@app.job` supplies, and that callers leave out."""
    exempt_waits: Sequence[str]
    """The waits for signals that this code has removed, or before which it has inserted a step.

    A job that has stored any other wait begins no step until it has asked for that wait, since the
    code may be too old to know it. A name that ends in `*` stands for all with that beginning.
    """
    has_failure_handler: bool
    """Set this in a declaration if producers do not import the code with its `on_failure`."""


class CallOptions(TaskOptions, CallOnlyOptions, total=False):
    """The options of one call. They override the job's, except that labels are merged."""

    request_id: str


def _parse_durations(options: Mapping[str, Any]) -> dict[str, Any]:
    return {
        key: parse_duration(one, key) if key in DURATIONS else one for key, one in options.items()
    }


def to_task_fields(options: Mapping[str, Any]) -> dict[str, Any]:
    """Converts `CallOptions` to task fields. A `concurrency_key` function is left to the caller."""
    fields = _parse_durations(options)
    fields.pop("request_id", None)
    if "at" in fields and fields["at"] is None:
        # A variable that is None by mistake must not make a job run early.
        raise invalid_argument("at", "is None: give a time, or leave it out")
    if "timeout" in fields:
        fields["attempt_timeout"] = fields.pop("timeout")
    # False is sent too. Otherwise a call could not override the job's declaration on the server.
    at_most_once = encode(bool, fields.pop("at_most_once", None), "at_most_once")
    if at_most_once is not None:
        fields["delivery_guarantee"] = "AT_MOST_ONCE" if at_most_once else "AT_LEAST_ONCE"
    if isinstance(fields.get("if_exists"), str):
        fields["if_exists"] = fields["if_exists"].upper()
    if callable(fields.get("concurrency_key")):
        del fields["concurrency_key"]
    return convert_fields(TaskFields, fields)


def to_queue_fields(name: str, options: Mapping[str, Any]) -> QueueFields:
    """Converts the settings of one of an application's queues."""
    fields = dict(options)
    if "timeout" in fields:
        if "attempt_timeout" in fields:
            raise invalid_argument(f"queues.{name}.timeout", "is the same as attempt_timeout")
        fields["attempt_timeout"] = parse_duration(fields.pop("timeout"), f"queues.{name}.timeout")
    fields = convert_fields(QueueFields, fields, f"queues.{name}.")
    encode_queue(fields)
    return cast(QueueFields, fields)


_RECURRENCES = ("cron", "every", "monthly", "rrule")


def is_schedule_off(when: Mapping[str, Any]) -> bool:
    """Returns whether a job has turned its schedule off, as in `cron="@daily" if on else None`."""
    given = [when[key] for key in _RECURRENCES if key in when]
    return bool(given) and all(one is None for one in given)


def to_schedule_fields(when: Mapping[str, Any]) -> dict[str, Any]:
    """Converts the options of `When` to the fields of a schedule."""
    when = {key: one for key, one in when.items() if one is not None or key not in _RECURRENCES}
    ways = [key for key in _RECURRENCES if key in when]
    if len(ways) != 1:
        name = ways[1] if ways else next(iter(when), "when")
        raise invalid_argument(name, "a schedule needs one of cron, every, monthly and rrule")
    fields = _parse_durations(when)
    fields.pop("immediately", None)
    if "monthly" in fields:
        fields.update(_convert_monthly(fields.pop("monthly"), fields.get("short_months")))
    return convert_fields(ScheduleFields, fields)


# Every zone's offset is a multiple of 15 minutes, so these times are the same in all of them.
_ZONELESS_CRON = re.compile(r"\*(/(1|3|5|15))? \* \* \* \*")


def depends_on_zone(when: Mapping[str, Any]) -> bool:
    """Only such an expression, or an interval that is not whole days, is the same in every zone."""
    if when.get("calendars") or is_date(when.get("end_time")):
        return True
    if when.get("every") is None:
        cron = when.get("cron")
        expressions = cron if isinstance(cron, list | tuple) else [cron]
        return not all(_ZONELESS_CRON.fullmatch(str(one)) for one in expressions)
    return not _parse_durations(when)["every"] % timedelta(days=1)


def find_chosen_zone(spec: models.ScheduleSpec | None) -> str:
    """Returns a stored schedule's zone, or nothing if its times are the same in every zone."""
    if spec is None:
        return ""
    has_local_times = not all(_ZONELESS_CRON.fullmatch(one) for one in spec.cron) or any(
        one.every and not one.every % timedelta(days=1) for one in spec.intervals
    )
    has_dates = spec.rrules or spec.calendars or spec.end_time
    return (spec.time_zone or "UTC") if has_local_times or has_dates else ""


def _convert_monthly(monthly: object, short_months: object) -> dict[str, Any]:
    if not isinstance(monthly, Monthly):
        raise invalid_argument("monthly", 'give Monthly(day=1, at="09:00")')
    if not 1 <= (encode(int, monthly.day, "monthly.day") or 0) <= 31:
        raise invalid_argument("monthly.day", "must be 1 to 31")
    at = re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)", str(monthly.at))
    if at is None:
        raise invalid_argument("monthly.at", 'give hours and minutes, as in "09:00"')
    choices = {"last-day": "LAST_DAY", "skip": "SKIP", None: short_months}
    is_decided = monthly.short_months or short_months
    if monthly.short_months not in choices or (monthly.day > 28 and not is_decided):
        why = 'say what happens in a month without that day: "last-day" or "skip"'
        raise invalid_argument("monthly.short_months", why)
    cron = f"{int(at[2])} {int(at[1])} {monthly.day} * *"
    return {"cron": cron, "short_months": choices[monthly.short_months]}
