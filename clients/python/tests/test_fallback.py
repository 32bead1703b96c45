"""If this breaks, a refused outcome leaves its lease to expire, and the work runs again."""

import unittest
from datetime import timedelta

from schedd._outcomes import Outcome, build_failure, build_snooze
from schedd._worker.fallback import FALLBACKS_MAX, choose_fallback


def list_fallbacks(outcome: Outcome) -> list[tuple[str, timedelta | None]]:
    """Returns the verb and the wait of each report that follows, if a node refuses them all."""
    reports = []
    while fallback := choose_fallback(outcome, "it is invalid"):
        outcome = fallback.outcome
        reports.append((outcome.verb, outcome.wait))
        assert len(reports) <= FALLBACKS_MAX
    return reports


class FallbackTest(unittest.TestCase):
    def test_a_snooze_is_shortened_before_it_becomes_a_failure(self) -> None:
        year = timedelta(days=366)
        reports = list_fallbacks(build_snooze(timedelta(days=400), False))
        self.assertEqual(reports, [("snooze", year), ("fail", year)])

    def test_a_failure_keeps_as_much_of_its_wait_as_a_node_accepts(self) -> None:
        failed, year = {"message": "no", "errorType": "Busy"}, timedelta(days=366)
        reports = list_fallbacks(build_failure(failed, timedelta.max))
        self.assertEqual(reports, [("fail", year), ("fail", year)])
