"""Chooses the codec that converts the values of an annotation to JSON and back."""

import collections
import dataclasses
import enum
import functools
from collections import abc
from collections.abc import Callable, Sequence
from pathlib import PurePath
from typing import (
    Annotated,
    Any,
    Literal,
    Never,
    NoExtraItems,
    TypeVar,
    Union,
    get_args,
    get_origin,
)

from schedd._jobs.annotations import UNKNOWN, resolve_annotations, resolve_hint
from schedd._values.codec import Codec, TypeMismatch
from schedd._values.containers import (
    build_collection_codec,
    build_dataclass_codec,
    build_mapping_codec,
    build_record_codec,
    build_tuple_codec,
)
from schedd._values.pydantic_types import build_pydantic_codec, is_for_pydantic
from schedd._values.scalars import (
    SCALAR_CODECS,
    build_choice_codec,
    build_flag_codec,
    build_path_codec,
)
from schedd._values.unions import build_union_codec
from schedd._values.untyped import UNTYPED
from schedd._wire import unfreeze_type

__all__ = ["Codec", "TypeMismatch", "build_codec"]

_KEY_QUALIFIERS = ("Required", "NotRequired", "ReadOnly")
_COLLECTIONS: dict[object, type] = {
    **{kind: kind for kind in (list, tuple, set, frozenset, collections.deque)},
    **dict.fromkeys((abc.Iterable, abc.Collection, abc.Sequence, abc.MutableSequence), list),
    abc.Set: frozenset,
    abc.MutableSet: set,
}


def build_codec(hint: Any, *, is_result: bool = False, enclosing: tuple[Any, ...] = ()) -> Codec:
    """Builds the codec for an annotation. Raises TypeError if JSON cannot represent the type."""
    if hint in enclosing:
        # The type contains itself, so its codec is built lazily to end the recursion. Its schema
        # ends here too, and allows any value.
        own = functools.cache(lambda: build_codec(hint, is_result=is_result))
        return Codec(
            lambda *given: own().dump(*given), lambda *given: own().load(*given), UNTYPED.describe
        )
    inner = functools.partial(build_codec, is_result=is_result, enclosing=(*enclosing, hint))
    kind, arguments = unfreeze_type(get_origin(hint) or hint), get_args(hint)
    if is_for_pydantic(hint):
        # A result has all of its fields, because it is also read by people and in other languages.
        return build_pydantic_codec(hint, omits_unset=not is_result)
    if kind is Annotated or getattr(kind, "_name", None) in _KEY_QUALIFIERS:
        return inner(arguments[0])
    if kind in (Any, object) or isinstance(kind, TypeVar):
        return UNTYPED
    if isinstance(kind, type) and issubclass(kind, PurePath):
        return build_path_codec(kind)
    if kind in SCALAR_CODECS:
        return SCALAR_CODECS[kind]
    if kind is Literal:
        return build_choice_codec(arguments)
    if kind is Union:
        return build_union_codec(_build_member_codecs(arguments, inner), type(None) in arguments)
    if kind is tuple and arguments and ... not in arguments:
        return build_tuple_codec([inner(one) for one in arguments])
    if kind in _COLLECTIONS:
        return build_collection_codec(_COLLECTIONS[kind], inner(arguments[0] if arguments else Any))
    if kind in (dict, frozendict, abc.Mapping, abc.MutableMapping):
        keys, values = map(inner, arguments or (Any, Any))
        return build_mapping_codec(keys, values, is_frozen=kind is frozendict)
    # Unwrap a NewType, or an alias that a `type` statement has defined.
    for alias in ("__supertype__", "__value__"):
        if hasattr(hint, alias):
            return inner(getattr(hint, alias))
    return _build_class_codec(hint, inner)


def _build_member_codecs(hints: Sequence[Any], inner: Callable[[Any], Codec]) -> list[Codec]:
    """Builds the codecs of a union's types that JSON can carry, such as `int` in `Order | int`."""
    codecs, errors = [], []
    for hint in (one for one in hints if one is not type(None)):
        try:
            codecs.append(inner(hint))
        except TypeError as error:
            errors.append(error)
    if not codecs:
        raise errors[0]
    return codecs


def _build_class_codec(hint: Any, inner: Callable[[Any], Codec]) -> Codec:
    if isinstance(hint, enum.EnumMeta):
        is_flag = enum.Flag in hint.__mro__
        return build_flag_codec(hint) if is_flag else build_choice_codec(list(hint))
    if hasattr(hint, "__required_keys__"):
        hints = resolve_annotations(hint)
        required = [
            key for key, one in hints.items() if _is_required(one, key in hint.__required_keys__)
        ]
        extra = _find_extra_items(hint)
        others = None if extra in (NoExtraItems, Never) else inner(extra)
        return build_record_codec({key: inner(one) for key, one in hints.items()}, required, others)
    if isinstance(hint, type) and issubclass(hint, tuple) and hasattr(hint, "_fields"):
        hints = resolve_annotations(hint)
        items = [inner(hints.get(name, Any)) for name in hint._fields]
        return build_tuple_codec(items, lambda values: tuple.__new__(hint, values))
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        hints = resolve_annotations(hint)
        fields = [one for one in dataclasses.fields(hint) if one.init]
        unset = dataclasses.MISSING
        required = [
            one.name for one in fields if one.default is unset and one.default_factory is unset
        ]
        members = {one.name: inner(hints[one.name]) for one in fields}
        return build_dataclass_codec(hint, list(members), build_record_codec(members, required))
    fix = "pass its primary key" if hasattr(hint, "_meta") else "use a dataclass, or plain values"
    raise TypeError(f"JSON cannot carry {getattr(hint, '__name__', hint)}: {fix}")


def _find_extra_items(record: Any) -> Any:
    """Returns the type of a TypedDict's further items, which it may inherit, or NoExtraItems."""
    if getattr(record, "__closed__", None):
        return NoExtraItems
    own = getattr(record, "__extra_items__", NoExtraItems)
    # typing_extensions may have a sentinel of its own.
    if not repr(own).endswith("NoExtraItems"):
        return resolve_hint(own, record)
    bases = (get_origin(base) or base for base in getattr(record, "__orig_bases__", ()))
    inherited = map(_find_extra_items, bases)
    return next((one for one in inherited if one is not NoExtraItems), NoExtraItems)


def _is_required(hint: Any, by_default: bool) -> bool:
    """Returns whether a TypedDict requires a key.

    Its `__required_keys__` ignore `Required` and `NotRequired` if annotations are postponed.
    """
    if hint is UNKNOWN:
        # The annotation that could not be read may have said `NotRequired`.
        return False
    origin = get_origin(hint)
    qualifier = getattr(origin, "_name", None)
    if origin is Annotated or qualifier == "ReadOnly":
        return _is_required(get_args(hint)[0], by_default)
    return qualifier == "Required" if qualifier in _KEY_QUALIFIERS else by_default
