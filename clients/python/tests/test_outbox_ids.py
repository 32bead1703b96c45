"""If this breaks, the outbox refuses an id that a node takes, or commits one that it refuses."""

import json
import unittest
from datetime import UTC, datetime
from pathlib import Path

from schedd import SchedulerError
from schedd._outbox_rows import build_row

VECTORS = Path(__file__).parents[3] / "test-cluster/interfaces/conformance/vectors/task-ids.json"


class OutboxIds(unittest.TestCase):
    def test_the_outbox_takes_the_ids_that_a_node_takes(self) -> None:
        ids = json.loads(VECTORS.read_text(encoding="utf-8"))
        for task_id in ids["valid"]:
            row = build_row({"worker": "a", "task_id": task_id}, None, "")
            self.assertEqual(row["taskId"], task_id)
        for task_id in ids["invalid"]:
            with self.assertRaisesRegex(SchedulerError, "task_id", msg=task_id):
                build_row({"worker": "a", "task_id": task_id}, None, "")

    def test_the_outbox_refuses_a_due_time_that_a_node_refuses(self) -> None:
        with self.assertRaisesRegex(SchedulerError, "at: is before the year 2000"):
            build_row({"worker": "a", "at": datetime.fromtimestamp(0, UTC)}, None, "")
