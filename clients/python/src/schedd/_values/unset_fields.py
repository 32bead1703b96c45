"""Sends the defaults of a model's unset fields to workers that may not have the model.

A worker in another language needs a default such as `currency="EUR"` in the payload. A Python
worker must see that field as unset, or a partial update would overwrite stored data. So the payload
of a declared job has the default and lists its path, and a Python worker takes it out again:

    {"order": {"cents": 5, "currency": "EUR"}, "$schedd:unset": [["order", "currency"]]}

The server removes that list for other workers, and relies on it being the last argument.

A default of None is not sent, because a partial update in any language would take it for a value.
"""

from collections.abc import Iterator
from typing import Any

from schedd._values.codec import TAG_PREFIX, TypeMismatch
from schedd._wire import Json

UNSET_KEY = f"{TAG_PREFIX}unset"

Path = list[str | int]


class SetFields(dict[str, Any]):
    """The data of a model without its unset fields, whose values it keeps aside."""

    defaults: Json


def attach_defaults(data: Any, complete: Any) -> Any:
    """Returns data equal to `data` that remembers the further fields of `complete`."""
    if isinstance(data, list) and isinstance(complete, list) and len(data) == len(complete):
        return list(map(attach_defaults, data, complete, strict=True))
    if not isinstance(data, dict) or not isinstance(complete, dict):
        return data
    fields = SetFields({key: attach_defaults(one, complete.get(key)) for key, one in data.items()})
    unset = (key for key in complete if key not in data)
    fields.defaults = {key: complete[key] for key in unset if complete[key] is not None}
    return fields


def insert_defaults(arguments: Json) -> None:
    def insert(data: Any, path: Path) -> Iterator[Path]:
        if isinstance(data, (list, dict)):
            for key, one in data.items() if isinstance(data, dict) else enumerate(data):
                yield from insert(one, [*path, key])
        if isinstance(data, SetFields):
            data.update(data.defaults)
            yield from ([*path, key] for key in data.defaults)

    if paths := list(insert(arguments, [])):
        arguments[UNSET_KEY] = paths


def remove_defaults(arguments: Json) -> None:
    try:
        for *steps, key in arguments.pop(UNSET_KEY, ()):
            holder = arguments
            for step in steps:
                holder = holder[step]
            del holder[key]
    except LookupError, TypeError, ValueError:
        raise TypeMismatch(UNSET_KEY, "must list the paths of fields in the payload") from None
