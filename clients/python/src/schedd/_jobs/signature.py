"""Uses a job's signature to convert its arguments to a payload and its return value to a result."""

import contextlib
import inspect
import json
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple, Optional, Union, get_args, get_type_hints

from schedd._content import Content
from schedd._errors import invalid_argument
from schedd._jobs.codecs import Codec, TypeMismatch, build_codec, build_record_codec
from schedd._outcomes import NonRetryableError
from schedd.models import TaskResult

JSON = "application/json"


class InvalidPayload(NonRetryableError):
    """A task's payload does not match its job's parameters, so a retry would fail as well."""


class InvalidResult(NonRetryableError):
    """A job has returned a value that does not match its return annotation."""


class Codecs(NamedTuple):
    input: Codec
    result: Codec


class Signature:
    """Encodes arguments as a JSON object by name. A batch or digest item is encoded on its own."""

    def __init__(
        self, name: str, function: Callable[..., Any], *, is_batch: bool, is_digest: bool = False
    ) -> None:
        self._name = name
        self._function = function
        self._takes_list = is_batch or is_digest
        self._returns_list = is_batch
        self._signature = inspect.signature(function)
        self._parameters = self._signature.parameters
        for one in self._parameters.values():
            if one.kind in (one.VAR_POSITIONAL, one.VAR_KEYWORD):
                raise TypeError(f"job {name}: {one} has no names: take a list or a dict")
        if self._takes_list and len(self._parameters) != 1:
            raise TypeError(f"job {name}: it needs one parameter, the list of its items")
        # An annotation may name a class that is defined later in the module. It is then checked
        # when the job is first used.
        with contextlib.suppress(NameError):
            self.check()

    def check(self) -> None:
        """Raises if an annotation cannot be resolved, or JSON cannot represent its type."""
        _ = self._codecs

    @cached_property
    def _codecs(self) -> Codecs:
        try:
            hints = get_type_hints(self._function, include_extras=True)
        except NameError as error:
            fix = "a job's annotations are read at run time, so import it outside TYPE_CHECKING"
            raise NameError(f"job {self._name}: {error}; {fix}") from error
        if self._takes_list:
            lists = [key for key in hints if key != "return" or self._returns_list]
            hints.update({key: _find_item_type(hints[key]) for key in lists})
        codecs = {}
        for key in (*self._parameters, "return"):
            try:
                codecs[key] = build_codec(hints.get(key, Any))
            except TypeError as error:
                raise TypeError(f"job {self._name}: {key}: {error}") from None
        result = codecs.pop("return")
        if self._takes_list:
            return Codecs(next(iter(codecs.values())), result)
        required = [key for key, one in self._parameters.items() if one.default is one.empty]
        return Codecs(build_record_codec(codecs, required), result)

    def name_arguments(
        self, args: Sequence[object], kwargs: Mapping[str, object]
    ) -> dict[str, object]:
        names = [key for key, one in self._parameters.items() if one.kind != one.KEYWORD_ONLY]
        if len(args) > len(names):
            why = f"the job {self._name} takes {len(names)} by position, not {len(args)}"
            raise invalid_argument("arguments", why)
        named = dict(zip(names, args))
        for key in named.keys() & kwargs.keys():
            raise invalid_argument(key, "is given twice")
        if self._takes_list and (kwargs or not args):
            raise invalid_argument("arguments", f"the job {self._name} takes one item, by position")
        return {**named, **kwargs}

    def encode_payload(self, named: Mapping[str, object]) -> bytes:
        """Encodes arguments, or raises INVALID_ARGUMENT. The worker fills in omitted defaults."""
        try:
            value = next(iter(named.values())) if self._takes_list else named
            data = self._codecs.input.dump(value, "")
        except TypeMismatch as mismatch:
            raise invalid_argument(mismatch.path or "item", mismatch.why) from None
        return _serialize_json(data) if self._parameters else b""

    def decode_arguments(self, payload: bytes, what: str = "the payload") -> inspect.BoundArguments:
        """Decodes a payload to the job's arguments, or raises InvalidPayload."""
        try:
            data = _parse_json(payload)
            if self._takes_list:
                named = dict.fromkeys(self._parameters, self._codecs.input.load(data, ""))
            else:
                named = self._codecs.input.load({} if data is None else data, "")
        except TypeMismatch as mismatch:
            raise InvalidPayload(f"{what} does not fit the job {self._name}: {mismatch}") from None
        arguments = self._signature.bind_partial()
        arguments.arguments.update(named)
        arguments.apply_defaults()
        return arguments

    def decode_events(self, payload: bytes) -> list[object]:
        """Decodes the events of a digest.

        One invalid event fails the whole digest, so that a redrive does not run any event twice.
        """
        # A payload that is not a list was enqueued before the job became a digest.
        parts = [payload]
        with contextlib.suppress(TypeMismatch):
            data = _parse_json(payload)
            parts = list(map(_serialize_json, data)) if isinstance(data, list) else parts
        events: list[object] = []
        for at, part in enumerate(parts, 1):
            events += self.decode_arguments(part, f"event {at} of {len(parts)}").arguments.values()
        return events

    def dump_result(self, value: object) -> object:
        """Converts a return value to JSON data, or raises InvalidResult."""
        try:
            return self._codecs.result.dump(value, "")
        except (TypeMismatch, RecursionError) as mismatch:
            raise InvalidResult(
                f"the result does not fit the job {self._name}: {mismatch}"
            ) from None

    def decode_result(self, result: Optional[TaskResult]) -> Any:
        """Decodes a stored result, or raises `TypeMismatch`."""
        if result is not None and result.truncated:
            raise TypeMismatch("", "it was truncated at 64 KiB; store it elsewhere")
        return self._codecs.result.load(_parse_json(result.data if result else b""), "")


def to_content(data: object) -> Content:
    """Serializes the data that `dump_result` has returned."""
    return Content(b"", "") if data is None else Content(_serialize_json(data), JSON)


def _find_item_type(hint: Any) -> Any:
    """Returns a list's item type without exceptions: `list[Receipt | Exception]` gives Receipt."""
    (item,) = get_args(hint)[:1] or (Any,)
    members = get_args(item)
    kept = [one for one in members if not (isinstance(one, type) and BaseException in one.__mro__)]
    return item if len(kept) == len(members) else Union[tuple(kept or [None])]


def _serialize_json(data: object) -> bytes:
    text = json.dumps(data, separators=(",", ":"), ensure_ascii=False)
    # UTF-8 cannot encode a lone surrogate. backslashreplace writes it as a valid JSON escape.
    return text.encode(errors="backslashreplace")


def _parse_json(data: bytes) -> Any:
    try:
        return json.loads(data) if data else None
    except (RecursionError, ValueError) as error:
        raise TypeMismatch("", f"it is not JSON ({error})") from None
