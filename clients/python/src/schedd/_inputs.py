"""The JSON of the keyword arguments that `_fields.py` declares."""

import re
from collections.abc import Mapping
from datetime import timedelta
from typing import Any, Optional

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
from schedd._wire import Json, check_names, encode, encode_fields, hints_of, json_name

_JSON_SCALAR = re.compile(r'-?\d+(\.\d+)?([eE][+-]?\d+)?|true|false|null|".*"')

_TARGETS = ("webhook", "worker", "message")


def task_json(shape: type, fields: Mapping[str, Any], prefix: str = "") -> Json:
    """A task, or the part of one that `shape` declares."""
    check_names(shape, fields, prefix)
    plain = {key: one for key, one in fields.items() if key not in (*_TARGETS, "payload")}
    json = _renamed_json(shape, plain, prefix)
    if any(fields.get(key) is not None for key in _TARGETS):
        json["target"] = _target_json(fields, prefix)
    if "payload" in fields:
        try:
            content = encode_content(fields["payload"])
        except (TypeError, ValueError) as error:
            fix = "give bytes, text or what json.dumps accepts"
            raise invalid_argument(f"{prefix}payload", f"{error}; {fix}") from error
        json["payload"] = encode(bytes, content.data, "payload")
        json["contentType"] = json.get("contentType") or content.content_type
    return json


def overrides_json(fields: Mapping[str, Any]) -> Optional[Json]:
    json = task_json(Overrides, fields)
    payload = fields.get("payload")
    # The node keeps a type that fits the new bytes, but it would take the text "42" for a number.
    is_like_json = isinstance(payload, str) and _JSON_SCALAR.fullmatch(payload.strip())
    if not fields.get("content_type") and not is_like_json:
        json.pop("contentType", None)
    if "payload" in json:
        json["overridePayload"] = True
    return json or None


def spec_json(fields: Mapping[str, Any]) -> Json:
    check_names(TimeFields, fields)
    lists = dict(fields)
    if isinstance(lists.get("every"), timedelta):
        lists["every"] = models.IntervalSpec(lists["every"])
    elif isinstance(lists.get("every"), (int, float, str)):
        raise invalid_argument("every", "must be a timedelta, such as timedelta(minutes=5)")
    for key in ("cron", "every", "rrule"):
        if isinstance(lists.get(key), (str, models.IntervalSpec)):
            lists[key] = [lists[key]]
    json = _renamed_json(TimeFields, lists)
    # One way to give the times replaces the others: the server would run their union.
    ways = dict.fromkeys(("cron", "intervals", "rrules", "times"))
    return {**ways, **json} if ways.keys() & json.keys() else json


def schedule_json(fields: Mapping[str, Any]) -> Json:
    check_names(ScheduleFields, fields)
    times = {key: one for key, one in fields.items() if key in hints_of(TimeFields)}
    rest = {key: one for key, one in fields.items() if key not in times and key != "task"}
    json = _renamed_json(ScheduleFields, rest)
    if times:
        json["spec"] = spec_json(times)
    if fields.get("task"):
        json["taskTemplate"] = task_json(TemplateFields, fields["task"], "task.")
    return json


def queue_json(fields: Mapping[str, Any]) -> Json:
    check_names(QueueFields, fields)
    return _renamed_json(QueueFields, fields)


def update_mask(json: Json) -> str:
    """Names the given fields, so that None and empty values clear theirs."""
    paths: list[str] = []
    for key, value in json.items():
        paths += [f"{key}.{part}" for part in value] if key in ("spec", "taskTemplate") else [key]
    if not paths:
        raise invalid_argument("changes", "give at least one field to change")
    return ",".join(paths)


def filter_json(shape: type, fields: Mapping[str, Any]) -> Json:
    """A filter for a query, which cannot hold a list of ranges."""
    if fields.get("http_statuses"):
        raise invalid_argument("http_statuses", "works only in redrive_all and purge")
    return encode_fields(shape, fields)


def bulk_filter_json(shape: type, fields: Mapping[str, Any]) -> Json:
    """Refuses an empty part: it is usually an unset variable, and would match more."""
    json = encode_fields(shape, fields)
    for key in fields:
        value = json[json_name(key)]
        if value in (None, [], {}) or (isinstance(value, str) and not value.strip()):
            raise invalid_argument(key, "is empty: give a value, or leave it out")
    return json


def _renamed_json(shape: type, fields: Mapping[str, Any], prefix: str = "") -> Json:
    hints = hints_of(shape)
    return {
        json_name(API_NAMES.get(key, key)): encode(hints[key], one, prefix + key)
        for key, one in fields.items()
    }


def _target_json(fields: Mapping[str, Any], prefix: str) -> Json:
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
