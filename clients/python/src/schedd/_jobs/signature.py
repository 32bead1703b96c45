"""A job's function as a contract: its arguments as a payload, and its return value as a result."""

import contextlib
import inspect
import json
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple, Optional, Union, get_args, get_type_hints

from schedd._content import Content
from schedd._errors import invalid_argument
from schedd._jobs.codecs import Codec, Misfit, codec_for, record
from schedd._outcomes import NonRetryableError
from schedd.models import TaskResult

JSON = "application/json"


class InvalidPayload(NonRetryableError):
    """A task's payload does not fit its job, which no retry would change."""


class InvalidResult(NonRetryableError):
    """A job has returned something else than its annotation says."""


class Codecs(NamedTuple):
    input: Codec
    result: Codec


class Signature:
    """Arguments travel as one object, by name. An item of a batch or digest travels as it is."""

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
        # An annotation may name a class that is defined further down.
        with contextlib.suppress(NameError):
            self.check()

    def check(self) -> None:
        """Raises for an annotation that is unknown, or whose values JSON cannot carry."""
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
            hints.update({key: _item_of(hints[key]) for key in lists})
        codecs = {}
        for key in (*self._parameters, "return"):
            try:
                codecs[key] = codec_for(hints.get(key, Any))
            except TypeError as error:
                raise TypeError(f"job {self._name}: {key}: {error}") from None
        result = codecs.pop("return")
        if self._takes_list:
            return Codecs(next(iter(codecs.values())), result)
        required = [key for key, one in self._parameters.items() if one.default is one.empty]
        return Codecs(record(codecs, required), result)

    def named(self, args: Sequence[object], kwargs: Mapping[str, object]) -> dict[str, object]:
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

    def payload_of(self, named: Mapping[str, object]) -> bytes:
        """Raises INVALID_ARGUMENT. What is left out gets the default that the worker knows."""
        try:
            value = next(iter(named.values())) if self._takes_list else named
            data = self._codecs.input.dump(value, "")
        except Misfit as misfit:
            raise invalid_argument(misfit.path or "item", misfit.why) from None
        return _bytes_of(data) if self._parameters else b""

    def arguments_in(self, payload: bytes, what: str = "the payload") -> inspect.BoundArguments:
        """Raises InvalidPayload."""
        try:
            data = _json_in(payload)
            if self._takes_list:
                named = dict.fromkeys(self._parameters, self._codecs.input.load(data, ""))
            else:
                named = self._codecs.input.load({} if data is None else data, "")
        except Misfit as misfit:
            raise InvalidPayload(f"{what} does not fit the job {self._name}: {misfit}") from None
        arguments = self._signature.bind_partial()
        arguments.arguments.update(named)
        arguments.apply_defaults()
        return arguments

    def events_in(self, payload: bytes) -> list[object]:
        """Of a digest. One that does not fit fails all: after a redrive, none has run twice."""
        # What is no list was enqueued before the job became a digest.
        parts = [payload]
        with contextlib.suppress(Misfit):
            data = _json_in(payload)
            parts = list(map(_bytes_of, data)) if isinstance(data, list) else parts
        events: list[object] = []
        for at, part in enumerate(parts, 1):
            events += self.arguments_in(part, f"event {at} of {len(parts)}").arguments.values()
        return events

    def dump_result(self, value: object) -> object:
        """Raises InvalidResult."""
        try:
            return self._codecs.result.dump(value, "")
        except (Misfit, RecursionError) as misfit:
            raise InvalidResult(f"the result does not fit the job {self._name}: {misfit}") from None

    def result_in(self, result: Optional[TaskResult]) -> Any:
        """Raises Misfit."""
        if result is not None and result.truncated:
            raise Misfit("", "it was truncated at 64 KiB; store it elsewhere")
        return self._codecs.result.load(_json_in(result.data if result else b""), "")


def content_of(data: object) -> Content:
    """The result of a task, for what `dump_result` has returned."""
    return Content(b"", "") if data is None else Content(_bytes_of(data), JSON)


def _item_of(hint: Any) -> Any:
    """Of `list[Receipt | Exception]`, Receipt."""
    (item,) = get_args(hint)[:1] or (Any,)
    members = get_args(item)
    kept = [one for one in members if not (isinstance(one, type) and BaseException in one.__mro__)]
    return item if len(kept) == len(members) else Union[tuple(kept or [None])]


def _bytes_of(data: object) -> bytes:
    text = json.dumps(data, separators=(",", ":"), ensure_ascii=False)
    # Half a surrogate pair becomes the escape that JSON has for it.
    return text.encode(errors="backslashreplace")


def _json_in(data: bytes) -> Any:
    try:
        return json.loads(data) if data else None
    except (RecursionError, ValueError) as error:
        raise Misfit("", f"it is not JSON ({error})") from None
