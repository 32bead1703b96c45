"""Makes calls at and near the limits, where the client has no room for what it adds by itself.

A failure means that a valid call is refused, but only for rare inputs that users' tests will miss.
"""

import itertools
import logging
import unittest
from typing import Any

from schedd import App, chain
from schedd.testing import TestCluster


def fill(count: int, value: str = "v") -> dict[str, str]:
    return {f"k{at}": value for at in range(count)}


class AdditionsTest(unittest.TestCase):
    cluster: TestCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = TestCluster(start_time="2030-01-01T00:00:00Z", attempt_wait="1h")
        cls.addClassCleanup(cls.cluster.close)
        logging.getLogger("schedd").addHandler(logging.NullHandler())

    def test_what_the_client_adds_to_a_job_never_makes_it_invalid(self) -> None:
        app = App("crm", version="1", queues={"default": {"labels": fill(64)}})
        app.before_enqueue(lambda new: new.track())

        @app.job
        def sync(number: int) -> int:
            return number

        sync.on_failure(lambda failure, number: None)
        self.cluster.run(app)
        with app.worker(labels=fill(64), worker_id="w" * 128, job_concurrency={"sync": 1}):
            self.cluster.advance()
        # Four such values are as large as all metadata may be.
        large = [fill(4, "v" * (4094 - room)) for room in (0, 5, 10, 20)]
        callback: Any = {"events": ["DEAD_LETTER"], "target": {"worker": {"handler": "other"}}}
        for metadata, count in itertools.product([fill(62), fill(63), fill(64), *large], (7, 8)):
            job = sync.using(metadata=metadata, labels=fill(64), callbacks=[callback] * count)
            handle = chain(job.prepare(1), job).enqueue()
            stored = app.client.tasks.get(handle.id)
            self.assertLessEqual(metadata.items(), stored.metadata.items())
            self.assertEqual(len(stored.callbacks), count + 1)
        for length in range(125, 129):
            handles = app.enqueue_many([sync.prepare(1)] * 11, request_id="r" * length)
            self.assertEqual(len({handle.id for handle in handles}), 11)
        self.cluster.advance("5s")
        self.assertEqual(handles[0].result(), 1)
