"""The codecs of single values: JSON's own, those that are written as strings, and enums."""

import base64
import enum
import functools
import math
import re
from collections.abc import Callable, Sequence
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path, PurePath
from typing import Any, NamedTuple
from uuid import UUID

from schedd._values.changes import tolerate_change
from schedd._values.codec import Codec, TypeMismatch, add_tag, expect, split_tag
from schedd._values.equality import check_arrival
from schedd._wire import Json, decode, encode, parse_time

# A Decimal with a larger exponent is written with it. Otherwise 1E+999999999 would take a gigabyte.
DECIMAL_EXPONENT_MAX = 1000

# Python reads the hour 24 as the next day, and an offset of 99 minutes as 1:39.
_ROLLS_OVER = re.compile(r"[T ]24|[+-]\d\d(:?\d\d)?:?[6-9]\d", re.IGNORECASE)


class TextType(NamedTuple):
    """A type whose values are written as strings."""

    tag: str
    kind: type
    write: Callable[[Any], str]
    read: Callable[[str], Any]
    form: str
    schema: Json


def build_text_codec(text_type: TextType) -> Codec:
    # Any kind of path is accepted, but a refusal names the kind in the annotation.
    name = (text_type.read if isinstance(text_type.read, type) else text_type.kind).__name__

    def load(data: Any, path: str) -> Any:
        # The tag is there if the producer had no annotation yet, or if this is part of a union.
        tag, text = split_tag(data)
        fits = isinstance(text, str) and tag in (None, text_type.tag)
        expect(fits, text_type.form, data, path)
        try:
            return text_type.read(text)
        except Exception:
            raise TypeMismatch(path, f"must be {text_type.form}") from None

    def dump(value: Any, path: str) -> Any:
        expect(isinstance(value, text_type.kind), name, value, path)
        text = text_type.write(value)
        if type(value) is not str:
            arrives = load(text, path)
            with tolerate_change(path):
                check_arrival(value, arrives, path)
        return text

    return Codec(dump, load, lambda _: {"type": "string", **text_type.schema})


def dump_tagged(value: object, path: str) -> Json | None:
    """Writes a value as a string with the tag of its type. Returns None for other types."""
    for text_type in TEXT_TYPES:
        if isinstance(value, text_type.kind):
            return add_tag(text_type.tag, CODECS_BY_TAG[text_type.tag].dump(value, path))
    return None


def build_path_codec(kind: type) -> Codec:
    return build_text_codec(_PATH._replace(read=kind))


def build_choice_codec(choices: Sequence[Any]) -> Codec:
    """Builds the codec of an enum or a Literal. An enum member is encoded as its value."""
    pairs = [(one, one.value if isinstance(one, enum.Enum) else one) for one in choices]
    if not all(data is None or isinstance(data, (str, int, float)) for _, data in pairs):
        raise TypeError(f"JSON cannot carry {choices[0]!r}: give it a text or a number as value")

    def convert(table: Sequence[tuple[Any, Any]], value: Any, path: str) -> Any:
        for known, converted in table:
            if known == value and isinstance(known, bool) == isinstance(value, bool):
                return converted
        raise TypeMismatch(path, f"must be one of {', '.join(repr(known) for known, _ in table)}")

    load = functools.partial(convert, [(data, one) for one, data in pairs])

    def dump(value: Any, path: str) -> Any:
        data = convert(pairs, value, path)
        # A Literal may list members of two enums that have the same value.
        with tolerate_change(path):
            check_arrival(value, load(data, path), path)
        return data

    return Codec(dump, load, lambda _: {"enum": [data for _, data in pairs]})


def build_flag_codec(kind: Any) -> Codec:
    """Builds the codec of an `enum.Flag`, whose members can be combined."""

    def load(data: Any, path: str) -> Any:
        bits = _check_integer(data, path)
        try:
            flags = kind(bits)
        except TypeError, ValueError:
            flags = None
        # Python would read -1 as all flags, and can be told to drop the bits that it does not know.
        if not isinstance(flags, kind) or flags.value != bits:
            raise TypeMismatch(path, f"must be a combination of {', '.join(kind.__members__)}")
        return flags

    def dump(value: Any, path: str) -> Any:
        is_number = issubclass(kind, int) and isinstance(value, int)
        expect(is_number or isinstance(value, kind), kind.__name__, value, path)
        return load(getattr(value, "value", value), path).value

    return Codec(dump, load, lambda _: {"type": "integer"})


def _build_checking_codec(check: Callable[[Any, str], Any], json_type: str) -> Codec:
    return Codec(check, check, lambda _: {"type": json_type})


def _check_none(value: Any, path: str) -> None:
    expect(value is None, "None", value, path)


def _check_bool(value: Any, path: str) -> Any:
    expect(isinstance(value, bool), "bool", value, path)
    return value


def _check_integer(value: Any, path: str) -> Any:
    is_whole = isinstance(value, int) or (isinstance(value, float) and value.is_integer())
    expect(is_whole and not isinstance(value, bool), "int", value, path)
    return int(value)


def check_number(value: Any, path: str) -> Any:
    expect(isinstance(value, (int, float)) and not isinstance(value, bool), "float", value, path)
    if isinstance(value, float) and not math.isfinite(value):
        raise TypeMismatch(path, f"is {value}; give a finite number")
    return value


def _read_datetime(text: str) -> datetime:
    value = parse_time(text.upper())
    if value.utcoffset() is None or _ROLLS_OVER.search(text):
        raise ValueError(text)
    return value


def _read_time(text: str) -> time:
    if _ROLLS_OVER.search(f"T{text}"):
        raise ValueError(text)
    return time.fromisoformat(text)


def _write_decimal(value: Decimal) -> str:
    return f"{value:f}" if abs(value.adjusted()) <= DECIMAL_EXPONENT_MAX else str(value)


def _read_decimal(text: str) -> Decimal:
    if not Decimal(text).is_finite():
        raise ValueError(text)
    return Decimal(text)


_PATH = TextType("path", PurePath, str, Path, "a path", {})

# A datetime is also a date, so it has to come first.
TEXT_TYPES = (
    # `str(value)` would give the name of an enum's member instead of its text.
    TextType("str", str, str.__str__, str, "str", {}),
    TextType("uuid", UUID, str, UUID, "a UUID", {"format": "uuid"}),
    TextType("decimal", Decimal, _write_decimal, _read_decimal, "a finite decimal number", {}),
    TextType(
        "datetime",
        datetime,
        lambda moment: moment.isoformat(),
        _read_datetime,
        "a date and time with a zone",
        {"format": "date-time"},
    ),
    TextType(
        "date",
        date,
        lambda day: day.isoformat(),
        date.fromisoformat,
        "a date without a time",
        {"format": "date"},
    ),
    TextType("time", time, time.isoformat, _read_time, "a time of day", {}),
    TextType(
        "timedelta",
        timedelta,
        lambda span: encode(timedelta, span, ""),
        functools.partial(decode, timedelta),
        'seconds, such as "90s"',
        {"pattern": r"^-?\d+(\.\d+)?s$"},
    ),
    TextType(
        "bytes",
        bytes,
        lambda data: base64.b64encode(data).decode(),
        functools.partial(base64.b64decode, validate=True),
        "base64",
        {"contentEncoding": "base64"},
    ),
    _PATH,
)

CODECS_BY_TAG = {one.tag: build_text_codec(one) for one in TEXT_TYPES}

SCALAR_CODECS: dict[object, Codec] = {
    **dict.fromkeys((None, type(None)), _build_checking_codec(_check_none, "null")),
    bool: _build_checking_codec(_check_bool, "boolean"),
    int: _build_checking_codec(_check_integer, "integer"),
    float: _build_checking_codec(check_number, "number"),
    **{one.kind: CODECS_BY_TAG[one.tag] for one in TEXT_TYPES},
}
