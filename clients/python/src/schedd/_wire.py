"""Converts between typed Python values and the API's JSON, guided by type annotations.

Encoding also validates, so an invalid or unknown field is refused by name before anything is sent.
"""

import base64
import dataclasses
import difflib
import functools
import math
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from decimal import Context, Decimal
from typing import Annotated, Any, Union, cast, get_args, get_origin, get_type_hints

from schedd._errors import SchedulerError, invalid_argument, parse_status
from schedd._fields import API_NAMES
from schedd._policy import Policy, PolicyJson
from schedd._zero_limits import check_limit

Json = dict[str, Any]

_EXAMPLES = {
    "datetime": "a datetime with a time zone, such as datetime.now(timezone.utc)",
    "timedelta": "a timedelta, such as timedelta(seconds=30)",
}


def encode(hint: Any, value: Any, name: str) -> Any:
    """Checks that `value` has the type `hint`, and returns its JSON. None means "not set"."""
    if value is None:
        return None
    hint = _unwrap_union(hint)
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is Annotated:
        return _encode_enum(get_args(arguments[0]), arguments[1], value, name)
    if origin is Sequence:
        if isinstance(value, (str, bytes, Mapping)) or not isinstance(value, Collection):
            raise _wrong_type(name, "a list", value)
        return [_encode_item(arguments[0], one, f"{name}[{at}]") for at, one in enumerate(value)]
    if origin is Mapping:
        if not isinstance(value, Mapping) or not all(isinstance(key, str) for key in value):
            raise _wrong_type(name, "a dict with strings as keys", value)
        return {key: _encode_item(arguments[1], value[key], f"{name}.{key}") for key in value}
    if dataclasses.is_dataclass(hint):
        return _encode_dataclass(hint, value, name)
    return _encode_plain(hint, value, name)


def encode_fields(shape: type, values: Mapping[str, object], prefix: str = "") -> Json:
    """Encodes keyword arguments by the types that the class `shape` declares for them."""
    check_names(shape, values, prefix)
    hints = resolve_hints(shape)
    return {to_json_name(key): encode(hints[key], one, prefix + key) for key, one in values.items()}


def check_names(shape: type, values: Mapping[str, object], prefix: str = "") -> None:
    """Refuses unknown names. If a misspelled `delay` were ignored, the task would run at once."""
    if not isinstance(values, Mapping):
        raise _wrong_type(prefix.rstrip(".") or "fields", "a dict", values)
    known = resolve_hints(shape)
    for key in values:
        if key not in known:
            own = [name for name in known if API_NAMES.get(name) == key]
            close = own or difflib.get_close_matches(str(key), known, n=1)
            fix = f"did you mean {close[0]}?" if close else f"there are {', '.join(known)}"
            raise invalid_argument(f"{prefix}{key}", f"is not a field; {fix}")


def _encode_item(hint: Any, value: object, name: str) -> Any:
    if value is None:
        raise invalid_argument(name, "is None: give a value, or leave it out")
    return encode(hint, value, name)


def _encode_enum(choices: Sequence[str], prefix: str, value: object, name: str) -> str:
    if value not in choices:
        raise invalid_argument(name, f"is {value!r}; give one of {', '.join(choices[1:])}")
    return f"{prefix}{value}"


def _encode_dataclass(shape: Any, value: object, name: str) -> Json:
    if not isinstance(value, shape):
        raise _wrong_type(name, f"a {shape.__name__}", value)
    unset = vars(shape())
    for key in unset:
        check_limit(key, getattr(value, key), f"{name}.")
    given = {key: getattr(value, key) for key in unset if getattr(value, key) != unset[key]}
    json = encode_fields(shape, given, f"{name}.")
    if not isinstance(value, Policy):
        return json
    policy = PolicyJson(json)
    policy.given = tuple(map(to_json_name, value._given))
    return policy


def _encode_plain(hint: type, value: Any, name: str) -> Any:
    accepted = (int, float) if hint is float else hint
    if not isinstance(value, accepted) or (isinstance(value, bool) and hint is not bool):
        wanted = unfreeze_type(hint).__name__
        raise _wrong_type(name, _EXAMPLES.get(wanted, wanted), value)
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise invalid_argument(name, f"has no time zone: give {_EXAMPLES['datetime']}")
        return value.astimezone(UTC).isoformat().replace("+00:00", "Z")
    if isinstance(value, timedelta):
        microseconds = value // timedelta(microseconds=1)
        whole, fraction = divmod(abs(microseconds), 10**6)
        digits = f"{whole}.{fraction:06}".rstrip("0").rstrip(".")
        return f"{'-' if microseconds < 0 else ''}{digits}s"
    if isinstance(value, float) and not math.isfinite(value):
        raise invalid_argument(name, f"is {value}; give a finite number")
    return base64.b64encode(value).decode() if isinstance(value, bytes) else value


def _wrong_type(name: str, wanted: str, value: object) -> SchedulerError:
    return invalid_argument(name, f"must be {wanted}, not {type(value).__name__}")


def decode[T](shape: type[T], json: object) -> T:
    """Decodes a response. It tolerates the unknown fields and enum values of a newer server."""
    try:
        return cast(T, _build_decoder(shape)(json))
    except (ArithmeticError, AttributeError, LookupError, TypeError, ValueError) as error:
        message = f"the node's response is not a valid {shape.__name__}: {error!r}"
        raise SchedulerError("INTERNAL", message, answered=True) from error


def _build_decoder(hint: Any) -> Callable[[Any], Any]:
    hint = _unwrap_union(hint)
    origin, arguments = get_origin(hint), get_args(hint)
    if origin is Annotated:
        return lambda json: str(json).removeprefix(arguments[1])
    if origin is Sequence:
        decode_item = _build_decoder(arguments[0])
        return lambda json: [decode_item(one) for one in json]
    if origin is Mapping:
        return dict
    if hint is SchedulerError:
        return parse_status
    if unfreeze_type(hint) is unfreeze_type(datetime):
        return parse_time
    if hint is timedelta:
        return _parse_seconds
    if hint is bytes:
        return base64.b64decode
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return functools.partial(_decode_dataclass, hint)
    return cast(Callable[[Any], Any], hint)


@functools.cache
def _build_field_decoders(shape: type) -> dict[str, tuple[str, Callable[[Any], Any]]]:
    """Inspects a class's annotations only once, because that takes longer than decoding."""
    hints = resolve_hints(shape).items()
    return {to_json_name(key): (key, _build_decoder(hint)) for key, hint in hints}


def _decode_dataclass(shape: type, json: Json) -> Any:
    decoders, fields = _build_field_decoders(shape), {}
    for name, value in json.items():
        if value is not None and name in decoders:
            key, decode_field = decoders[name]
            fields[key] = decode_field(value)
    decoded = shape(**fields)
    # A response leaves out zero values, yet writing a policy back must restore those too.
    return shape(**vars(decoded)) if isinstance(decoded, Policy) else decoded


@functools.lru_cache(maxsize=256)
def _parse_seconds(text: str) -> timedelta:
    # The arithmetic of Decimal rounds to a precision that the application may have lowered.
    seconds = Decimal(text.removesuffix("s"))
    return timedelta(microseconds=int(seconds.scaleb(6, Context(prec=40, Emax=40))))


def parse_time(text: str) -> datetime:
    """Parses RFC 3339. Digits beyond microseconds are dropped."""
    return datetime.fromisoformat(text)


def to_milliseconds(value: datetime | timedelta) -> int:
    """Converts a duration or a Unix time to milliseconds. It rounds up, so no task runs early."""
    epoch = datetime(1970, 1, 1, tzinfo=UTC)
    span = value - epoch if isinstance(value, datetime) else value
    return -(-span // timedelta(milliseconds=1))


def without_unset(json: Any) -> Any:
    """Drops the members that are None, at every depth."""
    if isinstance(json, list):
        return [without_unset(one) for one in json]
    if isinstance(json, dict):
        return {
            key: without_unset(one) if isinstance(one, (dict, list)) else one
            for key, one in json.items()
            if one is not None
        }
    return json


def flatten_query(json: Any, name: str = "") -> Iterator[tuple[str, str]]:
    """Yields query parameters. Nested fields are joined by dots, and a list repeats its name."""
    if isinstance(json, dict):
        for key, one in json.items():
            yield from flatten_query(one, f"{name}.{key}" if name else key)
    elif isinstance(json, list):
        for one in json:
            yield from flatten_query(one, name)
    else:
        yield name, str(json).lower() if isinstance(json, bool) else str(json)


@functools.cache
def resolve_hints(shape: type) -> dict[str, Any]:
    return get_type_hints(shape, include_extras=True)


@functools.cache
def to_json_name(name: str) -> str:
    return re.sub(r"_(.?)", lambda found: found[1].upper(), name)


def unfreeze_type(hint: Any) -> Any:
    """Returns the real class for the stand-ins by which freezegun replaces `date` and `datetime`.

    It replaces them in our modules too, but not in the annotations that were evaluated earlier.
    """
    if getattr(hint, "__module__", None) != "freezegun.api":
        return hint
    return next(base for base in hint.__mro__ if base.__module__ == "datetime")


def _unwrap_union(hint: Any) -> Any:
    """Returns a union's first member. The other members are None or shorthands for it."""
    return get_args(hint)[0] if get_origin(hint) is Union else hint
