"""If this fails, a job that is not strict refuses a call, or changes a value without a warning."""

import importlib.util
import json
import threading
import unittest
from dataclasses import dataclass, field
from typing import Any
from uuid import UUID, uuid4

from schedd import App, Job, SchedulerError


@dataclass
class Stamped:
    name: str
    stamp: UUID = field(init=False, default_factory=uuid4)


def define(hint: Any, *, strict: bool = False, is_declaration: bool = False) -> Job[..., Any]:
    def take(value: Any) -> None: ...

    take.__annotations__ = {"value": hint, "return": hint}
    app = App("test", defaults={"strict": strict})
    return app.declaration(take) if is_declaration else app.job(take)


def encode(job: Job[..., Any], value: object) -> Any:
    return job.prepare(value).fields["payload"]


class StrictnessTest(unittest.TestCase):
    def assert_warns(self, hint: Any, value: object, data: object, path: str) -> None:
        """Checks an argument and a result, of a plain job and of a strict one."""
        job = define(hint)
        with self.assertLogs("schedd.app") as logs:
            for _ in range(2):
                self.assertEqual(json.loads(encode(job, value)), {"value": data})
                self.assertNotIn("omitted", repr(job._definition.signature.dump_result(value)))
        (warning,) = (line for line in logs.output if "INPUT_CHANGES" in line)
        self.assertIn(f"the job take: {path}: ", warning)
        self.assertRaises(SchedulerError, define(hint, strict=True).prepare, value)

    def test_values_that_arrive_changed(self) -> None:
        deep = json.loads("[" * 160 + "]" * 160)
        self.assert_warns(Stamped | None, Stamped("a"), {"name": "a"}, "value.stamp")
        self.assert_warns(set[int] | list[int], [2, 1], [2, 1], "value")
        self.assert_warns(Any, deep, deep, "arguments")

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs Pydantic")
    def test_models_that_arrive_changed(self) -> None:
        from pydantic import BaseModel, Field, PrivateAttr, SecretStr

        class User(BaseModel):
            role: str = "user"
            password: str = Field(default="", exclude=True)
            card: SecretStr | None = None
            _token: str = ""

        class Admin(User):
            role: str = "admin"

        class Guarded(BaseModel):
            count: int = Field(default_factory=lambda: 1)
            _lock: object = PrivateAttr(default_factory=threading.Lock)

        signed_in = User()
        signed_in._token = "a"
        self.assert_warns(User, User(password="a"), {}, "value.password")
        self.assert_warns(User, signed_in, {}, "value._token")
        self.assert_warns(User, Admin(), {"role": "admin", "card": None}, "value")
        self.assert_warns(Guarded, Guarded(), {"count": 1}, "value")
        with self.assertRaisesRegex(SchedulerError, "value.card: would arrive as another"):
            define(User).prepare(User(password="a", card=SecretStr("4242")))

    @unittest.skipUnless(importlib.util.find_spec("pydantic"), "needs Pydantic")
    def test_a_declared_job_sends_defaults_that_python_sees_as_unset(self) -> None:
        from pydantic import BaseModel

        class Price(BaseModel):
            cents: int
            currency: str = "EUR"
            note: str | None = None

        job = define(list[Price], is_declaration=True)
        payload = encode(job, [Price(cents=5), Price(cents=5, currency="EUR")])
        self.assertEqual(json.loads(payload)["value"], [{"cents": 5, "currency": "EUR"}] * 2)
        (prices,) = job._definition.signature.decode_arguments(payload).args
        set_fields = [price.model_fields_set for price in prices]
        self.assertEqual(set_fields, [{"cents"}, {"cents", "currency"}])
