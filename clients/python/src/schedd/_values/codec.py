"""Defines Codec, and the tags that name a value's type where no annotation does.

Every codec keeps one rule: if `dump` accepts a value, `load` turns its data into an equal value.
`equality.py` says what counts as equal. The only exceptions are reported through `changes.py`.
"""

from collections.abc import Callable
from typing import Any, NamedTuple

from schedd._wire import Json

# A tagged value is an object with one member, as in {"$schedd:uuid": "…"}. A user's dict of that
# shape is escaped by the codec of mappings.
TAG_PREFIX = "$schedd:"


class TypeMismatch(Exception):
    """A value does not match its annotation. `path` locates it, as in `order.lines[0].cents`."""

    def __init__(self, path: str, why: str) -> None:
        super().__init__(f"{path}: {why}" if path else why)
        self.path = path
        self.why = why


class Codec(NamedTuple):
    """Converts one type. `dump` and `load` take a value and its path, and raise `TypeMismatch`."""

    dump: Callable[[Any, str], Any]
    load: Callable[[Any, str], Any]
    describe: Callable[[Json], Json]
    """Returns the JSON Schema of the data. It adds what that refers to to the given `$defs`."""
    is_optional: bool = False


def add_tag(tag: str, data: object) -> Json:
    return {TAG_PREFIX + tag: data}


def split_tag(data: Any) -> tuple[str | None, Any]:
    """Returns the tag and the data under it. Data without a tag is returned as it is."""
    if isinstance(data, dict) and len(data) == 1:
        ((key, inner),) = data.items()
        if key.startswith(TAG_PREFIX):
            return key.removeprefix(TAG_PREFIX), inner
    return None, data


def expect(fits: bool, wanted: str, value: object, path: str) -> None:
    if not fits:
        found = "None" if value is None else type(value).__name__
        raise TypeMismatch(path, f"must be {wanted}, not {found}")


def join_path(path: str, key: object) -> str:
    return f"{path}.{key}" if path else str(key)
