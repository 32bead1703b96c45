"""If this breaks, a job loses the items of a TypedDict, or gets a dict for a frozendict."""

import unittest
from datetime import date
from typing import Any, ReadOnly, TypedDict

from schedd._content import encode_content
from schedd._jobs.codecs import TypeMismatch, build_codec
from schedd._values.json_text import parse_json, serialize_json


class Dates(TypedDict, extra_items=ReadOnly["date"]):
    name: str


class Child(Dates):
    pass


class Closed(Dates, closed=True):
    pass


def send(hint: Any, value: Any) -> Any:
    codec = build_codec(hint)
    return codec.load(parse_json(serialize_json(codec.dump(value, "value"))), "value")


class NewTypes(unittest.TestCase):
    def test_extra_items_arrive_with_their_type(self) -> None:
        value = {"name": "ada", "paid": date(2030, 1, 1)}
        for hint in (Dates, Child):
            self.assertEqual(send(hint, value), value)
        with self.assertRaisesRegex(TypeMismatch, "is unknown"):
            send(Closed, value)

    def test_a_frozendict_arrives_as_one(self) -> None:
        value = frozendict(a=2**64 + 1)
        arrived = send(frozendict[str, int], value)
        self.assertEqual((type(arrived), arrived), (frozendict, value))
        self.assertEqual(send(Any, {value}), {value})
        self.assertEqual(encode_content(value).data, b'{"a":18446744073709551617}')
