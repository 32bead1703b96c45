"""Decides whether a value has arrived equal to the one that was sent.

This is Python's `==`, with these differences:

- A collection may arrive as another kind of collection, such as a tuple as a list.
- Dataclasses and Pydantic models are compared field by field, even if they define no `==`.
- Two times are equal if they are the same instant. `==` denies that for a time in a named zone
  during the hour that a change to winter time repeats (PEP 495).
"""

import dataclasses
import enum
from collections import UserString, abc
from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from typing import Any

from schedd._values.codec import TypeMismatch, join_path

_NOT_COLLECTIONS = (str, UserString, bytes, bytearray, enum.Enum, Iterator)


def check_arrival(sent: Any, arrives: Any, path: str) -> None:
    """Raises a `TypeMismatch` for the first part of `sent` that differs in `arrives`."""
    if _is_record(sent):
        if _find_class(sent) is not _find_class(arrives):
            raise _build_mismatch(sent, arrives, path)
        _check_members(list_fields(sent), list_fields(arrives), path)
    elif isinstance(sent, abc.Mapping) and isinstance(arrives, abc.Mapping):
        _check_members(sent, arrives, path)
    elif is_collection(sent) and is_collection(arrives):
        _check_items(sent, arrives, path)
    elif not _is_equal_scalar(sent, arrives):
        raise _build_mismatch(sent, arrives, path)


def arrives_equal(sent: Any, arrives: Any) -> bool:
    try:
        check_arrival(sent, arrives, "")
    except TypeMismatch:
        return False
    return True


def is_model(value: object) -> bool:
    """Returns whether `value` is an instance of a Pydantic model, without importing Pydantic."""
    return hasattr(type(value), "model_fields_set")


def is_collection(value: object) -> bool:
    """Returns whether `value` has items that can be read again, unlike those of a generator."""
    if isinstance(value, (list, tuple)):
        return True
    # Iterating over something with keys, such as a dict or a DataFrame, would skip its values.
    if isinstance(value, _NOT_COLLECTIONS) or hasattr(value, "keys") or is_model(value):
        return False
    return isinstance(value, Iterable) and isinstance(value, abc.Sized)


def list_fields(value: Any) -> dict[str, Any]:
    """Returns the state of a dataclass or a model that takes part in comparisons."""
    if not is_model(value):
        compared = (one.name for one in dataclasses.fields(value) if one.compare)
        return {name: getattr(value, name, None) for name in compared}
    # A private attribute that is compared by identity, such as a lock, belongs to its process.
    private: dict[str, Any] = {
        name: one
        for name, one in (value.__pydantic_private__ or {}).items()
        if one is None or not _compares_by_identity(type(one))
    }
    fields = {name: vars(value).get(name) for name in type(value).model_fields}
    return {**fields, **(value.model_extra or {}), **private}


def _compares_by_identity(kind: Any) -> bool:
    return kind.__eq__ is object.__eq__


def _is_record(value: object) -> bool:
    return is_model(value) or dataclasses.is_dataclass(type(value))


def _find_class(value: object) -> object:
    """Returns a value's class. For Pydantic, `Page[int]` and `Page` are the same class."""
    return getattr(type(value), "__pydantic_generic_metadata__", {}).get("origin") or type(value)


def _check_members(sent: abc.Mapping[Any, Any], arrives: abc.Mapping[Any, Any], path: str) -> None:
    for key, one in sent.items():
        keys = [key] if key in arrives else [k for k in arrives if arrives_equal(key, k)]
        if not keys:
            raise TypeMismatch(join_path(path, key), "would be lost")
        check_arrival(one, arrives[keys[0]], join_path(path, key))
    if len(arrives) != len(sent):
        raise TypeMismatch(path, "would arrive with other keys than it has")


def _check_items(sent: Iterable[Any], arrives: Iterable[Any], path: str) -> None:
    if isinstance(sent, abc.Set) or isinstance(arrives, abc.Set):
        if not (_includes(arrives, sent) and _includes(sent, arrives)):
            raise TypeMismatch(path, "would arrive with other items than it has")
        return
    own, others = list(sent), list(arrives)
    if len(own) != len(others):
        raise TypeMismatch(path, f"would arrive with {len(others)} items instead of {len(own)}")
    for at, (one, other) in enumerate(zip(own, others, strict=True)):
        check_arrival(one, other, f"{path}[{at}]")


def _includes(whole: Iterable[Any], items: Iterable[Any]) -> bool:
    # The lookup by hash finds nearly every item, so that few need the search.
    try:
        missing: Iterable[Any] = set(items) - set(whole)
    except TypeError:
        missing = items
    return all(any(arrives_equal(one, other) for other in whole) for one in missing)


def _is_equal_scalar(sent: Any, arrives: Any) -> bool:
    if _find_offset(sent) is not None and _find_offset(arrives) is not None:
        return bool(sent - arrives == timedelta())
    return bool(sent == arrives)


def _find_offset(value: object) -> timedelta | None:
    return value.utcoffset() if isinstance(value, datetime) else None


def _build_mismatch(sent: object, arrives: object, path: str) -> TypeMismatch:
    # The message shows no values, because they may be secret.
    if type(sent) is type(arrives):
        return TypeMismatch(path, "would arrive as another value than it has")
    return TypeMismatch(path, f"would arrive as {type(arrives).__name__}")
