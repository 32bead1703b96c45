"""Converts the arguments and results of jobs to JSON and back, guided by their annotations.

Values are checked in both directions, so a value that the producer accepts reaches the handler
unchanged.
"""

import base64
import dataclasses
import enum
import functools
import json
import math
import re
import types
from collections import abc
from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin, get_type_hints
from uuid import UUID

from schedd._wire import decode, encode, parse_time


class TypeMismatch(Exception):
    """A value does not match its annotation. `path` locates it, as in `order.lines[0].cents`."""

    def __init__(self, path: str, why: str) -> None:
        super().__init__(f"{path}: {why}" if path else why)
        self.path = path
        self.why = why


class Codec(NamedTuple):
    """Converts one type. Both functions take a value and its path, and may raise `TypeMismatch`."""

    dump: Callable[[Any, str], Any]
    load: Callable[[Any, str], Any]
    is_optional: bool = False


_UNIONS = (Union, getattr(types, "UnionType", Union))
_COLLECTIONS: dict[object, type] = {
    list: list,
    tuple: tuple,
    set: set,
    frozenset: frozenset,
    abc.Sequence: list,
    abc.Collection: list,
    abc.Set: frozenset,
}


def build_codec(hint: Any, enclosing: tuple[Any, ...] = ()) -> Codec:
    """Builds the codec for an annotation. Raises TypeError if JSON cannot represent the type."""
    if hint in enclosing:
        # The type contains itself, so its codec is built lazily to end the recursion.
        own = functools.cache(lambda: build_codec(hint))
        return Codec(lambda *given: own().dump(*given), lambda *given: own().load(*given))
    inner = functools.partial(build_codec, enclosing=(*enclosing, hint))
    kind, arguments = get_origin(hint) or hint, get_args(hint)
    if _is_for_pydantic(hint):
        return _build_pydantic_codec(hint)
    if kind is Annotated or getattr(kind, "_name", None) in ("Required", "NotRequired", "ReadOnly"):
        return inner(arguments[0])
    if kind in _PLAIN:
        return _PLAIN[kind]
    if kind is Literal:
        return _build_choice_codec(arguments)
    if kind in _UNIONS:
        return _build_union_codec(
            [inner(one) for one in arguments if one is not type(None)], arguments
        )
    if kind is tuple and arguments and ... not in arguments:
        return _build_tuple_codec([inner(one) for one in arguments])
    if kind in _COLLECTIONS:
        return _build_collection_codec(
            _COLLECTIONS[kind], inner(arguments[0] if arguments else Any)
        )
    if kind in (dict, abc.Mapping):
        return _build_mapping_codec(*map(inner, arguments or (str, Any)))
    # Unwrap a NewType, or an alias that a `type` statement has defined.
    for alias in ("__supertype__", "__value__"):
        if hasattr(hint, alias):
            return inner(getattr(hint, alias))
    return _build_class_codec(hint, inner)


def _build_class_codec(hint: Any, inner: Callable[[Any], Codec]) -> Codec:
    if isinstance(hint, enum.EnumMeta):
        return _build_choice_codec(list(hint))
    is_typed_dict = hasattr(hint, "__required_keys__")
    if not is_typed_dict and not (isinstance(hint, type) and dataclasses.is_dataclass(hint)):
        is_model = hasattr(hint, "_meta")
        fix = "pass its primary key" if is_model else "use a dataclass, or plain values"
        raise TypeError(f"JSON cannot carry {getattr(hint, '__name__', hint)}: {fix}")
    hints = get_type_hints(hint, include_extras=True)
    if is_typed_dict:
        return build_record_codec(
            {key: inner(one) for key, one in hints.items()}, hint.__required_keys__
        )
    fields = [one for one in dataclasses.fields(hint) if one.init]
    unset = dataclasses.MISSING
    required = [one.name for one in fields if one.default is unset and one.default_factory is unset]
    members = build_record_codec({one.name: inner(hints[one.name]) for one in fields}, required)

    def dump(value: Any, path: str) -> Any:
        # A subclass is refused, because it would arrive without its additional fields.
        _expect(type(value) is hint, hint.__name__, value, path)
        return members.dump({one.name: getattr(value, one.name) for one in fields}, path)

    def load(data: Any, path: str) -> Any:
        try:
            return hint(**members.load(data, path))
        except (TypeError, ValueError) as error:
            raise TypeMismatch(path, str(error)) from error

    return Codec(dump, load)


def build_record_codec(members: Mapping[str, Codec], required: Collection[str]) -> Codec:
    """Builds the codec of a dict with fixed keys.

    `load` ignores unknown keys, because a newer producer may have added them.
    """

    def dump(value: Any, path: str) -> Any:
        _expect(isinstance(value, Mapping), "a dict", value, path)
        for key in value.keys() - members.keys():
            raise TypeMismatch(
                _join(path, key), f"is unknown; there are: {', '.join(members) or 'none'}"
            )
        for key in required:
            if key not in value:
                raise TypeMismatch(_join(path, key), "is required")
        return {key: members[key].dump(value[key], _join(path, key)) for key in value}

    def load(data: Any, path: str) -> Any:
        _expect(isinstance(data, dict), "an object", data, path)
        loaded = {}
        for key, member in members.items():
            if key in data:
                loaded[key] = member.load(data[key], _join(path, key))
            elif key in required:
                # A missing optional value becomes None, because other languages omit such values.
                if not member.is_optional:
                    raise TypeMismatch(_join(path, key), "is required")
                loaded[key] = None
        return loaded

    return Codec(dump, load)


def _build_collection_codec(kind: type, item: Codec) -> Codec:
    def dump(value: Any, path: str) -> Any:
        _expect(isinstance(value, (list, tuple, range, abc.Set)), f"a {kind.__name__}", value, path)
        dumped = [item.dump(one, f"{path}[{at}]") for at, one in enumerate(value)]
        # Sets are sorted so that equal values give equal payloads in every process. Otherwise the
        # hash of the application's declared schedules would differ between workers.
        return sorted(dumped, key=json.dumps) if isinstance(value, abc.Set) else dumped

    def load(data: Any, path: str) -> Any:
        _expect(isinstance(data, list), "a list", data, path)
        return kind(item.load(one, f"{path}[{at}]") for at, one in enumerate(data))

    return Codec(dump, load)


def _build_tuple_codec(items: Sequence[Codec]) -> Codec:
    def pairs(value: Any, path: str) -> list[tuple[Codec, Any, str]]:
        fits = isinstance(value, (list, tuple)) and len(value) == len(items)
        _expect(fits, f"a tuple of {len(items)}", value, path)
        return [(items[at], one, f"{path}[{at}]") for at, one in enumerate(value)]

    return Codec(
        lambda value, path: [item.dump(one, at) for item, one, at in pairs(value, path)],
        lambda data, path: tuple(item.load(one, at) for item, one, at in pairs(data, path)),
    )


def _build_mapping_codec(keys: Codec, values: Codec) -> Codec:
    def load_key(text: str, path: str) -> Any:
        try:
            return keys.load(text, path)
        except TypeMismatch:
            if not re.fullmatch(r"-?\d{1,100}", text):
                raise
            return keys.load(int(text), path)

    def dump_key(key: Any, path: str) -> str:
        text = str(keys.dump(key, path))
        if load_key(text, path) != key:
            raise TypeMismatch(
                path, f"the key would arrive as {text!r}: annotate the keys with one type"
            )
        return text

    def convert(to_key: Callable[[Any, str], Any], to_value: Callable[[Any, str], Any]) -> Any:
        def run(value: Any, path: str) -> Any:
            _expect(isinstance(value, Mapping), "a dict", value, path)
            places = ((key, _join(path, key)) for key in value)
            return {to_key(key, at): to_value(value[key], at) for key, at in places}

        return run

    return Codec(convert(dump_key, values.dump), convert(load_key, values.load))


def _build_union_codec(members: Sequence[Codec], hints: Sequence[Any]) -> Codec:
    """Builds the codec of a union, which uses the first member type that matches the value."""

    def try_each(ways: Sequence[Callable[[Any, str], Any]], value: Any, path: str) -> Any:
        if value is None and type(None) in hints:
            return None
        mismatches = []
        for way in ways:
            try:
                return way(value, path)
            except TypeMismatch as mismatch:
                mismatches.append(mismatch)
        if len(mismatches) == 1:
            raise mismatches[0]
        raise TypeMismatch(path, f"fits none of its types ({'; '.join(map(str, mismatches))})")

    load = functools.partial(try_each, [one.load for one in members])

    def dump(value: Any, path: str) -> Any:
        data = try_each([one.dump for one in members], value, path)
        arrives = load(data, path) if len(members) > 1 else value
        if len(members) > 1 and not _is_same(value, arrives):
            fix = "put the narrower type first, or tell them apart by a Literal field"
            raise TypeMismatch(path, f"would arrive as {type(arrives).__name__}: {fix}")
        return data

    return Codec(dump, load, type(None) in hints)


def _is_same(value: Any, arrives: Any) -> bool:
    """Compares two values, and ignores whether a collection is a list, tuple, range or set."""
    if isinstance(value, abc.Mapping) and isinstance(arrives, abc.Mapping):
        keys = value.keys()
        return keys == arrives.keys() and all(_is_same(value[key], arrives[key]) for key in keys)
    lists = (list, tuple, range, abc.Set)
    if not (isinstance(value, lists) and isinstance(arrives, lists)):
        return bool(value == arrives)
    if isinstance(value, abc.Set) or isinstance(arrives, abc.Set):
        return all(one in arrives for one in value)
    return len(value) == len(arrives) and all(map(_is_same, value, arrives))


def _build_choice_codec(choices: Sequence[Any]) -> Codec:
    """Builds the codec of an enum or a Literal. An enum member is encoded as its value."""
    pairs = [(one, one.value if isinstance(one, enum.Enum) else one) for one in choices]
    if not all(data is None or isinstance(data, (str, int, float)) for _, data in pairs):
        raise TypeError(f"JSON cannot carry {choices[0]!r}: give it a text or a number as value")

    def convert(table: Sequence[tuple[Any, Any]], value: Any, path: str) -> Any:
        for known, converted in table:
            if known == value and isinstance(known, bool) == isinstance(value, bool):
                return converted
        raise TypeMismatch(path, f"must be one of {', '.join(repr(known) for known, _ in table)}")

    back = [(data, one) for one, data in pairs]
    return Codec(functools.partial(convert, pairs), functools.partial(convert, back))


def _is_for_pydantic(hint: Any) -> bool:
    """Returns whether `hint` is a Pydantic model or a constrained type such as `PositiveInt`."""
    if get_origin(hint) is Annotated:
        modules = (type(one).__module__.partition(".")[0] for one in hint.__metadata__)
        return any(module in ("pydantic", "annotated_types") for module in modules)
    return hasattr(hint, "__get_pydantic_core_schema__") or hasattr(hint, "__pydantic_validator__")


def _build_pydantic_codec(hint: Any) -> Codec:
    from pydantic import TypeAdapter, ValidationError

    adapter = TypeAdapter(hint)

    def run_validation(validate: Callable[[], Any], path: str) -> Any:
        try:
            return validate()
        except ValidationError as error:
            wrong = error.errors()[0]
            for step in wrong["loc"]:
                path = f"{path}[{step}]" if isinstance(step, int) else _join(path, step)
            raise TypeMismatch(path, wrong["msg"]) from None

    def load(data: Any, path: str) -> Any:
        return run_validation(lambda: adapter.validate_json(json.dumps(data)), path)

    def dump(value: Any, path: str) -> Any:
        value = run_validation(lambda: adapter.validate_python(value), path)
        try:
            data = adapter.dump_python(value, mode="json", by_alias=True, round_trip=True)
        except ValueError as error:
            raise TypeMismatch(path, str(error)) from error
        # Check that the value survives the round trip. A model can be modified after its
        # validation, and a SecretStr is serialized as asterisks.
        sent, arrives = (adapter.dump_python(one) for one in (value, load(data, path)))
        if sent != arrives:
            keys = sent if isinstance(sent, dict) else ()
            changed = next(
                (_join(path, key) for key in keys if sent[key] != arrives.get(key)), path
            )
            raise TypeMismatch(changed, "would arrive as another value than it has")
        return data

    return Codec(dump, load)


def _check_untyped(value: Any, path: str) -> Any:
    """Checks a value that has no annotation.

    Only JSON's own types are allowed. A UUID, for example, would arrive as a string.
    """
    if isinstance(value, (list, tuple)):
        return [_check_untyped(one, f"{path}[{at}]") for at, one in enumerate(value)]
    if isinstance(value, Mapping) and all(isinstance(key, str) for key in value):
        return {key: _check_untyped(one, _join(path, key)) for key, one in value.items()}
    if isinstance(value, float):
        return _check_number(value, path)
    if value is None or isinstance(value, (str, int)):
        return value
    raise TypeMismatch(
        path, f"is {type(value).__name__}, which JSON lacks: annotate it with its type"
    )


def _build_plain_codec(kind: type, wanted: str) -> Codec:
    def check(value: Any, path: str) -> Any:
        _expect(isinstance(value, kind), wanted, value, path)
        return value

    return Codec(check, check)


def _check_integer(value: Any, path: str) -> Any:
    is_whole = isinstance(value, int) or (isinstance(value, float) and value.is_integer())
    _expect(is_whole and not isinstance(value, bool), "int", value, path)
    return int(value)


def _check_number(value: Any, path: str) -> Any:
    _expect(isinstance(value, (int, float)) and not isinstance(value, bool), "float", value, path)
    if isinstance(value, float) and not math.isfinite(value):
        raise TypeMismatch(path, f"is {value}; give a finite number")
    return value


def _build_text_codec(
    kind: type, write: Callable[[Any], str], read: Callable[[str], Any], form: str
) -> Codec:
    """Builds the codec of a type that is encoded as a string."""

    def load(data: Any, path: str) -> Any:
        _expect(isinstance(data, str), f"a text with {form}", data, path)
        try:
            return read(data)
        except Exception:
            raise TypeMismatch(path, f"must be {form}") from None

    def dump(value: Any, path: str) -> Any:
        _expect(isinstance(value, kind), kind.__name__, value, path)
        text = write(value)
        load(text, path)
        return text

    return Codec(dump, load)


def _read_datetime(text: str) -> datetime:
    value = parse_time(text.upper())
    if value.utcoffset() is None:
        raise ValueError(text)
    return value


def _read_decimal(text: str) -> Decimal:
    if not Decimal(text).is_finite():
        raise ValueError(text)
    return Decimal(text)


def _expect(fits: bool, wanted: str, value: object, path: str) -> None:
    if not fits:
        found = "None" if value is None else type(value).__name__
        raise TypeMismatch(path, f"must be {wanted}, not {found}")


def _join(path: str, key: object) -> str:
    return f"{path}.{key}" if path else str(key)


_PLAIN: dict[object, Codec] = {
    **dict.fromkeys((Any, object), Codec(_check_untyped, lambda data, _: data)),
    **dict.fromkeys((None, type(None)), _build_plain_codec(type(None), "None")),
    bool: _build_plain_codec(bool, "bool"),
    str: _build_plain_codec(str, "str"),
    int: Codec(_check_integer, _check_integer),
    float: Codec(_check_number, _check_number),
    UUID: _build_text_codec(UUID, str, UUID, "a UUID"),
    Decimal: _build_text_codec(Decimal, "{:f}".format, _read_decimal, "a finite decimal number"),
    datetime: _build_text_codec(
        datetime, datetime.isoformat, _read_datetime, "a date and time with a zone"
    ),
    date: _build_text_codec(
        date, lambda day: day.isoformat(), date.fromisoformat, "a date without a time"
    ),
    time: _build_text_codec(time, time.isoformat, time.fromisoformat, "a time of day"),
    timedelta: _build_text_codec(
        timedelta,
        lambda span: encode(timedelta, span, ""),
        functools.partial(decode, timedelta),
        'seconds, such as "90s"',
    ),
    bytes: _build_text_codec(
        bytes,
        lambda data: base64.b64encode(data).decode(),
        functools.partial(base64.b64decode, validate=True),
        "base64",
    ),
}
