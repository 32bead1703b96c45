"""Examples of the arguments and results of jobs. `properties.py` generates many more."""

import decimal
import enum
import importlib.util
import json
import sys
import tempfile
import unittest
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, NewType, TypedDict
from unittest import mock
from uuid import UUID, uuid4

from schedd import App, InvalidPayload, Job, SchedulerError
from schedd._content import encode_result
from schedd._jobs.codecs import TypeMismatch
from schedd._jobs.signature import to_content
from schedd.models import TaskResult

if TYPE_CHECKING:
    from collections.abc import Collection
    from typing import NotRequired

ID = UUID(int=7)
Cents = NewType("Cents", int)


class Plan(enum.Enum):
    FREE = "free"
    PRO = "pro"


@dataclass
class Line:
    cents: int
    parts: list[Line] = field(default_factory=list)


class Address(TypedDict):
    city: str


def job_taking(hint: Any) -> Job[..., None]:
    def take(value: Any) -> None: ...

    take.__annotations__["value"] = hint
    return App("test").job(strict=True)(take)


def encode_payload(job: Job[..., Any], *args: object, **kwargs: object) -> Any:
    return job.prepare(*args, **kwargs).fields["payload"]


def decode_arguments(job: Job[..., Any], payload: bytes) -> dict[str, Any]:
    return dict(job._definition.signature.decode_arguments(payload).arguments)


@App("test").job
def take_unknown(ids: Collection[UUID], later: Later) -> Collection[UUID]:
    return ids


@dataclass
class Later:
    plan: Plan
    ids: Collection[UUID]


class Filter(TypedDict):
    plan: Plan
    ids: NotRequired[Collection[UUID]]


class UnknownNamesTest(unittest.TestCase):
    def test_a_key_with_an_unknown_type_is_not_demanded(self) -> None:
        def take(where: Filter) -> None: ...

        job, given = App("test").job(take), {"where": {"plan": Plan.PRO}}
        self.assertEqual(decode_arguments(job, encode_payload(job, **given)), given)
        self.assertRaisesRegex(SchedulerError, "plan", encode_payload, job, {"ids": [ID]})

    def test_only_an_annotation_with_an_unknown_name_counts_as_missing(self) -> None:
        given: dict[str, Any] = {"ids": [ID], "later": Later(Plan.PRO, {ID})}
        arrived = decode_arguments(take_unknown, encode_payload(take_unknown, **given))
        self.assertEqual(arrived, given)
        signature = take_unknown._definition.signature
        stored = TaskResult(data=to_content(signature.dump_result([ID])).data)
        self.assertEqual(signature.decode_result(stored), [ID])
        with self.assertRaisesRegex(SchedulerError, r"ids\[0\]: .*outside TYPE_CHECKING"):
            encode_payload(take_unknown, [Line(1)], given["later"])

    def test_an_unknown_name_needs_no_quotes(self) -> None:
        def take(ids: Collection[UUID] | None, plan: Plan) -> None: ...

        job = App("test").job(take)
        arrived = decode_arguments(job, encode_payload(job, [ID], Plan.PRO))
        self.assertEqual(arrived, {"ids": [ID], "plan": Plan.PRO})

    def test_a_type_may_be_imported_lazily_from_a_module_that_imports_the_job(self) -> None:
        sources = {
            "shop_models": "import enum, shop_jobs\nclass Size(enum.Enum):\n  BIG = 'big'",
            "shop_jobs": "import schedd\nlazy from shop_models import Size\n"
            "@schedd.App('shop').job\ndef ship(size: Size): ...",
        }
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name, source in sources.items():
            Path(folder, f"{name}.py").write_text(source)
            self.addCleanup(sys.modules.pop, name, None)
        with mock.patch.object(sys, "path", [folder, *sys.path]):
            models = importlib.import_module("shop_models")
        job, size = models.shop_jobs.ship, models.Size.BIG
        self.assertEqual(decode_arguments(job, encode_payload(job, size)), {"size": size})


class Refund(TypedDict):
    city: str
    cents: int


@dataclass
class Discount(Line):
    reason: str = ""


@dataclass
class Doubled:
    cents: int

    def __post_init__(self) -> None:
        self.cents *= 2


@dataclass
class Stamped:
    stamp: UUID = field(init=False, default_factory=uuid4)


class Right(enum.Flag):
    READ = 1
    WRITE = 2


class Point(NamedTuple):
    x: int
    y: UUID


class Reminder(TypedDict):
    due: datetime
    seen: str


def define_job(source: str) -> Job[..., Any]:
    """Runs code that not every version of Python can compile, and returns its job `take`."""
    module: Any = type(sys)("example")
    sys.modules["example"] = module
    module.app = App("test")
    exec(source, vars(module))
    job: Job[..., Any] = module.take
    return job


class ArgumentsTest(unittest.TestCase):
    def test_what_would_arrive_as_something_else_is_refused(self) -> None:
        cases: list[tuple[Any, object]] = [
            (Address | Refund, {"city": "Oslo", "cents": 1}),
            (list[str] | list[UUID], [ID]),
            (Line, Discount(1, reason="late")),
            (Doubled, Doubled(1)),
            (Stamped, Stamped()),
            (set[int] | list[int], [2, 1, 1]),
            (Iterable[int], iter([1])),
        ]
        for hint, value in cases:
            with self.subTest(hint), self.assertRaisesRegex(SchedulerError, "value"):
                encode_payload(job_taking(hint), value)

    def test_values_arrive_as_they_were_given(self) -> None:
        cases: list[tuple[Any, object, object]] = [
            (UUID, ID, "00000000-0000-0000-0000-000000000007"),
            (Decimal, Decimal("0.00000010"), "0.00000010"),
            (date, date(2030, 1, 31), "2030-01-31"),
            (time, time(9, 30), "09:30:00"),
            (datetime, datetime(2030, 1, 1, tzinfo=UTC), "2030-01-01T00:00:00+00:00"),
            (timedelta, timedelta(seconds=1.5), "1.5s"),
            (bytes, b"\xff", "/w=="),
            (str, "\ud800é", "\ud800é"),
            (Plan, Plan.PRO, "pro"),
            (Literal["a", 1], 1, 1),
            (Cents, 5, 5),
            (UUID | None, None, None),
            (int | date, date(2030, 1, 31), "2030-01-31"),
            (Line, Line(1, [Line(2)]), {"cents": 1, "parts": [{"cents": 2, "parts": []}]}),
            (Address, {"city": "Oslo"}, {"city": "Oslo"}),
            (dict[int, Plan], {1: Plan.FREE}, {"1": "free"}),
            (set[str], {"b", "a"}, ["a", "b"]),
            (tuple[int, Plan], (1, Plan.PRO), [1, "pro"]),
            (tuple[int, ...], (1, 2, 3), [1, 2, 3]),
            (Any, {"a": [1.5, None]}, {"a": [1.5, None]}),
            (Path, Path("a/b"), "a/b"),
            (Iterable[UUID], [ID], [str(ID)]),
            (Right, Right.READ | Right.WRITE, 3),
            (Point, Point(1, ID), [1, str(ID)]),
            (Decimal, Decimal("1E+999999999"), "1E+999999999"),
            (str | Path, "a", "a"),
            (str | Path, Path("a"), {"$schedd:path": "a"}),
            (UUID | str, str(ID), {"$schedd:str": str(ID)}),
            (Callable[[], None] | int, 1, 1),
            (Any, [ID], [{"$schedd:uuid": str(ID)}]),
            (Any, {(1, 2)}, {"$schedd:set": [[1, 2]]}),
            (dict, {7: 2}, {"$schedd:dict": [[7, 2]]}),
            (Any, {"$schedd:uuid": 1}, {"$schedd:dict": [["$schedd:uuid", 1]]}),
            (
                Address | Reminder,
                {"due": datetime(2035, 1, 31, tzinfo=UTC), "seen": "2035-01-01T00:00Z"},
                {"due": "2035-01-31T00:00:00+00:00", "seen": "2035-01-01T00:00Z"},
            ),
        ]
        for hint, value, data in cases:
            with self.subTest(hint=hint):
                job = job_taking(hint)
                payload = encode_payload(job, value)
                self.assertEqual(json.loads(payload), {"value": data})
                self.assertEqual(decode_arguments(job, payload), {"value": value})

    def test_a_wrong_value_is_refused_by_its_path(self) -> None:
        wrong: Any = "2"
        cases: list[tuple[Any, object, str]] = [
            (int, True, "value: must be int, not bool"),
            (float, float("nan"), "value: is nan"),
            (UUID, str(ID), "value: must be UUID, not str"),
            (Decimal, Decimal("NaN"), "value: must be a finite"),
            (datetime, datetime.fromisoformat("2030-01-01"), "value: must be .* with a zone"),
            (date, datetime.now(UTC), "value: must be a date without a time"),
            (Plan, "pro", "value: must be one of"),
            (list[str], "abc", "value: must be a list, not str"),
            (Line, Line(1, [Line(wrong)]), r"value.parts\[0\].cents: must be int, not str"),
            (Address, {"town": "Oslo"}, "value.town: is unknown"),
            (str | Plan, Plan.PRO, "value: would arrive as str"),
            (Any, {"id": 1j}, "value.id: is complex, which JSON lacks"),
            (Any, json.loads("[" * 151 + "]" * 151), "more than 150 levels"),
            (str, "\ud83d" + chr(0xDE00), "two surrogates"),
            (list[int], range(10**12), "more than .* items"),
        ]
        for hint, value, message in cases:
            with self.subTest(hint=hint), self.assertRaisesRegex(SchedulerError, message):
                job_taking(hint).prepare(value)

    def test_a_payload_with_an_impossible_value_does_not_roll_over(self) -> None:
        cases: list[tuple[Any, object]] = [
            (date, "2035-02-31"),
            (datetime, "2035-02-31T00:00:00Z"),
            (datetime, "2035-01-31T24:00:00Z"),
            (datetime, "2035-01-31T00:00:00+00:99"),
            (time, "24:00"),
            (Right, -1),
            (Right, 4),
            (dict[int, int], {"1": 1, "01": 2}),
            (Any, {"$schedd:newer": 1}),
        ]
        for hint, data in cases:
            with self.subTest(data), self.assertRaises(InvalidPayload):
                decode_arguments(job_taking(hint), json.dumps({"value": data}).encode())

    def test_a_parameter_can_get_its_annotation_while_jobs_wait(self) -> None:
        payload = encode_payload(job_taking(Any), {ID})
        self.assertEqual(decode_arguments(job_taking(set[UUID]), payload), {"value": {ID}})

    def test_a_low_decimal_precision_does_not_round_durations(self) -> None:
        job, span = job_taking(timedelta), timedelta(seconds=123456.5)
        with decimal.localcontext(decimal.Context(prec=3)):
            self.assertEqual(decode_arguments(job, encode_payload(job, span)), {"value": span})

    def test_variadic_parameters_and_defaults_that_cannot_travel(self) -> None:
        @App("test").job
        def mail(
            to: str, /, *copies: UUID, on_sent: Callable[[], None] | None = None, **more: Any
        ) -> None: ...

        payload = encode_payload(mail, "a", ID, on_sent=None, more=1, day=date(2030, 1, 1))
        bound = mail._definition.signature.decode_arguments(payload)
        expected = {"on_sent": None, "more": 1, "day": date(2030, 1, 1)}
        self.assertEqual((bound.args, bound.kwargs), (("a", ID), expected))
        raw = mail._definition.signature.decode_raw_arguments(b'{"copies":1,"x":2}')
        self.assertEqual((raw.args, raw.kwargs), ((None,), {"on_sent": None, "x": 2}))
        with self.assertRaisesRegex(SchedulerError, "on_sent: JSON cannot carry"):
            mail.prepare("a", on_sent=print)
        with self.assertRaisesRegex(SchedulerError, "copies: cannot be a keyword"):
            mail.prepare("a", copies=[ID])

    def test_annotations_that_are_evaluated_later(self) -> None:
        source = """
from typing import NotRequired, Required, TypedDict
@app.job
def take(value: Mail) -> None: ...
class Mail(TypedDict, total=False):
    to: Required[str]
    cc: str
class Mail(Mail):
    bcc: NotRequired[str]
"""
        for head in ("", "from __future__ import annotations"):
            job = define_job(head + source)
            self.assertEqual(encode_payload(job, {"to": "a"}), b'{"value":{"to":"a"}}')
            with self.assertRaisesRegex(SchedulerError, "value.to: is required"):
                job.prepare({})

    @unittest.skipUnless(importlib.util.find_spec("typing_extensions"), "needs typing_extensions")
    def test_annotations_in_older_spellings(self) -> None:
        source = """
from typing import List, Optional, Union
from uuid import UUID
from typing_extensions import NotRequired, ReadOnly, TypedDict
class Mail(TypedDict):
    to: ReadOnly[Optional[UUID]]
    cc: NotRequired[List[Union[int, UUID]]]
@app.job
def take(value: Optional[Mail]) -> None: ...
"""
        job = define_job(source)
        for value in (None, {"to": None}, {"to": ID, "cc": [1, ID]}):
            self.assertEqual(decode_arguments(job, encode_payload(job, value)), {"value": value})
        with self.assertRaisesRegex(SchedulerError, "value.to: is required"):
            job.prepare({})

    def test_the_schema_describes_the_payload(self) -> None:
        @App("test").job
        def mail(to: UUID, plan: Plan | None, *, lines: tuple[Line, ...] = ()) -> None: ...

        parts = {"type": "array", "items": {}}
        line = {"cents": {"type": "integer"}, "parts": parts}
        properties = {
            "to": {"type": "string", "format": "uuid"},
            "plan": {"anyOf": [{"enum": ["free", "pro"]}, {"type": "null"}]},
            "lines": {
                "type": "array",
                "items": {"type": "object", "properties": line, "required": ["cents"]},
            },
        }
        expected = {"type": "object", "properties": properties, "required": ["to"]}
        self.assertEqual(mail._definition.signature.build_input_schema(), expected)

    def test_a_result_that_cannot_be_stored_is_left_out_and_logged_once(self) -> None:
        @App("test").job
        def count() -> int:
            return 0

        signature = count._definition.signature
        with self.assertLogs("schedd.worker") as logs:
            data, _, truncated = encode_result(to_content(signature.dump_result(print)))
            signature.dump_result(None)
        self.assertEqual(len(logs.output), 1)
        with self.assertRaisesRegex(TypeMismatch, "left out: must be int, not builtin"):
            signature.decode_result(TaskResult(data=data, truncated=truncated))

    def test_parameters_are_bound_by_name(self) -> None:
        @App("test").job
        def mail(self: str, /, queue: int | None, *, delay: Plan = Plan.FREE) -> None: ...

        job: Any = mail
        self.assertEqual(encode_payload(job, "a", queue=1), b'{"self":"a","queue":1}')
        expected = {"self": "a", "queue": None, "delay": Plan.FREE}
        self.assertEqual(decode_arguments(job, b'{"self":"a","newer":1}'), expected)
        with self.assertRaisesRegex(InvalidPayload, "fit the job mail: self: is required"):
            decode_arguments(job, b"")
        cases: list[tuple[list[object], dict[str, object], str]] = [
            (["a"], {}, "queue: is required"),
            (["a", 1], {"queue": 1}, "queue: is given twice"),
            (["a", 1], {"dely": 1}, "dely: is unknown"),
            (["a", 1, 2], {}, "takes 2 by position, not 3"),
        ]
        for args, kwargs, message in cases:
            with self.assertRaisesRegex(SchedulerError, message):
                job.prepare(*args, **kwargs)

    def test_a_type_that_cannot_travel_is_refused_at_the_definition(self) -> None:
        with self.assertRaisesRegex(TypeError, "job take: value: JSON cannot carry complex"):
            job_taking(list[complex])


@unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs Pydantic")
class PydanticTest(unittest.TestCase):
    def test_unset_fields_stay_unset_unless_the_worker_could_not_fill_them_in(self) -> None:
        from pydantic import BaseModel, Field

        class Changes(BaseModel):
            kind: Literal["changes"] = "changes"
            key: UUID = Field(default_factory=uuid4)
            day: date = Field(default_factory=date.today)
            tags: list[str] = Field(default_factory=list)
            name: str | None = None
            plan: Plan = Plan.FREE

        job, changes = job_taking(list[Changes]), Changes(name=None)
        (arrived,) = decode_arguments(job, encode_payload(job, [changes]))["value"]
        self.assertEqual(arrived.model_dump(), changes.model_dump())
        self.assertEqual(arrived.model_fields_set, {"kind", "key", "day", "name"})
        self.assertEqual(changes.model_fields_set, {"name"})

    def test_what_a_model_would_lose_is_refused(self) -> None:
        from pydantic import BaseModel, Field

        class Mail(BaseModel):
            note: str = Field(default="", exclude=True)
            _token: str = ""

        class CopiedMail(Mail):
            cc: str

        class Outbox(BaseModel):
            mails: list[Mail]

        secret = Mail()
        secret._token = "a"
        for mail, message in [
            (CopiedMail(cc="b"), "would arrive as Mail"),
            (Mail(note="a"), "note: would arrive as another"),
            (secret, "_token: would arrive as another"),
        ]:
            with self.assertRaisesRegex(SchedulerError, rf"value.mails\[0\].*{message}"):
                job_taking(Outbox).prepare(Outbox(mails=[mail]))

    def test_models_of_one_name_keep_their_schemas(self) -> None:
        from pydantic import create_model

        def nest(hint: Any) -> Any:
            return create_model("Outer", inner=(create_model("Inner", x=(hint, 1)), ...))

        pair: Any = tuple
        job = job_taking(pair[nest(int), nest(float)])
        defs = (job._definition.signature.build_input_schema() or {})["$defs"]
        expected = [{"title": "X", "type": name} for name in ("integer", "number")]
        self.assertEqual([one["properties"]["x"] for one in defs.values()], expected)

    def test_a_model_that_writes_other_keys_than_it_reads_arrives(self) -> None:
        from pydantic import BaseModel, Field

        class Written(BaseModel):
            user_id: int = Field(default=0, serialization_alias="userId")

        class Read(BaseModel):
            plan_id: int = Field(validation_alias="planId")
            order_id: int = Field(alias="orderId")
            user: Written

        for value in (Written(user_id=1), Read(planId=2, orderId=3, user=Written(user_id=1))):
            job = job_taking(type(value))
            self.assertEqual(decode_arguments(job, encode_payload(job, value)), {"value": value})

    def test_validation(self) -> None:
        from pydantic import BaseModel, Field, PositiveInt, SecretStr

        class Order(BaseModel):
            order_id: UUID = Field(alias="orderId")
            counts: list[PositiveInt]
            card: SecretStr | None = None

        job, order = job_taking(Order), Order(orderId=ID, counts=[1])
        self.assertEqual(decode_arguments(job, encode_payload(job, order)), {"value": order})
        order.counts.append(0)
        with self.assertRaisesRegex(SchedulerError, r"value.counts\[1\]: .*greater than 0"):
            job.prepare(order)
        with self.assertRaisesRegex(SchedulerError, "value.card: would arrive as another"):
            job.prepare(Order(orderId=ID, counts=[], card=SecretStr("4242")))
        with self.assertRaisesRegex(SchedulerError, "value: .*greater than 0"):
            job_taking(PositiveInt).prepare(0)
