"""Converts a task to an outbox row, which uses the names and units of the TypeScript client.

Those names are derived from the Python ones by rules, so a new API field needs no change here.
"""

import base64
import dataclasses
import re
import uuid
from collections.abc import Collection, Mapping
from datetime import UTC, datetime, timedelta
from typing import Any

from schedd import models
from schedd._batch import encode_new_task
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskFields
from schedd._sync.client import Client
from schedd._wire import Json, to_json_name, to_milliseconds, without_unset

PAYLOAD_BYTES_DEFAULT_MAX = 256 * 1024
PAYLOAD_BYTES_MAX = 1024 * 1024
PROBE_TIMEOUT = timedelta(seconds=2)
PRIORITY_MAX = 9
DUE_TIME_MIN = datetime(2000, 1, 1, tzinfo=UTC)

_DESTINATIONS = ("rabbitmq", "nats", "redisStream", "kafka", "sqs")
# A plain id, or one that the server has made with a prefix or a suffix, as in proto/limits.ts.
_TASK_ID = re.compile(
    r"(?=.{1,230}$)[\w.:~-]{1,200}(?:@(?:\d{8}T\d{6}\.\d{3}Z|c-[0-9a-f]{24}|rerun-[0-9a-f]{16}"
    r"|callback-\d|[0-9a-f]{32})[\w.:~-]*)*",
    re.ASCII,
)
_TASK_ID_RULE = (
    "must be 1 to 200 of [A-Za-z0-9_.:~-], or another task's id with a prefix or suffix, up to 230 "
    "in all; instead of an e-mail address, use the user's id or a hash of the address"
)
# The allowed characters and the maximum length of each name.
_NAMES = {
    "queue": ("A-Za-z0-9_.-", 100),
    "worker": ("A-Za-z0-9_.:~-", 128),
}


class PayloadLimit:
    """Checks a payload against the cluster's limit, for a task that is to be created later."""

    def __init__(self) -> None:
        self._accepted_bytes = PAYLOAD_BYTES_DEFAULT_MAX

    def check(self, client: Client, fields: TaskFields) -> None:
        """Raises if a node says that the payload is too large. Only a large one costs a request."""
        payload = fields.get("payload")
        if not isinstance(payload, bytes) or len(payload) <= self._accepted_bytes:
            return
        # An operator may have raised the limit, and no call returns it. A task without a target is
        # never created, but its refusal lists every invalid field.
        calls = client.with_options(timeout=PROBE_TIMEOUT)._calls
        probe = {"task": {"payload": base64.b64encode(payload).decode()}}
        try:
            calls.write(calls.path("tasks"), probe, None)
        except SchedulerError as error:
            for violation in error.violations:
                if violation.field == "task.payload":
                    raise invalid_argument("payload", violation.description) from None
            # Any other error leaves the question open. An outage must not fail the transaction.
            if error.violations and error.answered:
                self._accepted_bytes = len(payload)


def build_row(fields: TaskFields, namespace: str | None, prefix: str) -> Json:
    """Builds a row. It checks what `create` would, and the mistakes a node most often refuses."""
    wire = without_unset(encode_new_task(fields, prefix))
    _check(fields, wire, prefix)
    row = _convert_fields({key: one for key, one in fields.items() if key != "payload"})
    payload = fields.get("payload")
    if isinstance(payload, (bytes, bytearray, memoryview)):
        row["payloadBase64"] = wire["payload"]
    elif payload is not None:
        row["payload"] = payload
    if "worker" in row:
        row["worker"] = {"handler": row["worker"]}
    # The relay runs outside the caller's trace, so the context is stored with the task.
    row.update({key: wire[key] for key in ("contentType", "traceContext") if wire.get(key)})
    if namespace:
        row["namespace"] = namespace
    # A task with a dedupe key or an ordering key has to be on that key's shard, so the server
    # chooses its id.
    is_keyed = row.get("dedupe") or row.get("orderingKey")
    row["taskId"] = row.get("taskId") or ("" if is_keyed else str(uuid.uuid4()))
    return row


def _convert_fields(values: Mapping[str, Any]) -> Json:
    members: Json = {}
    for key, value in values.items():
        if value is None or (key in ("delivery_guarantee", "if_exists") and value == "UNSPECIFIED"):
            continue
        if isinstance(value, models.Target):
            target = {"webhook": value.webhook, "message": value.queue, "worker": value.worker}
            members.update(_convert_fields(target))
        elif key == "http_statuses":
            members["statuses"] = [[one.first, one.last] for one in value]
        elif not _is_list(value) or value:
            items = value if _is_list(value) else [value]
            unit = "Ms" if any(isinstance(one, timedelta) for one in items) else ""
            members[to_json_name(key) + unit] = _convert_value(value)
    return members


def _convert_value(value: Any) -> Any:
    if isinstance(value, (datetime, timedelta)):
        return to_milliseconds(value)
    if dataclasses.is_dataclass(value):
        unset = {one.name: one.default for one in dataclasses.fields(value)}
        return _convert_fields({key: one for key, one in vars(value).items() if one != unset[key]})
    if isinstance(value, Mapping):
        return dict(value)
    return [_convert_value(one) for one in value] if _is_list(value) else value


def _is_list(value: object) -> bool:
    return isinstance(value, Collection) and not isinstance(value, (str, Mapping))


def _check(fields: Mapping[str, Any], wire: Json, prefix: str) -> None:
    if "target" not in wire:
        raise invalid_argument(f"{prefix}webhook", "is required, or worker, or message")
    _check_target(wire["target"], f"{prefix}message")
    for at, callback in enumerate(wire.get("callbacks", ())):
        _check_target(callback.get("target", {}), f"{prefix}callbacks[{at}].target")
    if not _TASK_ID.fullmatch(fields.get("task_id") or "unset"):
        raise invalid_argument(f"{prefix}task_id", _TASK_ID_RULE)
    if (due := fields.get("at")) is not None and due < DUE_TIME_MIN <= datetime.now(UTC):
        why = "is before the year 2000, and so would be due at once"
        raise invalid_argument(f"{prefix}at", f"{why}: give the intended time, or the present")
    for key, (characters, length) in _NAMES.items():
        if not re.fullmatch(f"[{characters}]{{0,{length}}}", fields.get(key) or ""):
            raise invalid_argument(prefix + key, f"must be 1 to {length} of [{characters}]")
    if fields.get("if_exists") in ("KEEP", "REPLACE") and not fields.get("task_id"):
        raise invalid_argument(f"{prefix}if_exists", "needs a task_id")
    if not 0 <= wire.get("priority", 0) <= PRIORITY_MAX:
        raise invalid_argument(f"{prefix}priority", f"must be 0 to {PRIORITY_MAX}")
    if "scheduleTime" in wire and "delay" in wire:
        raise invalid_argument(f"{prefix}delay", "and at are two times: give one")
    if len(base64.b64decode(wire.get("payload", ""))) > PAYLOAD_BYTES_MAX:
        fix = "store it elsewhere, and send a reference"
        raise invalid_argument(f"{prefix}payload", f"is longer than 1 MiB: {fix}")


def _check_target(target: Json, name: str) -> None:
    if len(target) != 1:
        raise invalid_argument(name, f"has {len(target)} of webhook, queue and worker: give one")
    count = sum(key in _DESTINATIONS for key in target.get("queue", ()))
    if "queue" in target and count != 1:
        raise invalid_argument(name, f"has {count} destinations: give one")
