"""If this breaks, a node before 0.8.0 retries a task for ever, or counts a snooze as a failure."""

import unittest

from schedd._outcomes import Outcome, build_snooze, convert_error_to_outcome
from schedd._worker.fallback import choose_fallback
from schedd._worker.suspects import build_suspect_snooze


def simplify(outcome: Outcome) -> Outcome:
    fallback = choose_fallback(outcome, "no such field")
    assert fallback is not None
    return fallback.outcome


class OlderNodeTest(unittest.TestCase):
    def test_a_lost_lease_becomes_an_ordinary_failure(self) -> None:
        lost = convert_error_to_outcome(ValueError("aborted"), "LEASE_LOST")
        self.assertTrue(lost.fields["failed"]["leaseLost"])
        ordinary = convert_error_to_outcome(ValueError("aborted"), None)
        self.assertEqual(simplify(lost).fields, ordinary.fields)

    def test_a_suspect_gets_a_plain_snooze(self) -> None:
        outcome = build_suspect_snooze()
        self.assertTrue(outcome.fields["snoozed"]["keepAge"])
        assert outcome.wait is not None
        self.assertEqual(simplify(outcome).fields, build_snooze(outcome.wait, False).fields)
