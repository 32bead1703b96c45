"""Reads type annotations at run time, when those imported under `TYPE_CHECKING` do not exist."""

import contextlib
import inspect
import sys
from annotationlib import Format, get_annotations
from typing import Annotated, Any, get_type_hints

# This stands for an annotation that mentions an unknown name. It accepts what Any accepts.
UNKNOWN: Any = Annotated[Any, "unknown"]


def resolve_annotations(owner: Any) -> dict[str, Any]:
    """Returns the types of a function or class, with UNKNOWN for those that cannot be resolved."""
    # `package.module.Name` raises AttributeError if only the package was imported.
    with contextlib.suppress(NameError, AttributeError):
        return get_type_hints(owner, include_extras=True)
    hints: dict[str, Any] = {}
    for one in reversed(owner.__mro__) if isinstance(owner, type) else [owner]:
        names = _find_visible_names(one)
        written = get_annotations(one, format=Format.FORWARDREF)
        hints.update({key: _resolve(hint, names) for key, hint in written.items()})
    return hints


def resolve_hint(hint: Any, owner: type) -> Any:
    """Resolves a type that a class has named outside its annotations, perhaps in quotes."""
    return _resolve(hint, _find_visible_names(owner))


def _find_visible_names(owner: Any) -> dict[str, Any]:
    if not isinstance(owner, type):
        return dict(getattr(inspect.unwrap(owner), "__globals__", {}))
    # The module's names win, so that the default of a field `date: date` does not hide the type.
    return {**vars(owner), **getattr(sys.modules.get(owner.__module__), "__dict__", {})}


def _resolve(hint: Any, names: dict[str, Any]) -> Any:
    # `get_type_hints` resolves all annotations of an object or none, so each gets its own object.
    holder = type("Holder", (), {"__annotations__": {"only": hint}})
    try:
        return get_type_hints(holder, names, include_extras=True)["only"]
    except NameError, AttributeError:
        return UNKNOWN
