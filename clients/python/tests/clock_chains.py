"""Tests chains, steps, failure handlers and hooks on a test cluster."""

import asyncio
import contextvars
import dataclasses
import functools
import logging
import queue
import tempfile
import threading
import time
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any

from schedd import All, App, JobFailed, JobRun, NewJob, SchedulerError, chain, current_task, step
from schedd._steps.plans import GRACE_SECONDS_MAX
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

    def test_a_job_sleeps_for_a_fortnight_and_its_steps_keep_their_types(self) -> None:
        def find_upload() -> Upload:
            return Upload(Path(__file__))

        @self.app.job
        async def count_days(since: datetime) -> int:
            await step.asleep("last day", "1d")
            return (self.cluster.now - since).days

        @self.app.job
        def trial() -> str:
            upload = step.run("upload", find_upload)
            began = step.run("begin", lambda: self.cluster.now)
            step.sleep("trial", began + timedelta(days=13))
            return f"{upload.file.suffix} {step.call('count', count_days.prepare(began))}"

        self.cluster.run(self.app)
        handle = trial.enqueue()
        self.cluster.advance(days=14)
        self.assertEqual(handle.result(WAIT), ".py 14")

    def test_a_job_that_outlasts_its_pass_takes_up_its_slot_again(self) -> None:
        seen: queue.Queue[tuple[str, set[str], float]] = queue.Queue()

        @self.app.job
        def linger() -> None:
            slot, began = current_task()._slot, time.monotonic()
            assert slot is not None
            with ThreadPoolExecutor() as pool:
                pool.submit(contextvars.copy_context().run, step.sleep, "nap", "1000d")
            give_up = time.monotonic() + WAIT.total_seconds() / 2
            while slot._state != "held" and time.monotonic() < give_up:
                time.sleep(0.01)
            seen.put((slot._state, set(slot._lender.keepers), time.monotonic() - began))

        self.cluster.run(self.app)
        linger.enqueue()
        state, keepers, seconds = seen.get(timeout=WAIT.total_seconds())
        # The loan may be over before the job looks, but its recall makes the job a keeper.
        self.assertEqual((state, keepers), ("held", {"linger"}))
        # The loan lasts for the pass's grace and for one more. A stall can only prolong it.
        self.assertGreater(seconds, 1.9 * GRACE_SECONDS_MAX)

    def test_a_signal_keeps_its_type_and_a_test_can_skip_to_its_timeout(self) -> None:
        deadline = self.cluster.now + timedelta(days=3)

        @self.app.job
        def review() -> str:
            step.sleep("yield", 0)
            # The second round is a mistake, which only a timeout leads to.
            while (upload := step.wait_for("upload", Upload, timeout=deadline)) is None:
                pass
            return upload.file.suffix

        self.cluster.run(self.app)
        answered, ignored = review.enqueue(), review.enqueue()
        for value, value_type in ((None, None), (object(), None), ("text", Upload)):
            with self.assertRaisesRegex(SchedulerError, "value"):
                answered.signal("upload", value, value_type)
        self.assertEqual(answered.signal("upload", Upload(Path(__file__))), "DELIVERED")
        self.assertEqual(answered.signal("upload", {"file": ["other"]}), "REPEATED")
        self.cluster.advance_to_timeout(ignored.id)
        self.assertEqual(self.cluster.now, deadline)
        self.assertEqual(answered.result(WAIT), ".py")
        self.assertEqual(ignored.signal("upload"), "TOO_LATE")
        with self.assertRaisesRegex(JobFailed, "a signal needs a name of its own"):
            ignored.result(WAIT)

    def test_a_cancelled_loser_that_begins_without_a_step_reaches_its_stored_wait(self) -> None:
        async def listen() -> None:
            await asyncio.sleep(0.1)
            await step.await_for("veto", bool, timeout="2h")

        async def work() -> None:
            tasks, task_id = self.app.async_client.tasks, current_task().task_id
            steps = None
            while steps is None or steps.signal_count == 0:
                await asyncio.sleep(0.01)
                steps = (await tasks.get(task_id)).steps

        @self.app.job
        async def payout() -> str:
            loser = asyncio.create_task(listen())
            await step.arun("work", work)
            loser.cancel()
            await step.asleep("cooling-off", "1h")
            return await step.arun("pay", lambda: "paid")

        self.cluster.run(self.app)
        handle = payout.enqueue()
        self.cluster.advance("3601s")
        self.assertEqual(handle.state(), "COMPLETED")

    def test_branches_of_gather_that_share_a_lock_go_on_beside_stored_waits(self) -> None:
        lock, done = threading.Lock(), list[str]()

        def act(name: str) -> None:
            self.assertTrue(lock.acquire(blocking=False), "one branch runs inside another")
            try:
                step.run(name, done.append, name)
            finally:
                lock.release()

        def review(name: str) -> None:
            act(f"ask-{name}")
            step.wait_for(name, bool, timeout="1d")
            act(f"pay-{name}")

        @self.app.job
        def blocking(names: list[str]) -> None:
            # Each pass needs arguments of its own.
            step.gather(*(functools.partial(review, names.pop(0)) for _ in range(3)))

        @self.app.job
        async def inline(names: list[str]) -> None:
            step.gather(*(functools.partial(review, names.pop(0)) for _ in range(3)))

        self.cluster.run(self.app)
        for job in (blocking, inline):
            done.clear()
            handle = job.enqueue(["a", "b", "c"])
            self.cluster.advance("1s")
            for name in "acb":
                handle.signal(name, True)
                self.cluster.advance("1ms")
                self.assertEqual(done[-1], f"pay-{name}")
            self.assertEqual((handle.state(), len(done)), ("COMPLETED", 6))

    def test_a_branch_of_gather_does_not_take_the_start_of_a_deferred_one(self) -> None:
        sent = list[str]()

        @self.app.job
        def send(name: str) -> None:
            sent.append(name)

        def review(name: str) -> None:
            step.wait_for(name, bool, timeout="1d")
            if name == "a":
                step.run("note", lambda: None)
            self.app.start_jobs(send.prepare(name))

        @self.app.job
        def reviews() -> None:
            step.gather(lambda: review("a"), lambda: review("b"))

        self.cluster.run(self.app)
        handle = reviews.enqueue()
        self.cluster.advance("2d")
        self.assertEqual((handle.state(), sorted(sent)), ("COMPLETED", ["a", "b"]))

    def test_no_branch_of_gather_takes_a_step_without_a_stored_wait(self) -> None:
        is_rolled_back, paid = False, list[str]()

        @self.app.job
        def payout() -> None:
            if not is_rolled_back:
                step.wait_for("approval", bool, timeout="1d")
            step.gather(*(functools.partial(step.run, one, paid.append, one) for one in "ab"))

        self.cluster.run(self.app)
        handle = payout.enqueue()
        self.cluster.advance("1s")
        is_rolled_back = True
        with self.assertLogs("schedd.worker", "WARNING") as logs:
            handle.signal("approval", False)
            self.cluster.advance("1ms")
        self.assertIn("begin the step a without the job's wait for the signal", logs.output[0])
        self.assertEqual(paid, [])
        handle.cancel()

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

    def test_an_old_worker_leaves_a_step_with_a_new_argument_to_the_new_one(self) -> None:
        new = App(self.app.name, defaults={"queue": self.app.name})
        for app in (self.app, new):
            first = app.job(name="first")(lambda: 7)
        self.app.job(name="refund")(lambda order: "all")
        self.app.job(name="notify")(lambda: "nobody")
        refund = new.job(name="refund")(lambda order, amount="all": amount)
        notify = new.job(name="notify")(lambda order="nobody": order)
        self.cluster.run(self.app)
        new._connect(self.app._connection)
        handles = [
            chain(first.prepare(), one).enqueue() for one in (refund.step(amount=5), notify.step())
        ]
        self.cluster.advance("2s")
        self.cluster.run(new)
        self.cluster.advance("1m")
        self.assertEqual([one.result(WAIT) for one in handles], [5, 7])

    def test_a_step_from_another_language_does_not_wait_for_its_form(self) -> None:
        first = self.app.job(name="first")(lambda: {"order": 7, "unused": 1})
        last = self.app.job(name="last")(lambda order: order)
        self.cluster.run(self.app)
        steps = chain(first.prepare(), last.step())
        steps._last.fields["payload"] = b'result-of:{"member":"#0"}'
        steps._last.fields["metadata"] = {"schedd/form": "abc", "schedd/form-language": "go"}
        self.assertEqual(steps.enqueue().result(WAIT), 7)

    def test_a_producer_creates_the_queues_that_no_worker_has_declared_yet(self) -> None:
        self.app.job(name="moved")(lambda: "old")
        self.cluster.run(self.app)
        new = App(self.app.name, queues={"single": {"labels": {"team": "a"}}, "many": {}})
        new._connect(self.app._connection)
        job = new.job(name="moved", queue="member")(lambda: "new")
        single, many = job.using(queue="single"), job.using(queue="many")
        single.enqueue()
        new.enqueue_many([single.prepare(), many.prepare()])
        All(job.prepare() for _ in range(2)).next(many.prepare()).enqueue()
        self.assertEqual(len(list(new.client.tasks.list(queues=["single"]))), 2)
        self.assertEqual(new.client.queues.get("single").labels["team"], "a")
        with self.assertRaisesRegex(SchedulerError, "no queue") as raised:
            job.using(queue="misspelt").enqueue()
        self.assertEqual([one.reason for one in raised.exception.violations], ["QUEUE_NOT_FOUND"])
        with self.assertLogs("schedd.app") as logs:
            new.declare()
        self.assertRegex("\n".join(logs.output), "updated? queue single")

    def test_a_hook_can_track_the_members_of_a_group(self) -> None:
        tracked, started, failed = [], [], []
        self.app.before_enqueue(lambda new: tracked.append(new.track()))
        self.app.on_failure(lambda failure: failed.append(failure.tracking_id))

        @self.app.middleware
        def note(run: JobRun) -> Iterator[None]:
            if run.kind == "run":
                started.append(run.tracking_id)
            yield

        invert = self.app.job(name="invert")(lambda number: 1 / number)
        self.cluster.run(self.app)
        self.assertEqual([invert.enqueue(1).id], tracked)
        member = invert.prepare(0)
        self.assertEqual(member.arguments, {"number": 0})
        All([member]).next(invert.prepare(2)).enqueue()
        self.cluster.advance("1s")
        self.assertCountEqual(started, tracked[:2])
        self.assertCountEqual(failed, tracked[1:])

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
