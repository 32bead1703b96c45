"""Tests jobs on a test cluster. SCHEDD_TESTING_BIN has to name the cluster's program."""

import asyncio
import contextlib
import logging
import os
import queue
import signal
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from typing import Any
from uuid import UUID

from schedd import (
    All,
    App,
    Batch,
    Child,
    JobCall,
    JobFailed,
    Retry,
    SchedulerError,
    Worker,
    WorkerTask,
    current_batch,
    current_task,
)
from schedd.receiver import SqliteStore
from schedd.testing import TestCluster

WAIT = timedelta(seconds=60)
logger = logging.getLogger("shop")


class JobsTest(unittest.TestCase):
    cluster: TestCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = TestCluster(start_time="2030-01-01T00:00:00Z")
        cls.addClassCleanup(cls.cluster.close)
        logger.setLevel("INFO")
        logging.getLogger("schedd").addHandler(logging.NullHandler())

    def setUp(self) -> None:
        self.app = App(self._testMethodName[:60])
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def test_foreign_schedules_and_lost_options_warn_or_are_refused(self) -> None:
        when: Any = {"cron": "@yearly", "time_zone": "Asia/Tokyo", "overlap_policy": "buffer-one"}
        lax = self.app.declaration(name="lax", **when)(lambda: None)
        strict = self.app.declaration(name="strict", strict=True, **when)(lambda: None)
        eager = self.app.declaration(name="eager", cron="@yearly", catchup="all")(lambda: None)
        self.cluster.run(self.app)
        strict.schedule("of-strict", when)
        plain: Any = {"cron": "@yearly", "time_zone": "UTC"}
        with self.assertLogs("schedd.app") as logs:
            self.assertRaisesRegex(SchedulerError, "SCHEDULE_EXISTS", lax.unschedule, "of-strict")
        self.assertRegex(str(logs.output), "FOREIGN_SCHEDULE")
        strict.unschedule("of-strict")
        with self.assertRaisesRegex(SchedulerError, "overlap_policy"):
            lax.schedule("of-lax", plain)
        with self.assertRaisesRegex(SchedulerError, "catchup"):
            eager.schedule("of-eager", plain)
        # A stored schedule that has the default already is not refused for it.
        eager.schedule("of-eager", {**plain, "catchup": "once"})
        eager.schedule("of-eager", plain)
        eager.schedule("of-eager", {**plain, "catchup": "all"})
        self.assertRaisesRegex(SchedulerError, "catchup", eager.schedule, "of-eager", plain)
        skip: Any = {"overlap_policy": "skip"}
        with self.assertRaisesRegex(SchedulerError, "time_zone: .*Asia/Tokyo"):
            lax.schedule("of-lax", {**skip, "every": "2d"})
        with self.assertRaisesRegex(SchedulerError, "time_zone: .*Asia/Tokyo"):
            lax.schedule("of-lax", {**skip, "cron": ["*/5 * * * *", "*/10 * * * *"]})
        lax.schedule("of-lax", {**skip, "cron": "*/5 * * * *"})
        lax.schedule("of-lax", {"every": "36h"})
        with self.assertRaisesRegex(SchedulerError, "time_zone: .*Asia/Tokyo"):
            lax.schedule("of-lax", {"cron": "@yearly"})
        lax.schedule("of-lax", {"cron": "@yearly", "time_zone": "UTC"})
        # The stored schedule is in UTC, so a call without a zone leaves its zone alone.
        lax.schedule("of-lax", {"cron": "@yearly"})
        lax.schedule("of-lax", {"cron": "@yearly", "time_zone": "Asia/Tokyo"})
        with self.assertRaisesRegex(SchedulerError, "time_zone: .*Asia/Tokyo"):
            lax.schedule("of-lax", {"cron": "@yearly"})
        with self.assertRaisesRegex(SchedulerError, "belongs to the job lax"):
            strict.schedule("of-lax", when)

        async def list_after_refusal() -> list[str]:
            async with self.app.async_client:
                with self.assertRaisesRegex(SchedulerError, "belongs to the job lax"):
                    await strict.aunschedule("of-lax")
                return [one.schedule_id async for one in lax.aschedules()]

        self.assertEqual(asyncio.run(list_after_refusal()), ["of-lax"])
        self.assertEqual(list(strict.schedules()), [])
        lax.unschedule("of-lax")
        self.cluster.run(App(self.app.name))

    def test_a_schedule_is_changed_with_asyncio(self) -> None:
        paid: list[int] = []

        @self.app.job
        def pay(cents: int = 1) -> None:
            paid.append(cents)

        self.cluster.run(self.app)
        pay.schedule("pay", {"cron": "@daily"}, 900)

        async def play() -> None:
            async with self.app.async_client:
                await pay.apause_schedule("pay", reason="on leave")
                await pay.aupdate_schedule("pay", arguments={"cents": 500})
                self.cluster.advance(days=2)
                self.assertEqual(paid, [])
                await pay.aresume_schedule("pay", catch_up=True)
                self.cluster.advance(seconds=1)
                await pay.aupdate_schedule("pay", arguments={})
                self.cluster.advance(days=1)
                with self.assertRaisesRegex(SchedulerError, "time_zone: is empty"):
                    await pay.aupdate_schedule("pay", time_zone="")
                await pay.aunschedule("pay")

        asyncio.run(play())
        self.assertEqual(paid, [500, 1])

    def test_a_moved_job_finds_its_schedule_for_the_last_working_day(self) -> None:
        bank = {"calendarId": "bank", "annualDays": ["01-01"]}
        self.cluster.client.request("POST", "/v1/namespaces/default/calendars", {"calendar": bank})
        old = App(self.app.name)
        before = old.declaration(name="pay:out", queue="former")(lambda: None)
        self.cluster.run(old)
        calendars = [{"calendar_id": "bank", "mode": "previous-day"}]
        before.schedule("ada", {"cron": "@yearly", "calendars": calendars, "short_months": "skip"})
        after = self.app.declaration(name="pay:out", queue="present")(lambda: None)
        self.cluster.run(self.app)
        self.assertEqual([f"{one.next_run_time:%m-%d}" for one in after.schedules()], ["12-31"])
        after.unschedule("ada")

    def test_a_queue_that_cannot_be_removed_yet_stops_no_worker(self) -> None:
        old = App(self.app.name)
        job = old.declaration(name="moved", queue="legacy")(lambda: None)
        self.cluster.run(old)
        job.using(delay="300d").enqueue()

        @self.app.batch_job(size=5, wait="20s")
        def double(numbers: list[int]) -> list[int]:
            return [2 * number for number in numbers]

        self.cluster.run(self.app)
        handle = double.enqueue(21)
        self.cluster.advance("1m")
        self.assertEqual(handle.result(WAIT), 42)
        self.assertEqual(self.cluster.client.tasks.get(handle.id).attempt_count, 1)

    def test_a_group_from_an_async_iterable_is_read_in_pages(self) -> None:
        @self.app.job
        async def size(text: str) -> int:
            return len(text)

        @self.app.job
        async def total() -> int:
            return sum([one.result async for one in self.app.async_awaited().results(size)])

        async def members() -> AsyncIterator[JobCall[int]]:
            for _ in range(30):
                yield size.prepare("x" * 200_000)

        async def produce() -> int:
            group = All(members()).next(total.prepare())
            async with self.app.async_client:
                handle = await group.aenqueue()
                with self.assertRaisesRegex(SchedulerError, "were read before"):
                    await group.aenqueue()
                return await handle.result(WAIT)

        self.cluster.run(self.app)
        self.assertEqual(asyncio.run(produce()), 6_000_000)

    def test_refusals_of_groups_and_digests(self) -> None:
        @self.app.job
        def piece(n: int) -> None: ...

        def group(n: int) -> Any:
            return All([piece.prepare(n)]).next(piece.prepare(0).named("r"))

        @self.app.job(retry=Retry(after=["1m"]))
        def starter(kind: str) -> None:
            tries.append(kind)
            early = Child("a", {"worker": "piece", "queue": "missing"})
            members = {
                "twice": group(2),
                "moved": All([group(len(tries))]).next(piece.prepare(0)),
                "never": All([]).next(piece.prepare(0).after("r")),
                "typo": piece.prepare(0).after("odrers"),
                "early": early,
            }
            with contextlib.suppress(SchedulerError):
                self.app.start_jobs(early if kind == "early" else group(1))
            self.app.start_jobs(members[kind])
            raise RuntimeError("crash")

        @self.app.digest_job(key=lambda _: "", wait="5m")
        def likes(events: list[int]) -> None: ...

        tries: list[str] = []
        self.cluster.run(self.app)
        for kind, expected in {
            "twice": '^1 InvalidGroup .*"r"',
            "moved": "^2 InvalidGroup",
            "never": "^1 InvalidGroup",
            "typo": '"odrers"',
            "early": "^2 .*no queue",
        }.items():
            with self.subTest(kind):
                handle = starter.enqueue(kind)
                self.cluster.advance(timedelta(minutes=5))
                with self.assertRaises(JobFailed) as raised:
                    handle.result(WAIT)
                failure = raised.exception
                self.assertRegex(f"{tries.count(kind)} {failure.error_type} {failure}", expected)
        with self.subTest("producer"), self.assertRaisesRegex(SchedulerError, '"r"'):
            All([group(1), group(2)]).next(piece.prepare(0)).enqueue()
        with self.assertRaisesRegex(SchedulerError, "key: of the digest .*likes"):
            likes.enqueue(1)

    def test_each_job_of_a_batch_answers_for_its_own_starts(self) -> None:
        part = self.app.job(name="part")(lambda: None)

        @self.app.batch_job(size=2, wait="5s", retry=Retry(after=[]))
        async def whole(waits: list[bool]) -> list[None]:
            for is_awaited, task in zip(waits, current_batch(), strict=False):
                start = self.app.astart_jobs(part.using(delay="1h").prepare(), task)
                await start if is_awaited else start.close()
            return [None] * len(waits)

        self.cluster.run(self.app)
        good, forgetful = self.app.enqueue_many([whole.prepare(True), whole.prepare(False)])
        self.cluster.advance("59m")
        self.assertEqual(self.cluster.client.tasks.get(good.id).state, "PENDING")
        self.cluster.advance("2m")
        good.result(WAIT)
        self.assertRaisesRegex(JobFailed, "has not finished", forgetful.result, WAIT)

        groups, fields = self.cluster.client.groups, part.prepare().fields
        group = part.handle(groups.create(fields, [], leave_open=True))
        for _ in range(2):
            groups.add(group.id, [Child("a", fields, children=[Child("x", fields)])])
        with self.assertRaisesRegex(Exception, "is sealed"):
            groups.add(group.id, [Child("a", fields, children=[Child("y", fields)])])
        groups.seal(group.id)
        group.result(WAIT)
        self.assertEqual(len(list(group.children(["COMPLETED"]))), 1)

    def test_the_failure_handler_of_a_digest_gets_each_event(self) -> None:
        told = []

        @self.app.digest_job(wait="1h", retry=Retry(after=[]))
        def notify(events: list[int]) -> None:
            raise RuntimeError(events)

        @notify.on_failure
        async def tell(failure: JobFailed, event: int) -> None:
            told.append((failure.message, event))

        self.cluster.run(self.app)
        self.app.enqueue_many(map(notify.prepare, [7, 8]))
        self.cluster.advance("59m")
        self.assertEqual(told, [])
        self.cluster.advance("2m")
        self.assertEqual(told, [("[7, 8]", 7), ("[7, 8]", 8)])

    def test_listed_waits_and_the_failure_handler_keep_to_the_clock(self) -> None:
        days, told = [], []

        @self.app.declaration(retry=Retry(after=["1d", "3d"]), has_failure_handler=True)
        def charge(customer: UUID) -> None: ...

        @charge.implement
        def decline(customer: UUID) -> None:
            days.append((self.cluster.now - began).days)
            raise ValueError("declined")

        @charge.on_failure
        async def suspend(failure: JobFailed, customer: UUID) -> None:
            told.append((customer, failure.error_type, failure.message))

        self.cluster.run(self.app)
        began = self.cluster.now
        charge.using(delay="2d").enqueue(UUID(int=1))
        self.cluster.advance(days=5)
        self.assertEqual((days, told), ([2, 3], []))
        self.cluster.advance("1d")
        self.assertEqual((days, told), ([2, 3, 6], [(UUID(int=1), "ValueError", "declined")]))

    def test_logging_reaches_the_attempt_that_wrote_it(self) -> None:
        @self.app.job
        def blocking(word: str) -> None:
            logger.info("said %s", word)
            logger.debug("below the level")
            current_task().log.error("own", word=word, more="a b")

        @self.app.job
        async def coroutine(word: str) -> str:
            await asyncio.sleep(0)
            logger.warning("said %s", word)
            return word

        async def produce() -> str:
            handle = await coroutine.aenqueue("b")
            self.assertEqual(await handle.result(WAIT), "b")
            await self.app.async_client.close()
            return handle.id

        self.cluster.run(self.app)
        task_ids = [blocking.enqueue("a").id, asyncio.run(produce())]
        logs = [self.cluster.client.tasks.log(task_id, follow=True) for task_id in task_ids]
        self.assertEqual(
            [[(line.level, line.message) for line in log] for log in logs],
            [[("INFO", "said a"), ("ERROR", 'own word=a more="a b"')], [("WARNING", "said b")]],
        )

    def test_once_commits_work_whose_result_cannot_be_stored(self) -> None:
        path = str(self.folder / "shop.db")
        database = sqlite3.connect(path)
        self.addCleanup(database.close)
        database.execute("create table sales (cents)")

        @self.app.job(once=SqliteStore(path))
        def sell(cents: int) -> UUID:
            current_task().transaction.execute("insert into sales values (?)", [cents])
            result: Any = UUID(int=cents) if cents else "nothing"
            return result  # type: ignore[no-any-return]

        self.cluster.run(self.app)
        self.assertEqual(sell.enqueue(5).result(WAIT), UUID(int=5))
        with self.assertRaisesRegex(SchedulerError, "INVALID_RESULT: .*left out: must be UUID"):
            sell.enqueue(0).result(WAIT)
        self.assertEqual(database.execute("select * from sales").fetchall(), [(5,), (0,)])

    def test_once_commits_after_a_cancel_that_the_handler_never_noticed(self) -> None:
        path = str(self.folder / "shop.db")
        database = sqlite3.connect(path)
        self.addCleanup(database.close)
        database.execute("create table sales (cents)")
        begun: queue.Queue[str] = queue.Queue()

        @self.app.job(once=SqliteStore(path), timeout="1h")
        def renew() -> None:
            task = current_task()
            begun.put(task.task_id)
            # Unlike `task.aborted`, this does not count as a look at the signal.
            task._stop.event.wait(WAIT.total_seconds())
            task.transaction.execute("insert into sales values (5)")

        self.cluster.run(self.app)
        renew.schedule("churn", {"cron": "@yearly", "immediately": True})
        run, tasks = begun.get(timeout=WAIT.total_seconds()), self.cluster.client.tasks
        self.assertEqual(renew.unschedule("churn"), [run])
        tasks.cancel(run)
        ends = time.monotonic() + WAIT.total_seconds()
        while not next(tasks.attempts(run)).late_success_time:
            self.assertLess(time.monotonic(), ends, "no late success was recorded")
            time.sleep(0.1)
        self.assertEqual(database.execute("select * from sales").fetchall(), [(5,)])

    def test_enqueue_many_says_which_were_refused(self) -> None:
        @self.app.declaration
        def many() -> None: ...

        self.cluster.run(self.app)
        calls = [many.prepare(), many.using(priority=99).prepare()]
        with self.assertRaisesRegex(SchedulerError, r"1 of 2 .* calls\[1\]: .*priority"):
            self.app.enqueue_many(calls)

    def test_an_invalid_declaration_ends_the_start(self) -> None:
        app = App("invalid", endpoints=self.cluster.url)
        app.job(name="never", cron="61 * * * *")(lambda: None)
        with self.assertRaisesRegex(SchedulerError, "cron"):
            app.work()

    def test_a_cancelled_task_leaves_its_batch_and_a_short_list_fails_all(self) -> None:
        tasks = self.cluster.client.tasks
        collected: queue.SimpleQueue[WorkerTask] = queue.SimpleQueue()
        batches = []

        def read(task: WorkerTask) -> str:
            collected.put(task)
            return task.task_id

        def handle(task_ids: list[str]) -> list[None]:
            batches.append(sorted(task_ids))
            return [None]

        handlers = {"batch": Batch(handle, size=2, wait="1h", read=read)}
        with Worker(self.cluster.client, handlers, lease_ttl=timedelta(seconds=5)):
            tasks.create(task_id="a", worker="batch")
            first = collected.get(timeout=WAIT.seconds)
            tasks.cancel("a")
            self.assertTrue(first.aborted.wait(WAIT.seconds))
            for task_id in "bc":
                tasks.create(task_id=task_id, worker="batch", delivery_guarantee="AT_MOST_ONCE")
            errors = [tasks.wait(task_id, timeout=WAIT).last_error for task_id in "bc"]
        self.assertEqual(batches, [["b", "c"]])
        for error in errors:
            self.assertRegex(error.message if error else "", "1 outcomes for a batch of 2")

    def test_a_stop_cancels_a_batch_that_takes_too_long(self) -> None:
        began, cancelled = threading.Event(), threading.Event()

        async def handle(_: list[WorkerTask]) -> None:
            began.set()
            try:
                await asyncio.Event().wait()
            finally:
                cancelled.set()

        handlers, tasks = {"slow": Batch(handle, size=2, wait="1h")}, self.cluster.client.tasks
        with Worker(self.cluster.client, handlers, stop_timeout=timedelta()):
            task_ids = [tasks.create(worker="slow").task_id for _ in range(2)]
            self.assertTrue(began.wait(WAIT.seconds))
        self.assertTrue(cancelled.is_set())
        for task_id in task_ids:
            error = tasks.get(task_id).last_error
            self.assertRegex(error.message if error else "", "stopped before the handler had ended")

    def test_the_command_reloads_changed_code(self) -> None:
        source = "import schedd\napp = schedd.App('reload')\n@app.job\ndef version(): return %d\n"
        (self.folder / "shop.py").write_text(source % 1)
        command = [sys.executable, "-m", "schedd", "worker", "shop:app", "--reload", "-c", "2"]
        env = {**os.environ, "SCHEDD_ENDPOINTS": self.cluster.url}
        with subprocess.Popen(command, cwd=self.folder, env=env, stderr=subprocess.PIPE) as worker:
            try:
                for version in (1, 22):
                    self.assertTrue(any(b"runs version" in line for line in worker.stderr or ()))
                    task = self.cluster.client.tasks.create(worker="version")
                    result = self.cluster.client.tasks.wait(task.task_id, timeout=WAIT).result
                    self.assertEqual(result and result.decoded(), version)
                    if version == 1:
                        (self.folder / "shop.py").write_text(source % 22)
            finally:
                worker.send_signal(signal.SIGTERM)
        self.assertEqual(worker.returncode, 0)
