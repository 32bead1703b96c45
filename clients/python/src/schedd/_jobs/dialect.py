"""Converts options from the way that jobs write them to the types of the plain client.

In jobs, a duration may be text, a choice is lower-case with hyphens, and a policy may be a dict.
The plain client's own types pass through unchanged. So does a value of the wrong type, which the
plain client then refuses by name.
"""

import dataclasses
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Annotated, Any, Union, get_args, get_origin

from schedd import models
from schedd._durations import parse_duration
from schedd._errors import invalid_argument
from schedd._jobs.retry import Retry, to_retry_policy
from schedd._wire import check_names, resolve_hints

# These policies can be written as the value of their main field alone, as in `jitter="30s"`.
MAIN_FIELDS: dict[object, str] = {models.Jitter: "max", models.CatchupPolicy: "mode"}


def convert_fields(shape: type, fields: Mapping[str, Any], prefix: str = "") -> dict[str, Any]:
    """Converts each field by the type that the class `shape` declares for it."""
    hints = resolve_hints(shape)
    return {key: _convert(hints.get(key), one, f"{prefix}{key}") for key, one in fields.items()}


def _convert(hint: Any, value: Any, name: str) -> Any:
    hint = get_args(hint)[0] if get_origin(hint) is Union else hint
    origin, arguments = get_origin(hint), get_args(hint)
    if hint is timedelta and value is not None:
        return parse_duration(value, name)
    if origin is Annotated and isinstance(value, str):
        return _convert_choice(get_args(arguments[0]), value, name)
    if origin is Sequence and isinstance(value, (list, tuple)):
        return [_convert(arguments[0], one, f"{name}[{at}]") for at, one in enumerate(value)]
    if hint is models.RetryPolicy and not isinstance(value, (hint, type(None))):
        value = to_retry_policy(_read_retry(value, name), name)
    if hint in MAIN_FIELDS and isinstance(value, (str, timedelta)):
        value = {MAIN_FIELDS[hint]: value}
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        fields = vars(value) if isinstance(value, hint) else value
        if isinstance(fields, Mapping):
            check_names(hint, fields, f"{name}.")
            return hint(**convert_fields(hint, fields, f"{name}."))
    return value


def _convert_choice(choices: Sequence[str], value: str, name: str) -> str:
    spellings = {choice.lower().replace("_", "-"): choice for choice in choices[1:]}
    if value not in choices and value not in spellings:
        raise invalid_argument(name, f"is {value!r}; give one of {', '.join(spellings)}")
    return spellings.get(value, value)


def _read_retry(value: object, name: str) -> Retry:
    if isinstance(value, Mapping):
        check_names(Retry, value, f"{name}.")
        return Retry(**value)
    if not isinstance(value, Retry):
        raise invalid_argument(name, 'give Retry(attempts=5) or Retry(after=["1d", "3d"])')
    return value
