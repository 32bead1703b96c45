"""Checks the keyword arguments that `_fields.py` declares, and converts them to the API's JSON."""

import re
from collections.abc import Collection, Iterator, Mapping
from datetime import UTC, date, datetime, timedelta
from typing import Any

from schedd import models
from schedd._content import encode_content
from schedd._errors import invalid_argument
from schedd._fields import (
    API_NAMES,
    Overrides,
    QueueFields,
    ScheduleFields,
    TemplateFields,
    TimeFields,
)
from schedd._policy import PolicyJson
from schedd._wire import (
    Json,
    check_names,
    encode,
    encode_fields,
    parse_time,
    resolve_hints,
    to_json_name,
)
from schedd._zero_limits import check_limit

_JSON_SCALAR = re.compile(r'-?\d+(\.\d+)?([eE][+-]?\d+)?|true|false|null|".*"')

_TARGETS = ("webhook", "worker", "message")

_LISTS = (list, tuple, set, frozenset)

# The kinds of a schedule's timing: their names in the API, and their keyword arguments.
_TIMING_KINDS = {"cron": "cron", "intervals": "every", "rrules": "rrule", "times": "times"}

# An update replaces these objects whole. It merges all others, such as policies, field by field.
_REPLACED_WHOLE = ("target", "labels", "metadata")


def encode_task(shape: type, fields: Mapping[str, Any], prefix: str = "") -> Json:
    """Encodes the fields of a task. `shape` is the TypedDict that lists the allowed fields."""
    check_names(shape, fields, prefix)
    plain = {key: one for key, one in fields.items() if key not in (*_TARGETS, "payload")}
    json = _encode_keywords(shape, plain, prefix)
    if any(fields.get(key) is not None for key in _TARGETS):
        json["target"] = _encode_target(fields, prefix)
    if "payload" in fields:
        try:
            content = encode_content(fields["payload"])
        except (TypeError, ValueError) as error:
            fix = "give bytes, text or what json.dumps accepts"
            raise invalid_argument(f"{prefix}payload", f"{error}; {fix}") from error
        json["payload"] = encode(bytes, content.data, "payload")
        json["contentType"] = json.get("contentType") or content.content_type
    return json


# Encodes the fields that a caller replaces when it redrives a failed task or triggers a schedule by
# hand. Returns None if there are none.
def encode_overrides(fields: Mapping[str, Any]) -> Json | None:
    json = encode_task(Overrides, fields)
    payload = fields.get("payload")
    # If no content type is sent, the server keeps the one of the original task, as long as the new
    # payload is valid for it. In a JSON task, the string "42" would then become a number. So the
    # type that `encode_task` inferred is sent for strings that look like JSON scalars.
    is_like_json = isinstance(payload, str) and _JSON_SCALAR.fullmatch(payload.strip())
    if not fields.get("content_type") and not is_like_json:
        json.pop("contentType", None)
    if "payload" in json:
        json["overridePayload"] = True
    return json or None


def encode_spec(fields: Mapping[str, Any]) -> Json:
    check_names(TimeFields, fields)
    lists = _separate_dates(fields)
    if isinstance(lists.get("every"), timedelta):
        lists["every"] = models.IntervalSpec(lists["every"])
    elif isinstance(lists.get("every"), (int, float, str)):
        raise invalid_argument("every", "must be a timedelta, such as timedelta(minutes=5)")
    for key in ("cron", "every", "rrule"):
        if isinstance(lists.get(key), (str, models.IntervalSpec)):
            lists[key] = [lists[key]]
    return _encode_keywords(TimeFields, lists)


def _separate_dates(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Moves the dates that were given as times to the API's fields for whole days, as text."""
    moved = dict(fields)
    if is_date(moved.get("end_time")) and not moved.get("end_date"):
        moved["end_date"] = moved.pop("end_time")
    if is_date(moved.get("end_date")):
        moved["end_date"] = moved["end_date"].isoformat()
    times, days = moved.get("exclude_times"), moved.get("exclude_dates") or ()
    if not isinstance(days, _LISTS):
        return moved
    if isinstance(times, _LISTS) and any(map(is_date, times)):
        moved["exclude_times"] = [one for one in times if not is_date(one)]
        days = [*days, *filter(is_date, times)]
    if days:
        moved["exclude_dates"] = [one.isoformat() if is_date(one) else one for one in days]
    return moved


def is_date(value: object) -> bool:
    return isinstance(value, date) and not isinstance(value, datetime)


def list_unnamed_timing(spec: Json) -> list[str]:
    """Lists the kinds of timing that an update with a new timing leaves out."""
    if not any(spec.get(kind) for kind in _TIMING_KINDS):
        return []
    return [kind for kind in _TIMING_KINDS if kind not in spec]


def plan_timing_change(schedule: Json, spec: Json) -> list[str]:
    """Lists the kinds of timing to clear, so that none runs beside the new timing (TIMING-1).

    Refuses the update if its caller may want to keep one. Single times that have all passed stay.
    """
    stored = schedule.get("spec", {})
    # Our clock may differ from the cluster's, so the next time is the better bound. No single time
    # before it will run, unless a calendar has moved one.
    upcoming = None if stored.get("calendars") else schedule.get("nextTimes")
    now = parse_time(upcoming[0]) if upcoming else datetime.now(UTC)
    times = stored.get("times", ())
    passed = ["times"] if times and all(parse_time(one) < now for one in times) else []
    kinds = [kind for kind in _TIMING_KINDS if stored.get(kind) and kind not in passed]
    cleared = [kind for kind in list_unnamed_timing(spec) if kind not in passed]
    unnamed = [_TIMING_KINDS[kind] for kind in cleared if kind in kinds]
    if unnamed and len(kinds) > 1:
        reason = "the schedule has several kinds of timing"
    elif unnamed and [kind for kind in _TIMING_KINDS if spec.get(kind)] == ["times"]:
        reason = "single times could be extra runs, or replace the recurring ones"
    else:
        return cleared
    advice = f"give {' and '.join(unnamed)} too, either as before or as []"
    raise invalid_argument("changes", f"are ambiguous, since {reason}: {advice}")


def check_kept_dates(stored: Json, moved: Collection[str]) -> None:
    """Refuses new `exclude_times` that leave out an excluded day, which could stay or go.

    A read returns the days in `exclude_dates`, so a caller who appends to `exclude_times` means to
    keep them. A caller who once gave them in `exclude_times`, and now gives [], means to drop them.
    """
    if dropped := [one for one in stored.get("excludeDates", ()) if one not in moved]:
        advice = "give exclude_dates too, with the days that stay, or as []"
        problem = f"leaves out the excluded day {dropped[0]}"
        raise invalid_argument("exclude_times", f"{problem}: {advice}")


def encode_schedule(fields: Mapping[str, Any]) -> Json:
    check_names(ScheduleFields, fields)
    times = {key: one for key, one in fields.items() if key in resolve_hints(TimeFields)}
    rest = {key: one for key, one in fields.items() if key not in times and key != "task"}
    json = _encode_keywords(ScheduleFields, rest)
    if times:
        json["spec"] = encode_spec(times)
    if fields.get("task"):
        json["taskTemplate"] = encode_task(TemplateFields, fields["task"], "task.")
    return json


def encode_queue(fields: Mapping[str, Any]) -> Json:
    check_names(QueueFields, fields)
    return _encode_keywords(QueueFields, fields)


def build_update_mask(json: Json) -> str:
    """Builds a mask of all given fields, so that None or an empty value clears its field."""
    if not json:
        raise invalid_argument("changes", "give at least one field to change")
    return ",".join(_list_paths(json))


def _list_paths(json: Json) -> Iterator[str]:
    for key, value in json.items():
        # A weight is nothing without its key, so an empty key removes the fairness as a whole.
        is_policy = isinstance(value, PolicyJson) and (key != "fairness" or bool(value))
        parts = dict.fromkeys(value.given) | value if is_policy else value
        if parts and isinstance(parts, dict) and key not in _REPLACED_WHOLE:
            yield from (f"{key}.{path}" for path in _list_paths(parts))
        else:
            yield key


def encode_filter(shape: type, fields: Mapping[str, Any]) -> Json:
    """Encodes a filter for a URL's query string, which cannot hold a list of status ranges."""
    if fields.get("http_statuses"):
        raise invalid_argument("http_statuses", "works only in redrive_all and purge")
    return encode_fields(shape, fields)


def encode_bulk_filter(shape: type, fields: Mapping[str, Any]) -> Json:
    """Encodes the filter of a bulk change, and refuses empty values.

    An empty value usually comes from an unset variable, and would match more than was intended.
    """
    json = encode_fields(shape, fields)
    for key in fields:
        value = json[to_json_name(key)]
        if value in (None, [], {}) or (isinstance(value, str) and not value.strip()):
            raise invalid_argument(key, "is empty: give a value, or leave it out")
    return json


def _encode_keywords(shape: type, fields: Mapping[str, Any], prefix: str = "") -> Json:
    hints = resolve_hints(shape)
    return {
        to_json_name(API_NAMES.get(key, key)): encode(
            hints[key], check_limit(key, one, prefix), prefix + key
        )
        for key, one in fields.items()
    }


def _encode_target(fields: Mapping[str, Any], prefix: str) -> Json:
    key, *others = (key for key in _TARGETS if fields.get(key) is not None)
    name, value = prefix + key, fields[key]
    if others:
        raise invalid_argument(name, f"a task has one target: leave out this or {others[0]}")
    if key == "worker":
        return {"worker": {"handler": encode(str, value, name)}}
    if key == "message":
        return {"queue": encode(models.QueueTarget, value, name)}
    webhook = models.WebhookTarget(value) if isinstance(value, str) else value
    return {"webhook": encode(models.WebhookTarget, webhook, name)}
