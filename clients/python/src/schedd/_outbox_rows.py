"""A task as a row of the outbox has it: with the names and units of the TypeScript client.

They follow from the Python ones by rules, so a new field of the API needs no line here.
"""

import base64
import dataclasses
import re
import uuid
from collections.abc import Collection, Mapping
from datetime import datetime, timedelta
from typing import Any, Optional

from schedd import models
from schedd._batch import new_task_json
from schedd._errors import invalid_argument
from schedd._fields import TaskFields
from schedd._wire import Json, json_name, ms_of, without_unset

PAYLOAD_BYTES_MAX = 1024 * 1024
PRIORITY_MAX = 9

_DESTINATIONS = ("rabbitmq", "nats", "redisStream", "kafka", "sqs")
# The characters and the greatest length of each name.
_NAMES = {
    "task_id": ("A-Za-z0-9_.:~-", 200),
    "queue": ("A-Za-z0-9_.-", 100),
    "worker": ("A-Za-z0-9_.:~-", 128),
}


def row_of(fields: TaskFields, namespace: Optional[str], prefix: str) -> Json:
    """Raises what `create` would before it sends, and what a node would for the usual mistakes."""
    wire = without_unset(new_task_json(fields, prefix))
    _check(fields, wire, prefix)
    row = _members_of({key: one for key, one in fields.items() if key != "payload"})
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
    # With a key the server picks the id, so that the task lands on the key's shard.
    is_keyed = row.get("dedupe") or row.get("orderingKey")
    row["taskId"] = row.get("taskId") or ("" if is_keyed else str(uuid.uuid4()))
    return row


def _members_of(values: Mapping[str, Any]) -> Json:
    members: Json = {}
    for key, value in values.items():
        if value is None or (key in ("delivery_guarantee", "if_exists") and value == "UNSPECIFIED"):
            continue
        if isinstance(value, models.Target):
            target = {"webhook": value.webhook, "message": value.queue, "worker": value.worker}
            members.update(_members_of(target))
        elif key == "http_statuses":
            members["statuses"] = [[one.first, one.last] for one in value]
        elif not _is_list(value) or value:
            items = value if _is_list(value) else [value]
            unit = "Ms" if any(isinstance(one, timedelta) for one in items) else ""
            members[json_name(key) + unit] = _value_of(value)
    return members


def _value_of(value: Any) -> Any:
    if isinstance(value, (datetime, timedelta)):
        return ms_of(value)
    if dataclasses.is_dataclass(value):
        unset = {one.name: one.default for one in dataclasses.fields(value)}
        return _members_of({key: one for key, one in vars(value).items() if one != unset[key]})
    if isinstance(value, Mapping):
        return dict(value)
    return [_value_of(one) for one in value] if _is_list(value) else value


def _is_list(value: object) -> bool:
    return isinstance(value, Collection) and not isinstance(value, (str, Mapping))


def _check(fields: Mapping[str, Any], wire: Json, prefix: str) -> None:
    if "target" not in wire:
        raise invalid_argument(f"{prefix}webhook", "is required, or worker, or message")
    _check_target(wire["target"], f"{prefix}message")
    for at, callback in enumerate(wire.get("callbacks", ())):
        _check_target(callback.get("target", {}), f"{prefix}callbacks[{at}].target")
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
