"""If this breaks, a producer that starts before its worker cannot enqueue into a new queue."""

import unittest

from schedd._errors import parse_status
from schedd._own_queues import find_missing_queues


def find_in(violation: dict[str, str], **metadata: str) -> set[str]:
    details = [
        {"@type": "google.rpc.ErrorInfo", "reason": "INVALID_ARGUMENT", "metadata": metadata},
        {"@type": "google.rpc.BadRequest", "fieldViolations": [{"field": "queue", **violation}]},
    ]
    return find_missing_queues([parse_status({"details": details})])


class MissingQueuesTest(unittest.TestCase):
    def test_the_reason_tells_whatever_the_words(self) -> None:
        violation = {"description": "is unknown", "reason": "QUEUE_NOT_FOUND"}
        self.assertEqual(find_in(violation, missing_queues="mail,push"), {"mail", "push"})
        self.assertEqual(find_in(violation), set())

    def test_the_words_tell_if_the_server_sends_no_reason(self) -> None:
        words = "there is no queue mail in namespace default: create it first"
        self.assertEqual(find_in({"description": words}), {"mail"})
        self.assertEqual(find_in({"description": "queue mail is being deleted"}), set())
