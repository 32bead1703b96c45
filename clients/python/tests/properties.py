"""Generates annotations and values, and checks the two promises that jobs make about them.

An argument arrives equal or is refused at `enqueue`. A return value never fails its job. The
variable SEED chooses the examples, and EXAMPLES how many each test gets. With SHRINK set, a
failing example is also made smaller, which can take minutes.
"""

import dataclasses
import enum
import functools
import json
import logging
import os
import unittest
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any, Literal, NamedTuple, Optional, TypedDict, Union
from uuid import UUID
from zoneinfo import ZoneInfo

import jsonschema
import pydantic
from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

from schedd import App, SchedulerError
from schedd._content import RESULT_BYTES_MAX, encode_result
from schedd._jobs.codecs import TypeMismatch
from schedd._jobs.signature import Signature, to_content
from schedd.models import TaskResult
from schedd.receiver import MemoryStore
from schedd.testing import TestCluster

SEED = int(os.environ.get("SEED", "1"))
EXAMPLES = int(os.environ.get("EXAMPLES", "300"))

settings.register_profile(
    "schedd",
    max_examples=EXAMPLES,
    database=None,
    deadline=None,
    phases=[Phase.generate, Phase.shrink] if "SHRINK" in os.environ else [Phase.generate],
    suppress_health_check=list(HealthCheck),
)
settings.load_profile("schedd")
logging.getLogger("schedd").addHandler(logging.NullHandler())


class Typed(NamedTuple):
    """An annotation with its values. `is_plain` says that none of them may be refused."""

    hint: Any
    values: st.SearchStrategy[Any]
    is_plain: bool = True


class Plan(enum.Enum):
    FREE = "free"
    PRO = 2


class Right(enum.Flag):
    READ = 1
    WRITE = 4


def subscript(generic: Any, *arguments: Any) -> Any:
    return generic[arguments if len(arguments) > 1 else arguments[0]]


ZONES = st.sampled_from([UTC, timezone(-timedelta(hours=3.5)), ZoneInfo("Europe/Berlin")])
REPEATED_HOUR = datetime(2030, 10, 27, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin"))
# Some of these texts look like the JSON of other types.
TEXTS = st.text(max_size=5) | st.sampled_from(
    ["1", "free", "90s", "abcd", "2030-01-31", str(UUID(int=1)), "$schedd:uuid", "$schedd:omitted"]
)
UNTYPED_SCALARS = [
    Typed(str, TEXTS),
    Typed(int, st.integers()),
    Typed(bool, st.booleans()),
    Typed(float, st.floats(allow_nan=False, allow_infinity=False)),
    Typed(UUID, st.uuids()),
    Typed(Decimal, st.decimals(allow_nan=False, allow_infinity=False)),
    Typed(datetime, st.datetimes(timezones=ZONES) | st.just(REPEATED_HOUR)),
    Typed(date, st.dates()),
    Typed(time, st.times(timezones=st.sampled_from([None, UTC]))),
    Typed(timedelta, st.timedeltas()),
    Typed(bytes, st.binary(max_size=5)),
    Typed(Path, TEXTS.map(Path)),
]
SCALARS = [
    *UNTYPED_SCALARS,
    Typed(Plan, st.sampled_from(Plan)),
    Typed(Right, st.sampled_from([Right(bits) for bits in (0, 1, 4, 5)])),
    Typed(Literal["a", 1, True], st.sampled_from(["a", 1, True])),
]
ANY_SCALAR = st.one_of(st.none(), *(one.values for one in UNTYPED_SCALARS))
KEYS = ANY_SCALAR | st.tuples(ANY_SCALAR) | st.frozensets(ANY_SCALAR, max_size=2)
UNTYPED = st.recursive(
    ANY_SCALAR | st.sets(KEYS, max_size=2),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS | KEYS, inner, max_size=3),
    max_leaves=5,
)


class Hostile:
    def __eq__(self, _: object) -> bool:
        raise OSError

    def __repr__(self) -> str:
        return "Hostile()"


def build_cycle() -> list[object]:
    cycle: list[object] = []
    cycle.append(cycle)
    return cycle


TROUBLE = st.one_of(
    st.sampled_from([float("nan"), float("inf"), Decimal("sNaN"), 1j, print, Plan.PRO, Right(5)]),
    st.sampled_from(["\ud800", "\ud83d" + chr(0xDE00), "x" * 70_000, {"$schedd:omitted": "a"}]),
    *map(st.builds, [Hostile, build_cycle, lambda: iter([1]), lambda: 10**5000]),
    st.datetimes(),
)
ANYTHING = st.one_of(
    UNTYPED, TROUBLE, st.lists(TROUBLE, max_size=2), st.dictionaries(TEXTS, TROUBLE, max_size=2)
)


def build_list(kind: Any, item: Typed) -> Typed:
    return Typed(subscript(kind, item.hint), st.lists(item.values, max_size=3), item.is_plain)


def build_set(item: Typed) -> Typed:
    return Typed(subscript(set, item.hint), st.sets(item.values, max_size=3))


def build_dict(kind: Any, key: Typed, item: Typed) -> Typed:
    values = st.dictionaries(key.values, item.values, max_size=3)
    return Typed(subscript(kind, key.hint, item.hint), values, item.is_plain)


def build_optional(item: Typed) -> Typed:
    return Typed(subscript(Optional, item.hint), st.none() | item.values, item.is_plain)


def build_union(a: Typed, b: Typed) -> Typed:
    is_plain = a in UNTYPED_SCALARS and b in UNTYPED_SCALARS
    return Typed(subscript(Union, a.hint, b.hint), a.values | b.values, is_plain)


def build_record(form: str, a: Typed, b: Typed) -> Typed:
    hints, is_plain = {"a": a.hint, "b": b.hint}, a.is_plain and b.is_plain
    both = st.fixed_dictionaries({"a": a.values, "b": b.values})
    some = st.fixed_dictionaries({}, optional={"a": a.values, "b": b.values})
    makers: dict[str, Any] = {"TypedDict": TypedDict, "NamedTuple": NamedTuple}
    if form == "tuple":
        return Typed(subscript(tuple, a.hint, b.hint), st.tuples(a.values, b.values), is_plain)
    if form == "TypedDict":
        return Typed(makers[form]("Record", hints, total=False), some, is_plain)
    if form == "model":
        fields: Any = {key: (subscript(Optional, one), None) for key, one in hints.items()}
        model = pydantic.create_model("Model", **fields)
        child = pydantic.create_model("Child", __base__=model, c=(int, 1))
        kinds = st.sampled_from([model, model, child])
        # What Pydantic's own JSON can carry is not our promise, so these may be refused.
        return Typed(
            model, st.builds(lambda kind, x: kind.model_construct(**x), kinds, some), False
        )
    kind = makers.get(form, dataclasses.make_dataclass)("Record", list(hints.items()))
    return Typed(kind, both.map(lambda fields: kind(**fields)), is_plain)


def extend_types(inner: st.SearchStrategy[Typed]) -> st.SearchStrategy[Typed]:
    scalars = st.sampled_from(SCALARS)
    forms = st.sampled_from(["tuple", "TypedDict", "NamedTuple", "dataclass", "model"])
    return st.one_of(
        st.builds(build_list, st.sampled_from([list, Sequence, Iterable]), inner),
        st.builds(build_set, scalars),
        st.builds(build_dict, st.sampled_from([dict, Mapping]), scalars, inner),
        st.builds(build_optional, inner),
        st.builds(build_union, inner, inner),
        st.builds(build_record, forms, inner, inner),
        st.builds(build_record, forms, inner, inner),
    )


TYPES = st.recursive(st.sampled_from([*SCALARS, Typed(Any, UNTYPED)]), extend_types, max_leaves=4)


def normalize(value: Any) -> Any:
    """Returns a form in which `==` is the manual's equality. It shares no code with the client."""
    if isinstance(value, pydantic.BaseModel):
        return (type(value), frozenset(value.model_fields_set), normalize(dict(value)))
    if dataclasses.is_dataclass(value):
        return (type(value), normalize(vars(value)))
    if isinstance(value, Mapping):
        return ("dict", frozenset((normalize(key), normalize(one)) for key, one in value.items()))
    if isinstance(value, (set, frozenset)):
        return ("set", frozenset(map(normalize, value)))
    if isinstance(value, (list, tuple)):
        return ("list", tuple(map(normalize, value)))
    if isinstance(value, datetime) and value.tzinfo:
        return ("time", value - datetime(2000, 1, 1, tzinfo=timezone(timedelta(seconds=1))))
    return value


def has_set(value: Any) -> bool:
    return "'set'" in repr(normalize(value))


def build_signature(hint: Any) -> Signature:
    def job(value: Any) -> None: ...

    job.__annotations__ = {"value": hint, "return": hint}
    return Signature("job", job, is_batch=False, strict=True)


def read_back(signature: Signature, value: object) -> Any:
    """Takes a return value through the steps of a worker, of a `once` store and of a handle."""
    stored = json.loads(json.dumps(signature.dump_result(value), allow_nan=False))
    data, _, truncated = encode_result(to_content(stored))
    assert len(data) <= RESULT_BYTES_MAX
    return signature.decode_result(TaskResult(data=data, truncated=truncated))


class ValuesTest(unittest.TestCase):
    @seed(SEED)
    @given(TYPES, st.data())
    def test_a_value_of_its_type_arrives_equal(self, typed: Typed, data: st.DataObject) -> None:
        signature, value = build_signature(typed.hint), data.draw(typed.values)
        try:
            payload = signature.encode_payload({"value": value})
        except SchedulerError:
            if typed.is_plain:
                raise
            return
        (arrived,) = signature.decode_arguments(payload).args
        if typed.is_plain or not has_set(value):
            self.assertEqual(normalize(arrived), normalize(value))
        schema = signature.build_input_schema()
        if typed.is_plain:
            self.assertEqual(normalize(read_back(signature, value)), normalize(value))
        # The schema of a typed dict leaves out the escape for a key that looks like a tag.
        if typed.is_plain and b'[["$schedd:' not in payload:
            jsonschema.validate(json.loads(payload), schema, jsonschema.Draft202012Validator)

    @seed(SEED)
    @given(TYPES, TYPES.flatmap(lambda other: other.values) | ANYTHING)
    def test_any_value_arrives_equal_or_is_refused(self, typed: Typed, value: Any) -> None:
        signature = build_signature(typed.hint)
        try:
            payload = signature.encode_payload({"value": value})
        except SchedulerError as error:
            self.assertEqual(error.code, "INVALID_ARGUMENT")
            return
        (arrived,) = signature.decode_arguments(payload).args
        # An annotation may turn a set into a list or a list into a set, and a dict into a model.
        if "Model" not in repr(normalize(arrived)) and has_set(value) == has_set(arrived):
            self.assertEqual(normalize(arrived), normalize(value))

    @seed(SEED)
    @given(ANYTHING)
    def test_a_value_without_an_annotation_arrives_equal_or_is_refused(self, value: Any) -> None:
        signature = build_signature(Any)
        try:
            payload = signature.encode_payload({"value": value})
        except SchedulerError:
            return
        self.assertEqual(normalize(signature.decode_arguments(payload).args), normalize([value]))

    @seed(SEED)
    @given(TYPES, ANYTHING)
    def test_any_result_is_stored_or_left_out(self, typed: Typed, value: Any) -> None:
        try:
            read_back(build_signature(typed.hint), value)
        except TypeMismatch as mismatch:
            self.assertRegex(str(mismatch), "^its result was left out|^it was truncated")

    def test_a_job_completes_once_whatever_it_returns(self) -> None:
        app, returned = App("results", store=MemoryStore()), list[Any]()

        def run() -> Any:
            return returned.pop()

        def run_typed() -> dict[str, int]:
            return run()  # type: ignore[no-any-return]

        jobs: list[Any] = [app.job(run), app.job(name="once", once=True)(run), app.job(run_typed)]
        batch = app.batch_job(name="batch", size=1, wait="1s")(lambda _: [run()])
        starts = [*(job.enqueue for job in jobs), functools.partial(batch.enqueue, 0)]

        @seed(SEED)
        @settings(max_examples=EXAMPLES // 8)
        @given(st.integers(0, len(starts) - 1), ANYTHING)
        def check(which: int, value: Any) -> None:
            returned[:] = [value]
            handle = starts[which]()
            cluster.advance()
            task = cluster.client.tasks.get(handle.id)
            self.assertEqual((task.state, task.attempt_count), ("COMPLETED", 1))

        with TestCluster(allow_errors=()) as cluster:
            cluster.run(app)
            check()
