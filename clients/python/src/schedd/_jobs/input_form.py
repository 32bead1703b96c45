"""The *form* of a job's input, which is a hash of its JSON Schema.

Each task names the form that its producer knew. A worker of another form gives the task back if it
would ignore one of its arguments, until the server says that no fitting worker is expected
(CLIENT-35).
"""

import hashlib
import json
from typing import Any

from schedd._errors import SchedulerError
from schedd._fields import TaskFields
from schedd._task_limits import check_limits
from schedd._values.codec import TAG_PREFIX
from schedd._wire import Json

JSON = "application/json"
CONTENT_TYPE_PREFIX = f"{JSON}; schedd-form="
# A later step of a chain names its form in this key of its metadata. Older workers compare its
# content type exactly, and its payload must not change if another version starts the chain again.
STEP_FORM_KEY = "schedd/form"
# A schema can refer to itself without ever going deeper into the value.
DEPTH_MAX = 64


class InputForm:
    def __init__(self, schema: Json | None) -> None:
        self._root = schema or {}
        self.schema_text = json.dumps(schema, separators=(",", ":")) if schema else None
        self.id = (
            hashlib.sha256(self.schema_text.encode()).hexdigest()[:12] if self.schema_text else ""
        )
        self.content_type = CONTENT_TYPE_PREFIX + self.id if self.id else JSON

    def mark_step(self, fields: TaskFields) -> TaskFields:
        """Adds the form to a step of a chain, unless the step's metadata is full."""
        metadata = {**(fields.get("metadata") or {}), STEP_FORM_KEY: self.id}
        try:
            check_limits({"metadata": metadata}, None)
        except SchedulerError:
            return fields
        return {**fields, "metadata": metadata}

    def find_ignored_field(self, data: Any) -> str | None:
        """Returns the path of the first field of a valid input that this form does not have."""
        path = self._find(data, self._resolve(self._root), 0)
        return None if path is None else path.removeprefix(".")

    def _resolve(self, schema: Any) -> Json:
        if not isinstance(schema, dict):
            return {}
        if "$ref" not in schema:
            return schema
        return dict(self._root.get("$defs", {}).get(schema["$ref"].removeprefix("#/$defs/"), {}))

    def _find(self, data: Any, schema: Json, depth: int) -> str | None:
        if not isinstance(data, (dict, list)) or depth > DEPTH_MAX:
            return None
        if members := schema.get("anyOf") or schema.get("oneOf"):
            choices = [one for one in map(self._resolve, members) if _may_fit(data, one)]
            paths = [self._find(data, one, depth + 1) for one in choices]
            return None if not paths or None in paths else paths[0]
        for key, part in data.items() if isinstance(data, dict) else enumerate(data):
            own = _find_field(schema, key) if isinstance(key, str) else _find_item(schema, key)
            path = "" if own is None else self._find(part, self._resolve(own), depth + 1)
            if path is not None:
                return (f".{key}" if isinstance(key, str) else f"[{key}]") + path
        return None


def _find_field(schema: Json, key: str) -> Any:
    """Returns the schema of an object's field, or None if the field would be ignored."""
    if key in schema.get("properties", ()):
        return schema["properties"][key]
    is_open = "properties" not in schema or key.startswith(TAG_PREFIX)
    return schema.get("additionalProperties", {} if is_open else None)


def _find_item(schema: Json, at: int) -> Any:
    first = schema.get("prefixItems", ())
    return first[at] if at < len(first) else schema.get("items", {})


def _may_fit(data: Any, schema: Json) -> bool:
    """Rules out the members of a union that cannot be the one that has accepted the data."""
    kind = "object" if isinstance(data, dict) else "array"
    if kind not in schema.get("type", kind):
        return False
    if isinstance(data, list):
        return True
    fields = schema.get("properties", {}).items()
    tags = {key: one["const"] for key, one in fields if isinstance(one, dict) and "const" in one}
    has_other_tag = any(data.get(key, tag) != tag for key, tag in tags.items())
    return not has_other_tag and all(key in data for key in schema.get("required", ()))
