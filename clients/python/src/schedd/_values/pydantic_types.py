"""The codec of Pydantic's models and constrained types. Pydantic is imported only if one occurs."""

import contextlib
import copy
import dataclasses
import inspect
import json
from collections.abc import Callable, Iterator, Mapping
from typing import Annotated, Any, Literal, get_args, get_origin

from schedd._values.changes import report_change
from schedd._values.codec import Codec, TypeMismatch, join_path
from schedd._values.equality import (
    arrives_equal,
    check_arrival,
    is_collection,
    is_model,
    list_fields,
)
from schedd._values.unset_fields import attach_defaults
from schedd._wire import Json

_EMPTY_FACTORIES = (list, dict, set, frozenset, tuple)


def is_for_pydantic(hint: Any) -> bool:
    """Returns whether `hint` is a Pydantic model or a constrained type such as `PositiveInt`."""
    if get_origin(hint) is Annotated:
        modules = (type(one).__module__.partition(".")[0] for one in hint.__metadata__)
        return any(module in ("pydantic", "annotated_types") for module in modules)
    return hasattr(hint, "__get_pydantic_core_schema__") or hasattr(hint, "__pydantic_validator__")


def build_pydantic_codec(hint: Any, *, omits_unset: bool) -> Codec:
    """Builds the codec of `hint`. With `omits_unset`, fields that were not set arrive as unset.

    A partial update depends on that: `model_dump(exclude_unset=True)` would otherwise overwrite
    stored data with the model's defaults.
    """
    from pydantic import TypeAdapter

    adapter = TypeAdapter(hint)
    # Pydantic has this argument since 2.11.
    can_read_names = "by_name" in inspect.signature(adapter.validate_json).parameters

    def load(data: Any, path: str) -> Any:
        text = json.dumps(data)
        try:
            return _validate(lambda: adapter.validate_json(text), path)
        except TypeMismatch:
            if can_read_names:
                with contextlib.suppress(ValueError):
                    return adapter.validate_json(text, by_name=True)
            raise

    def write(value: Any, path: str, **options: Any) -> Any:
        try:
            return adapter.dump_python(value, mode="json", round_trip=True, **options)
        except ValueError as error:
            raise TypeMismatch(path, str(error)) from error

    def write_checked(value: Any, path: str, check: Callable[[Any], None], omits: bool) -> Any:
        """Returns data whose arrival passes `check`. With `omits`, it leaves out unset fields."""

        def attempt(by_alias: bool) -> Any:
            source = _pin_computed_defaults(value) if omits else value
            data = write(source, path, by_alias=by_alias)
            if omits:
                own = write(source, path, by_alias=by_alias, exclude_unset=True)
                data = attach_defaults(own, data)
            check(load(data, path))
            return data

        try:
            return attempt(by_alias=True)
        except Exception:
            # A model does not read the keys that it writes if a field has a `serialization_alias`
            # or a `validation_alias`. It is then written with the names of its fields.
            with contextlib.suppress(Exception):
                return attempt(by_alias=False)
            raise

    def dump(given: Any, path: str) -> Any:
        value = _validate(lambda: adapter.validate_python(given), path)

        def check(arrived: Any) -> None:
            # A value that is not yet a model, such as a dict, is meant to arrive as what the
            # validation has made of it.
            check_arrival(given if is_model(given) else value, arrived, path)

        try:
            return write_checked(value, path, check, omits_unset)
        except Exception as change:
            report_change(path, change)
            return dump_public_fields(value, path)

    def dump_public_fields(value: Any, path: str) -> Any:
        """Gives up a subclass's fields, excluded fields and private attributes, but nothing else.

        A SecretStr is still refused, because it would arrive as asterisks.
        """

        def check(arrived: Any) -> None:
            check_arrival(adapter.dump_python(value), adapter.dump_python(arrived), path)

        if omits_unset:
            # This fails if a subclass has other defaults, or if the model cannot be copied.
            with contextlib.suppress(Exception):
                return write_checked(value, path, check, True)
        return write_checked(value, path, check, False)

    return Codec(dump, load, lambda defs: _describe(adapter, defs))


def _validate(validate: Callable[[], Any], path: str) -> Any:
    from pydantic import ValidationError

    try:
        return validate()
    except ValidationError as error:
        wrong = error.errors()[0]
        for step in wrong["loc"]:
            path = f"{path}[{step}]" if isinstance(step, int) else join_path(path, step)
        raise TypeMismatch(path, wrong["msg"]) from None


def _pin_computed_defaults(value: Any) -> Any:
    """Returns `value`, or a copy in which the unset fields that must be sent are marked as set."""
    if not any(_list_fields_to_pin(model) for model in _find_models(value)):
        return value
    pinned = copy.deepcopy(value)
    for model in _find_models(pinned):
        model.model_fields_set.update(_list_fields_to_pin(model))
    return pinned


def _list_fields_to_pin(model: Any) -> list[str]:
    """Lists the unset fields that the worker could not fill in with the same value."""

    def can_omit(field: Any, value: object) -> bool:
        if field.default_factory is not None:
            # A factory such as `uuid4` or `date.today` may give the worker another value.
            return field.default_factory in _EMPTY_FACTORIES and not value
        # A Literal with one value tells the models of a union apart.
        is_tag = get_origin(field.annotation) is Literal and len(get_args(field.annotation)) == 1
        return not is_tag and arrives_equal(value, field.default)

    return [
        name
        for name, field in type(model).model_fields.items()
        if name not in model.model_fields_set and not can_omit(field, vars(model).get(name))
    ]


def _find_models(value: Any) -> Iterator[Any]:
    if is_model(value):
        yield value
    if is_model(value) or dataclasses.is_dataclass(type(value)):
        value = list_fields(value)
    if isinstance(value, Mapping):
        value = value.values()
    for item in value if is_collection(value) else ():
        yield from _find_models(item)


def _describe(adapter: Any, defs: Json) -> Json:
    from pydantic.json_schema import GenerateJsonSchema

    class WithoutDefaults(GenerateJsonSchema):
        """A default such as `date.today()` would give each process another schema."""

        def default_schema(self, schema: Any) -> Any:
            return self.generate_inner(schema["schema"])

    def generate(prefix: str) -> tuple[Json, Json]:
        template = f"#/$defs/{prefix}{{model}}"
        schema = adapter.json_schema(ref_template=template, schema_generator=WithoutDefaults)
        return schema, {prefix + name: one for name, one in schema.pop("$defs", {}).items()}

    schema, own = generate("")
    # Another parameter may have a different model of the same name.
    if any(defs.get(name, one) != one for name, one in own.items()):
        schema, own = generate(f"{len(defs)}.")
    defs.update(own)
    return schema
