"""If this breaks, a job that waits until a time becomes a dead letter in a rolling upgrade."""

import unittest

from schedd._errors import invalid_argument
from schedd._steps.errors import InvalidStep
from schedd._steps.plans import convert_refusal


class StepRefusalsTest(unittest.TestCase):
    def test_a_wait_until_a_time_is_retried_if_an_older_node_refuses_it(self) -> None:
        for field, expected in (("signalUntil", RuntimeError), ("signal_until", InvalidStep)):
            refusal = invalid_argument(field, "is wrong")
            self.assertIs(type(convert_refusal("paid", refusal)), expected)
