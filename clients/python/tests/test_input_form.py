"""Tests which fields a worker would ignore. A failure means that a deploy drops an argument."""

import json
import unittest
from dataclasses import dataclass
from typing import Any

from schedd._jobs.signature import Signature


@dataclass
class Item:
    sku: str


@dataclass
class Gift:
    note: str
    wrap: bool = False


def order(items: list[Item | Gift], first: Item | None = None, more: Any = None) -> None:
    pass


class IgnoredFields(unittest.TestCase):
    def test_a_field_is_found_at_any_depth(self) -> None:
        signature = Signature("order", order, is_batch=False)
        cases: list[tuple[object, str | None]] = [
            ({"items": [{"sku": "a"}, {"note": "b", "wrap": True}], "more": {"x": 1}}, None),
            ({"items": [], "cents": 5}, "cents"),
            ({"items": [{"sku": "a", "wrap": True}]}, "items[0].wrap"),
            ({"items": [], "first": {"sku": "a", "size": 1}}, "first.size"),
        ]
        for data, field in cases:
            payload = json.dumps(data).encode()
            self.assertEqual(signature.find_ignored_field(payload, is_digest=False), field)
