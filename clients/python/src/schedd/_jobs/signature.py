"""Uses a job's signature to convert its arguments to a payload and its return value to a result.

An argument that does not fit is refused before it is sent. A return value that does not fit is left
out, because it must not turn finished work into a failure (CLIENT-13). A value that fits, but would
arrive changed, is treated in the same way only if the job is strict (CLIENT-26).
"""

import contextlib
import inspect
from annotationlib import Format
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple, Union, get_args

from schedd._callbacks import get_logger
from schedd._content import OMITTED_PREFIX, RESULT_BYTES_MAX, Content, omitted_result
from schedd._errors import invalid_argument
from schedd._jobs.annotations import resolve_annotations
from schedd._jobs.codecs import build_codec
from schedd._jobs.input_form import InputForm
from schedd._jobs.strictness import Strictness
from schedd._outcomes import NonRetryableError
from schedd._values.changes import collect_changes
from schedd._values.codec import Codec, TypeMismatch, add_tag, split_tag
from schedd._values.containers import build_collection_codec, build_record_codec
from schedd._values.json_text import check_json, parse_json, serialize_json
from schedd._values.unions import build_union_codec
from schedd._values.unset_fields import insert_defaults, remove_defaults
from schedd._wire import Json
from schedd.models import TaskResult

JSON = "application/json"
DECORATOR_ADVICE = "; if the job's decorator supplies a parameter, name that in injected=[…]"

logger = get_logger("schedd.worker")


class InvalidPayload(NonRetryableError):
    """A task's payload does not match its job's parameters, so a retry would fail as well."""


class InvalidResult(NonRetryableError):
    """A job needs the result of another job, and that result is missing or cannot be read."""


class Codecs(NamedTuple):
    input: Codec
    result: Codec
    build_input: Callable[[str | None], Codec]
    """Builds a codec like `input` that does not require the named parameter."""


class Signature:
    """Encodes arguments as a JSON object by name. A batch or digest item is encoded on its own.

    `*args` is a list under its own name, and `**kwargs` are further members of the object.
    """

    def __init__(
        self,
        name: str,
        function: Callable[..., Any],
        *,
        is_batch: bool,
        is_digest: bool = False,
        strict: bool | None = None,
        injected: Sequence[str] = (),
    ) -> None:
        self.strictness = Strictness(name, strict)
        self.sends_defaults = False
        """Is set if the worker may be in another language. See `unset_fields.py`."""
        self.name = name
        self._function = function
        self.takes_list = is_batch or is_digest
        self._returns_list = is_batch
        whole = _read_signature(function)
        self._signature = _drop_parameters(whole, injected)
        self._after_injected = _list_after_injected(whole, injected)
        self._decorator_advice = DECORATOR_ADVICE if hasattr(function, "__wrapped__") else ""
        self.parameters = self._signature.parameters
        kinds = {one.kind: key for key, one in self.parameters.items()}
        self._var_positional = kinds.get(inspect.Parameter.VAR_POSITIONAL)
        self._var_keyword = kinds.get(inspect.Parameter.VAR_KEYWORD)
        is_variadic = self._var_positional or self._var_keyword
        if self.takes_list and (len(self.parameters) != 1 or is_variadic):
            raise TypeError(f"job {name}: it needs one parameter, the list of its items")
        self._has_warned = False
        # These codecs only check the annotations, and are not kept. An annotation may name a class
        # that is defined later in the module, and that would count as Any for good. Pydantic raises
        # NameError for such a class. A lazy import raises ImportError while its module is still
        # being imported, as when the models import their jobs.
        with contextlib.suppress(NameError, ImportError):
            self._build_codecs()

    def check(self) -> None:
        """Raises if JSON cannot represent the type of an annotation."""
        _ = self._codecs

    @cached_property
    def _codecs(self) -> Codecs:
        return self._build_codecs()

    def _build_codecs(self) -> Codecs:
        hints = resolve_annotations(self._function)
        if self.takes_list:
            lists = [key for key in hints if key != "return" or self._returns_list]
            hints.update({key: _find_item_type(hints[key]) for key in lists})
        codecs = {key: self._build_codec(key, hints.get(key, Any)) for key in self.parameters}
        result = self._build_codec("return", hints.get("return", Any))
        if self.takes_list:
            (item,) = codecs.values()
            return Codecs(item, result, lambda _: item)
        others = codecs.pop(self._var_keyword or "", None)
        if self._var_positional:
            rest = codecs[self._var_positional]
            codecs[self._var_positional] = build_collection_codec(tuple, rest)
        required = [key for key in codecs if key != self._var_positional and self._is_needed(key)]

        def build_input(missing: str | None) -> Codec:
            return build_record_codec(codecs, [key for key in required if key != missing], others)

        return Codecs(build_input(None), result, build_input)

    def _is_needed(self, key: str) -> bool:
        return self.parameters[key].default is inspect.Parameter.empty

    def _build_codec(self, key: str, hint: Any) -> Codec:
        try:
            return build_codec(hint, is_result=key == "return")
        except TypeError as error:
            if key == "return" or self._is_needed(key):
                advice = "" if key == "return" else self._decorator_advice
                raise TypeError(f"job {self.name}: {key}: {error}{advice}") from None
            # A parameter such as a callback can still be used in direct calls of the function.
            return _build_refusing_codec(str(error), self.parameters[key].default is None)

    def build_input_schema(self) -> Json | None:
        """Returns the JSON Schema of a payload, or None if a type cannot be described."""
        return _build_schema(self._codecs.input)

    @cached_property
    def form(self) -> InputForm:
        return InputForm(self.build_input_schema())

    def find_ignored_field(self, payload: bytes, *, is_digest: bool) -> str | None:
        """Returns the path of the first field of a valid payload that decoding would ignore."""
        data = self._parse_payload(payload)
        inputs = data if is_digest and isinstance(data, list) else [data]
        return next(filter(None, map(self.form.find_ignored_field, inputs)), None)

    def name_arguments(
        self, args: Sequence[object], kwargs: Mapping[str, object]
    ) -> dict[str, object]:
        by_position = (inspect.Parameter.POSITIONAL_ONLY, inspect.Parameter.POSITIONAL_OR_KEYWORD)
        names = [key for key, one in self.parameters.items() if one.kind in by_position]
        named = dict(zip(names, args, strict=False))
        if len(args) > len(names):
            if self._var_positional is None:
                why = f"the job {self.name} takes {len(names)} by position, not {len(args)}"
                raise invalid_argument("arguments", why)
            named[self._var_positional] = args[len(names) :]
        for key in named.keys() & kwargs.keys():
            raise invalid_argument(key, f"is given twice{self._decorator_advice}")
        for key in kwargs.keys() & self.parameters.keys():
            # Python would put such a keyword into `**kwargs`, but in a payload its name is taken.
            is_nameless = self.parameters[key].kind == inspect.Parameter.POSITIONAL_ONLY
            if key == self._var_positional or (is_nameless and self._var_keyword):
                raise invalid_argument(key, "cannot be a keyword: give it by position")
        if self.takes_list and (kwargs or not args):
            raise invalid_argument("arguments", f"the job {self.name} takes one item, by position")
        return {**named, **kwargs}

    def encode_payload(self, named: Mapping[str, object], missing: str | None = None) -> bytes:
        """Encodes arguments, or raises INVALID_ARGUMENT. The worker fills in omitted defaults.

        `missing` names a parameter that need not be given, because a chain supplies it later.
        """
        codec = self._codecs.input if missing is None else self._codecs.build_input(missing)
        value = next(iter(named.values())) if self.takes_list else named
        whole = "item" if self.takes_list else "arguments"
        try:
            data, payload = self._dump(codec, value, "INPUT_CHANGES", whole)
        except TypeMismatch as mismatch:
            is_missing = mismatch.path in self.parameters and mismatch.path not in named
            why = mismatch.why + (self._decorator_advice if is_missing else "")
            raise invalid_argument(mismatch.path or whole, why) from mismatch.__cause__
        if self.sends_defaults:
            insert_defaults(data)
            payload = serialize_json(data)
        return payload if self.parameters else b""

    def _dump(self, codec: Codec, value: object, code: str, whole: str) -> tuple[Any, bytes]:
        """Returns a value's data and its JSON. Whatever goes wrong is raised as a `TypeMismatch`.

        A warning about a change has the given `code`, and calls the value itself `whole`.
        """
        changes: list[TypeMismatch] = []
        try:
            with collect_changes(None if self.strictness.is_strict else changes):
                data = codec.dump(value, "")
                text = check_json(data)
        except TypeMismatch:
            raise
        except RecursionError:
            raise TypeMismatch("", "contains itself, or is nested too deeply") from None
        except Exception as error:
            # Reading a value runs the user's code: properties, validators and comparisons.
            raise TypeMismatch("", f"reading it has raised {type(error).__name__}") from error
        if changes:
            self.strictness.warn_or_refuse(code, changes[0].path or whole, changes[0].why)
        return data, text

    def _parse_payload(self, payload: bytes) -> Any:
        data = parse_json(payload)
        if isinstance(data, dict) and not self.takes_list:
            remove_defaults(data)
        return data

    def change_payload(self, payload: bytes, changes: Mapping[str, object]) -> bytes:
        """Replaces some arguments in a payload that fits. Omitted ones stay omitted."""
        named = self._codecs.input.load(self._parse_payload(payload) or {}, "")
        return self.encode_payload({**named, **changes})

    def flatten(self, arguments: inspect.BoundArguments) -> dict[str, Any]:
        """Returns the arguments by name, with the members of `**kwargs` among them."""
        named = dict(arguments.arguments)
        rest = named.pop(self._var_keyword or "", {})
        return {**named, **rest}

    def arrange_call(
        self, args: tuple[Any, ...], kwargs: Mapping[str, Any]
    ) -> tuple[tuple[Any, ...], Mapping[str, Any]]:
        """Turns the positional arguments after an injected parameter into keywords.

        The call then works whether the decorator injects by position or by keyword.
        """
        kept = len(args) - len(self._after_injected)
        return args[:kept], {**dict(zip(self._after_injected, args[kept:], strict=False)), **kwargs}

    def decode_arguments(self, payload: bytes, what: str = "the payload") -> inspect.BoundArguments:
        """Decodes a payload to the job's arguments, or raises InvalidPayload."""
        try:
            data = self._parse_payload(payload)
            if self.takes_list:
                named = dict.fromkeys(self.parameters, self._codecs.input.load(data, ""))
            else:
                named = self._codecs.input.load({} if data is None else data, "")
        except (TypeMismatch, RecursionError) as mismatch:
            raise InvalidPayload(f"{what} does not fit the job {self.name}: {mismatch}") from None
        return self._bind(named)

    def decode_raw_arguments(self, payload: bytes) -> inspect.BoundArguments:
        """Returns the JSON values of a payload that does not fit, and None for missing ones."""
        data = None
        with contextlib.suppress(TypeMismatch):
            data = self._parse_payload(payload)
        if self.takes_list:
            return self._bind(dict.fromkeys(self.parameters, data))
        named = dict(data) if isinstance(data, dict) else {}
        if self._var_positional and not isinstance(named.get(self._var_positional), list):
            named[self._var_positional] = []
        needed = (key for key in self.parameters if key != self._var_keyword)
        return self._bind({**dict.fromkeys(filter(self._is_needed, needed)), **named})

    def _bind(self, named: Mapping[str, Any]) -> inspect.BoundArguments:
        own = self.parameters.keys() - {self._var_keyword}
        arguments = self._signature.bind_partial()
        arguments.arguments.update({key: one for key, one in named.items() if key in own})
        if self._var_keyword:
            rest = {key: one for key, one in named.items() if key not in own}
            arguments.arguments[self._var_keyword] = rest
        arguments.apply_defaults()
        return arguments

    def decode_events(self, payload: bytes) -> list[object]:
        """Decodes the events of a digest.

        One invalid event fails the whole digest, so that a redrive does not run any event twice.
        """
        # A payload that is not a list was enqueued before the job became a digest.
        parts = [payload]
        with contextlib.suppress(TypeMismatch):
            data = parse_json(payload)
            parts = list(map(serialize_json, data)) if isinstance(data, list) else parts
        events: list[object] = []
        for at, part in enumerate(parts, 1):
            events += self.decode_arguments(part, f"event {at} of {len(parts)}").arguments.values()
        return events

    def dump_result(self, value: object) -> object:
        """Converts a return value to JSON data. It never raises.

        A value that cannot be stored becomes a marker for `to_content`. The marker is JSON as well,
        so that the store of a job with `once` can keep it.
        """
        try:
            data, text = self._dump(self._codecs.result, value, "RESULT_CHANGES", "result")
        except TypeMismatch as mismatch:
            self._warn_once(str(mismatch))
            return add_tag("omitted", str(mismatch))
        if len(text) > RESULT_BYTES_MAX:
            self._warn_once(f"it has {len(text)} bytes, and at most {RESULT_BYTES_MAX} are stored")
        return data

    def _warn_once(self, why: str) -> None:
        if not self._has_warned:
            self._has_warned = True
            text = "the job %s has completed, but nobody can read its result: %s"
            logger.warning(text, self.name, why)

    def decode_result(self, result: TaskResult | None) -> Any:
        """Decodes a stored result, or raises `TypeMismatch`."""
        if result is not None and result.truncated:
            note = result.data.decode(errors="replace")
            if note.startswith(OMITTED_PREFIX):
                raise TypeMismatch("", f"its result was left out: {note[len(OMITTED_PREFIX) :]}")
            raise TypeMismatch("", "it was truncated at 64 KiB; store it elsewhere")
        return self._codecs.result.load(parse_json(result.data if result else b""), "")


def to_content(data: object) -> Content:
    """Serializes the data that `dump_result` has returned."""
    tag, why = split_tag(data)
    if tag == "omitted":
        return omitted_result(str(why))
    return Content(b"", "") if data is None else Content(serialize_json(data), JSON)


def _read_signature(function: Callable[..., Any]) -> inspect.Signature:
    # By default this would evaluate the annotations, which may name classes defined later.
    return inspect.signature(function, annotation_format=Format.FORWARDREF)


def _drop_parameters(signature: inspect.Signature, injected: Sequence[str]) -> inspect.Signature:
    if isinstance(injected, str) or not set(injected) <= signature.parameters.keys():
        known = ", ".join(signature.parameters) or "none"
        raise invalid_argument(
            "injected", f"give a list of the job's parameters; there are: {known}"
        )
    kept = [one for key, one in signature.parameters.items() if key not in injected]
    return signature.replace(parameters=kept)


def _list_after_injected(signature: inspect.Signature, injected: Sequence[str]) -> list[str]:
    """Lists the parameters that follow an injected one, and take a position or a keyword."""
    names: list[str] = []
    is_after = False
    for key, one in signature.parameters.items():
        if key in injected:
            is_after = True
        elif one.kind == inspect.Parameter.VAR_POSITIONAL:
            # Python can fill `*args` only if everything before it is passed by position.
            return []
        elif is_after and one.kind == inspect.Parameter.POSITIONAL_OR_KEYWORD:
            names.append(key)
    return names


def _build_refusing_codec(why: str, is_optional: bool) -> Codec:
    def refuse(_: object, path: str) -> None:
        raise TypeMismatch(path, why)

    return build_union_codec([Codec(refuse, refuse, lambda _: {"not": {}})], is_optional)


def _build_schema(codec: Codec) -> Json | None:
    defs: Json = {}
    try:
        schema = {**codec.describe(defs), **({"$defs": defs} if defs else {})}
        check_json(schema)
    except Exception:
        # Pydantic cannot describe every type that it can validate. The job works without a schema.
        return None
    return schema


def _find_item_type(hint: Any) -> Any:
    """Returns a list's item type without exceptions: `list[Receipt | Exception]` gives Receipt."""
    (item,) = get_args(hint)[:1] or (Any,)
    members = get_args(item)
    kept = [one for one in members if not (isinstance(one, type) and BaseException in one.__mro__)]
    return item if len(kept) == len(members) else Union[*kept or [None]]
