"""The arguments and options of jobs, without a server."""

import enum
import importlib.util
import json
import unittest
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from typing import Any, Literal, NewType, Optional, TypedDict, Union
from uuid import UUID

from schedd import App, InvalidPayload, Job, Monthly, Retry, SchedulerError
from schedd._worker.output import AttemptOutput

ID = UUID(int=7)
Cents = NewType("Cents", int)


class Plan(enum.Enum):
    FREE = "free"
    PRO = "pro"


@dataclass
class Line:
    cents: int
    parts: "list[Line]" = field(default_factory=list)


class Address(TypedDict):
    city: str


def job_taking(hint: Any) -> "Job[..., None]":
    def take(value: Any) -> None: ...

    take.__annotations__["value"] = hint
    return App("test").job(take)


def encode_payload(job: "Job[..., Any]", *args: object, **kwargs: object) -> Any:
    return job.prepare(*args, **kwargs).fields["payload"]


def decode_arguments(job: "Job[..., Any]", payload: bytes) -> dict[str, Any]:
    return dict(job._definition.signature.decode_arguments(payload).arguments)


class Refund(TypedDict):
    city: str
    cents: int


@dataclass
class Discount(Line):
    reason: str = ""


class ArgumentsTest(unittest.TestCase):
    def test_what_would_arrive_as_something_else_is_refused(self) -> None:
        cases: list[tuple[Any, object]] = [
            (Union[Address, Refund], {"city": "Oslo", "cents": 1}),
            (Union[list[str], list[UUID]], [ID]),
            (Line, Discount(1, reason="late")),
        ]
        for hint, value in cases:
            with self.subTest(hint), self.assertRaisesRegex(SchedulerError, "value"):
                encode_payload(job_taking(hint), value)

    def test_no_waits_mean_no_retry_and_failure_handlers_keep_their_names(self) -> None:
        app = App("test")
        job = app.job(name="once", retry=Retry(after=[]))(lambda: None)
        policy = job.prepare().fields["retry"]
        self.assertEqual(policy and policy.max_attempts, 1)
        with self.assertRaisesRegex(SchedulerError, "failure handler"):
            app.job(name="once:failure")(lambda: None)

    def test_values_arrive_as_they_were_given(self) -> None:
        cases: list[tuple[Any, object, object]] = [
            (UUID, ID, "00000000-0000-0000-0000-000000000007"),
            (Decimal, Decimal("0.00000010"), "0.00000010"),
            (date, date(2030, 1, 31), "2030-01-31"),
            (time, time(9, 30), "09:30:00"),
            (datetime, datetime(2030, 1, 1, tzinfo=timezone.utc), "2030-01-01T00:00:00+00:00"),
            (timedelta, timedelta(seconds=1.5), "1.5s"),
            (bytes, b"\xff", "/w=="),
            (str, "\ud800é", "\ud800é"),
            (Plan, Plan.PRO, "pro"),
            (Literal["a", 1], 1, 1),
            (Cents, 5, 5),
            (Optional[UUID], None, None),
            (Union[int, date], date(2030, 1, 31), "2030-01-31"),
            (Line, Line(1, [Line(2)]), {"cents": 1, "parts": [{"cents": 2, "parts": []}]}),
            (Address, {"city": "Oslo"}, {"city": "Oslo"}),
            (dict[int, Plan], {1: Plan.FREE}, {"1": "free"}),
            (set[str], {"b", "a"}, ["a", "b"]),
            (tuple[int, Plan], (1, Plan.PRO), [1, "pro"]),
            (tuple[int, ...], (1, 2, 3), [1, 2, 3]),
            (Any, {"a": [1.5, None]}, {"a": [1.5, None]}),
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
            (date, datetime.now(timezone.utc), "value: must be a date without a time"),
            (Plan, "pro", "value: must be one of"),
            (list[str], "abc", "value: must be a list, not str"),
            (Line, Line(1, [Line(wrong)]), r"value.parts\[0\].cents: must be int, not str"),
            (Address, {"town": "Oslo"}, "value.town: is unknown"),
            (Union[str, UUID], ID, "value: would arrive as str"),
            (Any, {"id": ID}, "value.id: is UUID, which JSON lacks"),
        ]
        for hint, value, message in cases:
            with self.subTest(hint=hint), self.assertRaisesRegex(SchedulerError, message):
                job_taking(hint).prepare(value)

    def test_parameters_are_bound_by_name(self) -> None:
        @App("test").job
        def mail(self: str, /, queue: Optional[int], *, delay: Plan = Plan.FREE) -> None: ...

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
    def test_pydantic(self) -> None:
        from pydantic import BaseModel, Field, PositiveInt, SecretStr

        class Order(BaseModel):
            order_id: UUID = Field(alias="orderId")
            counts: list[PositiveInt]
            card: Optional[SecretStr] = None

        job, order = job_taking(Order), Order(orderId=ID, counts=[1])
        self.assertEqual(decode_arguments(job, encode_payload(job, order)), {"value": order})
        order.counts.append(0)
        with self.assertRaisesRegex(SchedulerError, r"value.counts\[1\]: .*greater than 0"):
            job.prepare(order)
        with self.assertRaisesRegex(SchedulerError, "value.card: would arrive as another"):
            job.prepare(Order(orderId=ID, counts=[], card=SecretStr("4242")))
        with self.assertRaisesRegex(SchedulerError, "value: .*greater than 0"):
            job_taking(PositiveInt).prepare(0)


class OptionsTest(unittest.TestCase):
    def test_wrong_options_are_refused_at_the_definition(self) -> None:
        cases: list[tuple[Any, str]] = [
            ({"timeuot": "5s"}, "did you mean timeout"),
            ({"timeout": 5}, "timeout: is 5; give a timedelta"),
            ({"timeout": "1M"}, "timeout: is '1M'"),
            ({"retry": 3}, r"retry: give Retry\(attempts"),
            ({"retry": Retry(after=["1d", "soon"])}, r"retry.after\[1\]"),
            ({"monthly": Monthly(31)}, "monthly.short_months"),
            ({"time_zone": "UTC"}, "needs one of cron"),
            ({"cron": "@daily", "every": "1h"}, "every: .*needs one of"),
        ]
        for options, message in cases:
            with self.subTest(options), self.assertRaisesRegex(SchedulerError, message):
                App("test").job(name="a", **options)(lambda: None)

    def test_one_call_does_not_change_the_job(self) -> None:
        @App("test").job(labels={"a": "1"}, priority=1)
        def ping() -> None: ...

        fields = ping.using(delay="1d 12h", labels={"b": "2"}).prepare().fields
        self.assertEqual(fields["delay"], timedelta(hours=36))
        self.assertEqual(fields["labels"], {"a": "1", "b": "2"})
        own = {"labels": {"a": "1"}, "priority": 1, "worker": "ping"}
        self.assertEqual(ping.prepare().fields, own)

    def test_what_would_go_wrong_in_silence(self) -> None:
        app, unset = App("test"), dict[str, Any](at=None)

        @app.declaration
        def ping() -> None: ...

        with self.assertRaisesRegex(SchedulerError, "each have a job ping"):
            app.job(name="ping")(lambda: None)
        with self.assertRaisesRegex(TypeError, "has_failure_handler=True"):
            ping.on_failure(lambda failure: None)
        with self.assertRaisesRegex(SchedulerError, "at: is None"):
            ping.using(**unset)
        with self.assertRaisesRegex(SchedulerError, "delay: is for one task"):
            ping.using(delay="1h").schedule("daily", {"cron": "@daily"})
        with self.assertRaisesRegex(SchedulerError, "implements none"):
            app.worker()
        with self.assertRaisesRegex(SchedulerError, "wait: counts towards the timeout"):
            app.batch_job(size=2, wait="1m", timeout="30s", name="slow")(lambda items: items)
        app.batch_job(size=20, wait="1s", name="many")(lambda items: items)
        with self.assertRaisesRegex(SchedulerError, "no room for a batch of 20"):
            app.worker(concurrency=10)


class OutputTest(unittest.TestCase):
    def test_the_newest_lines_wait_until_they_are_confirmed(self) -> None:
        output = AttemptOutput()
        self.assertEqual((output.has_update, output.build_update().json), (False, None))
        for _ in range(250):
            output.add_line(20, "a")
        sent = output.build_update()
        output.add_line(20, "b")

        def numbers() -> list[int]:
            return [line["lineNumber"] for line in (output.build_update().json or {})["log"]]

        self.assertEqual(numbers(), list(range(52, 252)))
        output.confirm(sent)
        self.assertEqual(numbers(), [251])
        for _ in range(9):
            output.add_line(20, "c" * 5000)
        self.assertEqual(numbers(), list(range(253, 261)))
