"""Tests chains, failure handlers and hooks on a test cluster."""

import asyncio
import dataclasses
import functools
import logging
import tempfile
import unittest
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path
from typing import Any

from schedd import All, App, JobFailed, JobRun, NewJob, SchedulerError, chain
from schedd.testing import TestCluster

WAIT = timedelta(seconds=60)


@dataclasses.dataclass
class Upload:
    file: Path

    def __post_init__(self) -> None:
        self.file.stat()


class ChainsTest(unittest.TestCase):
    cluster: TestCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = TestCluster(start_time="2030-01-01T00:00:00Z", attempt_wait="1h")
        cls.addClassCleanup(cls.cluster.close)
        logging.getLogger("schedd").addHandler(logging.NullHandler())

    def setUp(self) -> None:
        name = self._testMethodName[:60]
        self.app = App(name, defaults={"queue": name, "retry_on": ()})

    def test_a_whole_chain_takes_a_start_time_and_a_priority(self) -> None:
        runs = []

        @self.app.middleware
        def note(run: JobRun) -> Iterator[None]:
            runs.append(((self.cluster.now - began).days, run.task.record.priority))
            yield

        @self.app.job(priority=2)
        def tick() -> None: ...

        self.cluster.run(self.app)
        began = self.cluster.now
        first = All([tick.prepare(), tick.using(delay="41d").prepare()]).next(tick.prepare())
        handle = chain(first, tick, tick).enqueue(delay="40d", priority=7)
        self.cluster.advance("42d")
        self.assertEqual(runs, [(40, 7), *[(41, 7)] * 4])
        self.assertEqual(handle.state(), "COMPLETED")
        with self.assertRaisesRegex(SchedulerError, "delay: applies only to chains"):
            first.enqueue(delay="1h")

    def test_a_step_without_parameters_ignores_a_result_that_another_client_passes(self) -> None:
        save = self.app.job(name="save")(lambda: print)
        refresh = self.app.job(name="refresh")(lambda: "refreshed")
        self.cluster.run(self.app)
        steps = chain(save.prepare(), refresh)
        steps._last.fields["payload"] = b'result-of:{"member":"#0"}'
        steps._last.fields["content_type"] = "application/vnd.schedd.chained"
        self.assertEqual(steps.enqueue().result(WAIT), "refreshed")

    def test_an_argument_that_cannot_be_built_again_stops_only_its_own_job(self) -> None:
        told: list[JobFailed] = []
        self.app.on_failure(told.append)

        @self.app.job
        def consume(upload: Upload, is_duplicate: bool) -> int:
            upload.file.unlink()
            if is_duplicate:
                raise ValueError("a duplicate")
            return 1

        @self.app.job
        def count() -> int:
            return sum(one.result for one in self.app.awaited().results(consume))

        self.cluster.run(self.app)
        with tempfile.TemporaryDirectory() as folder:
            files = [Path(folder, name) for name in "ab"]
            for file in files:
                file.touch()
            members = [consume.prepare(Upload(file), file.name == "b") for file in files]
            handle = All(members, tolerate=1).next(count.prepare()).enqueue()
            self.cluster.advance()
        self.assertEqual(handle.result(WAIT), 1)
        (failure,) = told
        self.assertEqual(failure.arguments["upload"], {"file": str(files[1])})
        self.assertFalse(failure.has_valid_input)
        self.assertRegex(failure.traceback, r'in consume\s+raise ValueError\("a duplicate"\)')

    def test_a_decorator_can_supply_an_argument(self) -> None:
        def archive(session: str, order: int) -> str:
            return f"{order} in {session}"

        @functools.wraps(archive)
        def wrapper(*args: Any, **kwargs: Any) -> str:
            return archive("a session", *args, **kwargs)

        job = self.app.job(injected=["session"])(wrapper)
        with self.assertRaisesRegex(SchedulerError, "order: is required; .*decorator.*injected"):
            self.app.job(name="unaware")(wrapper).enqueue(7)
        with self.assertRaisesRegex(SchedulerError, "injected: .*session, order"):
            self.app.job(name="misspelled", injected=["sesion"])(wrapper)

        @functools.wraps(archive)
        def by_keyword(*args: Any, **kwargs: Any) -> str:
            kwargs["session"] = "a session"
            return archive(*args, **kwargs)

        other = self.app.job(name="by_keyword", injected=["session"])(by_keyword)
        self.cluster.run(self.app)
        for one in (job, other):
            self.assertEqual(one.enqueue(7).result(WAIT), "7 in a session")

    def test_hooks_get_the_id_and_the_result(self) -> None:
        ids, results = [], []

        @self.app.before_enqueue
        def note_id(new: NewJob) -> None:
            ids.append(new.task_id)

        @self.app.middleware
        def note_result(run: JobRun) -> Iterator[None]:
            yield
            results.append(run.result)

        async def echo(text: str) -> str:
            await asyncio.sleep(0)
            return text

        jobs = [
            self.app.job(name="blocking")(lambda text: text),
            self.app.job(echo),
            self.app.job(name="disguised")(lambda text: echo(text)),
        ]
        self.cluster.run(self.app)
        self.assertEqual([job.enqueue(job.name).id for job in jobs], ids)
        self.cluster.advance()
        self.assertCountEqual(results, ["blocking", "echo", "disguised"])

        ids.clear()
        later = jobs[0].using(delay="300d")
        later.using(task_id="mine").enqueue("")
        later.using(dedupe={"key": "a"}).enqueue("")
        repeated = {later.using(request_id="r").enqueue("").id for _ in range(2)}
        twice = {one.id for one in self.app.enqueue_many([later.prepare("")] * 2)}
        self.assertEqual((ids, len(repeated), len(twice)), (["mine", *[None] * 4], 1, 2))
