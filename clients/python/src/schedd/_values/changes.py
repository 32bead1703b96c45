"""Lets codecs accept a value that arrives changed, and tell their caller about the change.

A model with an excluded field is an example. Released programs send such values, often on purpose.
"""

import contextlib
from collections.abc import Iterator
from contextvars import ContextVar

from schedd._values.codec import TypeMismatch

_changes: ContextVar[list[TypeMismatch] | None] = ContextVar("changes", default=None)


@contextlib.contextmanager
def collect_changes(into: list[TypeMismatch] | None) -> Iterator[None]:
    """Collects the changes that codecs report within the block. With None, they are raised."""
    token = _changes.set(into)
    try:
        yield
    finally:
        _changes.reset(token)


def report_change(path: str, error: Exception) -> None:
    """Reports a failed check of a value's arrival. The user's `==` may have raised any error."""
    changes = _changes.get()
    if changes is None:
        raise error
    unknown = TypeMismatch(path, f"may arrive changed: checking it raised {type(error).__name__}")
    changes.append(error if isinstance(error, TypeMismatch) else unknown)


@contextlib.contextmanager
def tolerate_change(path: str) -> Iterator[None]:
    """Reports a failure of the check within the block as a change."""
    try:
        yield
    except Exception as error:
        report_change(path, error)
