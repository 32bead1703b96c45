"""Tests middleware, retry_on, pools, health, chains and declared jobs on a test cluster.

SCHEDD_TESTING_BIN has to name the cluster's program.
"""

import asyncio
import contextlib
import contextvars
import http.client
import json
import logging
import queue
import socket
import threading
import unittest
from collections.abc import Iterator
from datetime import date
from typing import Any

from schedd import (
    All,
    App,
    Handle,
    JobFailed,
    JobRun,
    JobStatus,
    NewJob,
    NonRetryableError,
    Retry,
    RetryAfter,
    SchedulerError,
    Worker,
    WorkerTask,
    chain,
    current_task,
    in_job,
    step,
)
from schedd.testing import TestCluster

WAIT = "60s"
WAIT_SECONDS = 60


def find_free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def probe(port: int, path: str) -> tuple[int, Any]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, json.load(response)


class WorkersTest(unittest.TestCase):
    cluster: TestCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = TestCluster()
        cls.addClassCleanup(cls.cluster.close)
        logging.getLogger("schedd").addHandler(logging.NullHandler())

    def setUp(self) -> None:
        self.name = self._testMethodName[:60]
        self.app = self.new_app()

    def new_app(self, **options: Any) -> App:
        defaults = {"queue": self.name, "retry": Retry(after=["1m"]), **options.pop("defaults", {})}
        app = App(self.name, endpoints=self.cluster.url, defaults=defaults, **options)  # type: ignore[arg-type]
        self.addCleanup(app.client.close)
        return app

    def work(self, app: App | None = None, /, **options: Any) -> None:
        worker = (app or self.app).worker(stop_timeout="0s", **options)
        worker.start()
        self.addCleanup(worker.stop)
        self.addCleanup(worker._abandon_poll)

    def advance(self, duration: str) -> None:
        self.cluster.advance(duration)

    def failure_of(self, handle: Handle[object]) -> JobFailed:
        with self.assertRaises(JobFailed) as raised:
            handle.result(WAIT)
        return raised.exception

    def test_middleware_surrounds_every_kind_of_job(self) -> None:
        seen: list[str] = []
        tenant = contextvars.ContextVar[str]("tenant")

        @self.app.middleware
        def outer(run: JobRun) -> Iterator[None]:
            seen.append(f"{run.kind} {run.job}")
            token = tenant.set(str(run.args[-1]))
            with contextlib.suppress(Exception):
                yield
            tenant.reset(token)

        @self.app.middleware
        @contextlib.contextmanager
        def inner(run: JobRun) -> Iterator[None]:
            seen.append(f"inside {tenant.get()}")
            yield

        @self.app.job
        def blocking(name: str) -> str:
            return tenant.get()

        @self.app.job
        async def coroutine(name: str) -> str:
            raise NonRetryableError(tenant.get())

        @coroutine.on_failure
        def tell(failure: JobFailed, name: str) -> None: ...

        @self.app.batch_job(size=2, wait="30s")
        def batch(items: list[int]) -> None: ...

        self.work()
        self.assertEqual(blocking.enqueue("a").result(WAIT), "a")
        # The outer middleware swallows the exception, which must not complete the job.
        failure = self.failure_of(coroutine.enqueue("b"))
        self.assertEqual(failure.message, "b")
        self.assertIn("in coroutine", str(failure.__cause__))
        self.advance("1s")
        for handle in self.app.enqueue_many([batch.prepare(1), batch.prepare(1)]):
            self.assertIsNone(handle.result(WAIT))
        expected = ["run blocking", "inside a", "run coroutine", "inside b"]
        expected += ["failure coroutine", "inside b", "batch batch", "inside [1, 1]"]
        self.assertEqual(seen, expected)

    def test_middleware_runs_once_around_a_coroutine_that_a_plain_function_returns(self) -> None:
        seen: list[object] = []
        tenant = contextvars.ContextVar[str]("tenant")

        @self.app.middleware
        def enter(run: JobRun) -> Iterator[None]:
            thread, token = threading.current_thread(), tenant.set("a")
            try:
                yield
            finally:
                tenant.reset(token)
                seen.append(thread is threading.current_thread())

        async def work(hangs: bool) -> str:
            with contextlib.suppress(asyncio.CancelledError):
                await (asyncio.Event().wait() if hangs else asyncio.sleep(0))
            seen.append(tenant.get())
            return "done"

        options: Any = {"name": "hidden", "retry": Retry(attempts=1), "timeout": "1s"}
        job: Any = self.app.job(**options)(lambda hangs: work(hangs))
        self.work()
        self.assertEqual(job.enqueue(False).result(WAIT), "done")
        # The timeout cancels the coroutine, and catching that must not complete the job.
        self.assertIn("took longer", self.failure_of(job.enqueue(True)).message)
        self.assertEqual(seen, ["a", True, "a", True])

    def test_middleware_reads_what_a_hook_has_added(self) -> None:
        seen: list[object] = []

        @self.app.before_enqueue
        def stamp(new: NewJob) -> None:
            origin = f"attempt {current_task().attempt_number}" if in_job() else "web"
            new.metadata["origin"] = origin

        @self.app.middleware
        def read(run: JobRun) -> Iterator[None]:
            seen.append((run.task.record.metadata["origin"], dict(run.arguments)))
            yield

        @self.app.job
        def fan_out(depth: int, unit: str = "m") -> None:
            if depth:
                self.app.start_jobs(fan_out.prepare(0))
                if current_task().attempt_number == 1:
                    raise OSError

        self.work()
        handle = fan_out.enqueue(1)
        self.advance("2m")
        handle.result(WAIT)
        outer, inner = ("web", {"depth": 1, "unit": "m"}), ("attempt 1", {"depth": 0, "unit": "m"})
        self.assertCountEqual(seen, [outer, outer, inner])

    def test_a_retry_gets_new_arguments_and_stays_the_same_task(self) -> None:
        seen, stored = [], []

        @self.app.job(retry=Retry(attempts=-1, max_age="366d"))
        async def resume(day: date, start: int = 0, **more: str) -> int:
            seen.append((day.day, start, more))
            if start < 2:
                raise RetryAfter("30d", arguments={"start": start + 1})
            return start

        # This runs before the failure is reported. A crash here would keep the new arguments.
        def look(_: BaseException, task: WorkerTask) -> None:
            stored.append(self.app.client.tasks.get(task.task_id).decoded()["start"])

        first = self.app.job(name="first")(lambda: "2030-01-07")
        self.work(on_handler_error=look)
        handle = chain(first.prepare(), resume.step(note="a")).enqueue()
        self.advance("59d")
        self.assertEqual(len(seen), 2)
        self.advance("2d")
        self.assertEqual(handle.result(WAIT), 2)
        self.assertEqual((seen, stored), ([(7, at, {"note": "a"}) for at in range(3)], [1, 2]))

    def test_new_arguments_are_never_ignored_and_never_come_from_a_stale_attempt(self) -> None:
        attempts: list[WorkerTask] = []

        @self.app.job
        def single(start: int, then: Any) -> None:
            attempts.append(current_task())
            if current_task().attempt_number > 1:
                stale = attempts[-2]
                assert stale._store_arguments is not None
                stale._store_arguments(stale, {"start": 99})
            raise RetryAfter("1s", arguments={"start": then})

        @self.app.batch_job(size=1, wait="1s")
        def many(items: list[int]) -> None:
            raise RetryAfter("1s", arguments={"items": 2})

        self.work()
        self.assertIn("start: must be int", self.failure_of(single.enqueue(0, "one")).message)
        self.assertIn("cannot change the arguments", self.failure_of(many.enqueue(1)).message)
        with self.assertLogs("schedd.worker", "INFO") as logs:
            handle = single.enqueue(0, 1)
            self.advance("2m")
        self.assertEqual([record.levelname for record in logs.records], ["INFO", "ERROR"])
        self.assertEqual(self.app.client.tasks.get(handle.id).decoded()["start"], 1)

    def test_the_application_hears_of_each_failure_that_no_job_handles(self) -> None:
        heard: queue.Queue[object] = queue.Queue()

        @self.app.job(retry=Retry(attempts=1))
        def lock(name: str) -> None:
            raise RetryAfter("1s") from TimeoutError("still locked")

        @self.app.on_failure
        def report(failure: JobFailed) -> None:
            heard.put((failure.job, failure.arguments, failure.error_type, failure.message))

        @self.app.job(retry_on=())
        def handled(number: int) -> None:
            raise KeyError(number)

        handled.on_failure(lambda _, number: heard.put(number))
        with self.app.worker():
            lock.enqueue("a")
            expected = ("lock", {"name": "a"}, "TimeoutError", "still locked")
            self.assertEqual(heard.get(timeout=WAIT_SECONDS), expected)
            handled.enqueue(7)
            self.assertEqual(heard.get(timeout=WAIT_SECONDS), 7)

    def test_a_status_needs_only_an_id(self) -> None:
        go_on = threading.Event()

        @self.app.job(retry_on=(), metadata={"owner": "ada"})
        def load(kind: str) -> object:
            current_task().report_progress(done=1, total=2)
            go_on.wait(WAIT_SECONDS)
            return {"small": [1], "large": ["x" * 70_000], "odd": object()}[kind]

        def read(handle: Handle[object]) -> JobStatus:
            status = self.app.status(handle.id)
            assert status is not None
            return status

        with self.app.worker():
            small = load.enqueue("small")
            next(update for update in small.watch() if update.progress)
            now = read(small)
            self.assertEqual((now.job, now.ended, now.progress), ("load", False, (1, 2, "")))
            self.assertEqual(
                (now.result, now.failure, now.metadata), (None, None, {"owner": "ada"})
            )
            go_on.set()
            large, odd, failed = (load.enqueue(kind) for kind in ("large", "odd", "unknown"))
            for handle in (small, large, odd, failed):
                list(handle.watch())
        self.assertEqual((read(small).ended, read(small).result), (True, [1]))
        self.assertRaisesRegex(ValueError, "truncated|left out", lambda: read(large).result)
        self.assertRaisesRegex(ValueError, "left out", lambda: read(odd).result)
        self.assertIn("KeyError", str(read(failed).failure))
        self.assertEqual([self.app.status(one) for one in ("none", "a b/", "")], [None] * 3)

    def test_a_schedule_that_is_none_is_removed(self) -> None:
        for cron in ("@daily", None):
            app = self.new_app()
            app.job(name="backup", cron=cron, time_zone="Europe/Paris")(lambda: None)
            app.declare()
            ids = [one.schedule_id for one in app.client.schedules.list()]
            self.assertEqual(f"{self.name}:backup" in ids, cron is not None)

    def test_middleware_that_does_not_yield_fails_the_job(self) -> None:
        def skip(run: JobRun) -> Iterator[None]:
            yield from ()

        app = self.new_app(middleware=[skip], defaults={"retry": Retry(attempts=1)})
        job = app.job(name="skipped")(lambda: None)
        self.work(app)
        self.assertIn("skip did not yield", self.failure_of(job.enqueue()).message)

    def test_only_named_errors_are_retried(self) -> None:
        app = self.new_app(defaults={"retry_on": (OSError,)})
        wrapped = RuntimeError()
        wrapped.__cause__ = OSError()
        errors = [KeyError(), KeyboardInterrupt(), ConnectionError(), wrapped, RetryAfter("1s")]

        @app.job
        def single(at: int) -> None:
            raise errors[at]

        @app.batch_job(size=2, wait="100ms")
        def many(ats: list[int]) -> list[int | Exception]:
            return [OSError() if at else KeyError() for at in ats]

        self.work(app)
        handles: list[Handle[object]] = [single.enqueue(at) for at in range(len(errors))]
        handles += [many.enqueue(0), many.enqueue(1)]
        self.advance("2m")
        tasks = [app.client.tasks.get(handle.id) for handle in handles]
        self.assertEqual([task.attempt_count for task in tasks], [1, 1, 2, 2, 2, 1, 2])
        failure = self.failure_of(handles[0])
        self.assertEqual((failure.error_type, failure.end_reason), ("KeyError", "PERMANENT_ERROR"))

    def test_a_batch_with_too_few_results_is_not_repeated(self) -> None:
        short: Any = self.app.batch_job(size=1, wait="1s", name="short")(lambda items: [])
        self.work()
        failure = self.failure_of(short.enqueue(1))
        self.assertEqual(failure.error_type, "InvalidResult")
        self.assertEqual(failure.end_reason, "PERMANENT_ERROR")

    def test_a_generator_function_fails_for_good(self) -> None:
        def plain() -> Any:
            yield

        async def streaming() -> Any:
            yield

        def many(items: list[int]) -> Any:
            yield

        def handle(task: WorkerTask) -> Iterator[None]:
            yield

        handles = [self.app.job(one).enqueue() for one in (plain, streaming)]
        handles.append(self.app.batch_job(size=1, wait="1s")(many).enqueue(1))
        returning = self.app.job(name="returning")(lambda: plain()).enqueue()
        self.work()
        for failure in map(self.failure_of, handles):
            self.assertEqual(failure.end_reason, "PERMANENT_ERROR")
            self.assertIn("is a generator function", failure.message)
        tasks = self.app.client.tasks
        self.assertEqual(tasks.wait(returning.id).state, "COMPLETED")
        with Worker(self.app.client, {"bare": handle}, queues=[self.name]):
            bare = tasks.create(worker="bare", queue=self.name)
            self.assertEqual(tasks.wait(bare.task_id).state, "FAILED")

    def test_a_generator_step_runs_after_its_repair_and_a_redrive(self) -> None:
        effects: list[str] = []

        def stream() -> Any:
            effects.append("sent")
            yield

        versions: list[Any] = [stream]

        @self.app.job
        def mail() -> None:
            step.run("send", versions[-1])

        handle = mail.enqueue()
        self.work()
        failure = self.failure_of(handle)
        versions.append(lambda: effects.append("sent"))
        self.app.client.tasks.retry(handle.id)
        handle.result(WAIT)
        self.assertEqual(effects, ["sent"])
        self.assertIn("its function is a generator function", failure.message)

    def test_waits_leave_room_to_enqueue_and_all_get_their_results(self) -> None:
        job = self.app.job(name="awaited")(lambda: "done")

        async def follow(task_id: str) -> None:
            async for _ in job.async_handle(task_id).watch():
                pass

        async def serve() -> list[object]:
            ids = [one.id for one in await self.app.aenqueue_many([job.prepare()] * 300)]
            results = asyncio.gather(*(job.async_handle(one).result(WAIT) for one in ids))
            watches = asyncio.gather(*map(follow, ids))
            # Behind five rounds of long polls, a call would outlast its timeout.
            for _ in range(3):
                await job.aenqueue()
            await asyncio.to_thread(self.work)
            await asyncio.gather(watches, results)
            await self.app.async_client.close()
            return list(results.result())

        self.assertEqual(asyncio.run(serve()), ["done"] * 300)

    def test_slow_jobs_take_only_the_slots_of_their_own_pool(self) -> None:
        began: queue.SimpleQueue[int] = queue.SimpleQueue()
        may_end = threading.Event()
        self.addCleanup(may_end.set)

        @self.app.job
        def slow(number: int) -> None:
            began.put(number)
            may_end.wait()

        quick = self.app.job(name="quick")(lambda: "quick")
        mail = self.app.job(name="mail", queue="pooled-mail")(lambda: "mail")
        port = find_free_port()
        pools = {"job_concurrency": {"slow": 2}, "queue_concurrency": {"pooled-mail": 3}}
        self.work(concurrency=1, health_port=port, health_host="127.0.0.1", **pools)
        handles = self.app.enqueue_many(slow.prepare(number) for number in range(3))
        for _ in range(2):
            began.get(timeout=WAIT_SECONDS)
        ready = (200, {"status": "ready", "running": 2, "concurrency": 6})
        self.assertEqual([probe(port, "/readyz"), probe(port, "/healthz")], [ready, ready])
        self.assertEqual(probe(port, "/")[0], 404)
        self.assertEqual([job.enqueue().result(WAIT) for job in (quick, mail)], ["quick", "mail"])
        self.assertEqual([handle.state() for handle in handles].count("READY"), 1)
        may_end.set()
        for handle in handles:
            handle.result(WAIT)
        with self.assertRaisesRegex(SchedulerError, "health_port: cannot listen"):
            self.app.worker(health_port=port, health_host="127.0.0.1").start()

    def test_a_worker_ends_when_all_its_pools_are_idle_and_warns_of_a_timeout(self) -> None:
        later = self.app.job(name="later")(lambda: "done")
        handles: list[Handle[str]] = []

        @self.app.job(timeout="1s")
        def slow() -> None:
            # The other pool is idle meanwhile, for longer than the idle timeout and two polls.
            threading.Event().wait(4.5)
            handles.append(later.enqueue())

        first = slow.enqueue()
        with self.assertLogs("schedd.worker", "WARNING") as logs:
            self.app.worker(idle_timeout="1s", job_concurrency={"slow": 1}).run()
        self.assertEqual([first.state(), handles[0].state()], ["COMPLETED"] * 2)
        self.assertRegex(logs.output[0], "The job slow may take 1 s: .* raise the job's timeout")

    def test_a_worker_without_a_cluster_is_alive_but_not_ready(self) -> None:
        port = find_free_port()
        app = App("alone", endpoints=f"127.0.0.1:{find_free_port()}", timeout="200ms")
        app.job(name="idle")(lambda: None)
        with app.worker(health_port=port, health_host="127.0.0.1"):
            status, body = probe(port, "/readyz")
            self.assertEqual((status, body["status"]), (503, "disconnected"))
            self.assertEqual(probe(port, "/healthz")[0], 200)
        self.assertRaises(ConnectionError, probe, port, "/healthz")

    def test_a_worker_whose_slots_are_all_hung_is_not_alive(self) -> None:
        may_end, overdue, port = threading.Event(), threading.Event(), find_free_port()
        self.addCleanup(may_end.set)
        hang = self.app.job(name="hang", timeout="1s")(lambda: may_end.wait())
        health = {"health_port": port, "health_host": "127.0.0.1"}
        self.work(concurrency=1, on_error=lambda _: overdue.set(), **health)
        hang.enqueue()
        self.assertTrue(overdue.wait(WAIT_SECONDS))
        stuck = {"status": "stuck", "running": 1, "concurrency": 1}
        self.assertEqual(probe(port, "/healthz"), (503, stuck))

    def test_each_step_of_a_chain_gets_the_result_before_it(self) -> None:
        @self.app.job
        def begin(day: int) -> date:
            return date(2030, 1, day)

        @self.app.job
        async def show(prefix: str, day: date, suffix: str = "!") -> str:
            return f"{prefix}{day:%d}{suffix}"

        @self.app.batch_job(size=5, wait="10ms")
        def measure(texts: list[str]) -> list[int]:
            return list(map(len, texts))

        @self.app.job
        def total() -> int:
            return sum(one.result for one in self.app.awaited().results(measure))

        self.work()
        steps = (begin.prepare(7), show.step(prefix="day "))
        self.assertEqual(chain(*steps).enqueue().result(WAIT), "day 07!")
        both = All([chain(*steps, measure), chain(*steps, measure.step().named("second"))])
        whole = chain(both.next(total.prepare()), begin, show.step(prefix="", suffix="?"))
        self.assertEqual(whole.enqueue().result(WAIT), "14?")

    def test_a_failed_chain_shows_the_first_error_and_tells_the_failure_handlers(self) -> None:
        told = []

        @self.app.job
        def halve(number: int) -> int:
            if number % 2:
                raise NonRetryableError(f"{number} is odd")
            return number // 2

        @halve.on_failure
        def tell(failure: JobFailed, number: int) -> None:
            told.append((number, failure.has_valid_input, self.app.awaited().total))

        huge = self.app.job(name="huge")(lambda: "x" * 70_000)
        echo = self.app.job(name="echo")(lambda text: text)
        self.work()
        failure = self.failure_of(chain(halve.prepare(6), halve, echo, halve).enqueue())
        self.assertIn("3 is odd", failure.message)
        self.advance("1s")
        self.assertCountEqual(told, [(3, True, 1), (None, False, 3)])
        failure = self.failure_of(chain(huge.prepare(), echo).enqueue())
        self.assertRegex(f"{failure.error_type} {failure.message}", "InvalidResult .* 64 KiB")

    def test_the_task_of_any_producer_gets_the_declared_policy(self) -> None:
        told = []

        @self.app.job(retry=Retry(attempts=1), timeout="10m")
        def pay_out(cents: int) -> None:
            raise OSError

        @pay_out.on_failure
        def tell(failure: JobFailed, cents: int) -> None:
            told.append((failure.error_type, cents, failure.has_valid_input))

        self.work()
        tasks = self.app.client.tasks
        created = [tasks.create(worker="pay_out", payload={"cents": one}) for one in (5, "five")]
        self.advance("1m")
        self.assertCountEqual(told, [("OSError", 5, True), ("InvalidPayload", "five", False)])
        task = tasks.get(created[0].task_id)
        self.assertEqual((task.queue, str(task.attempt_timeout)), (self.name, "0:10:00"))
        self.assertEqual((task.state, task.attempt_count), ("FAILED", 1))

    def test_an_old_worker_leaves_a_new_payload_to_the_new_worker(self) -> None:
        def define(app: App, hint: object) -> Any:
            def paint(colour: Any) -> str:
                return str(colour)

            paint.__annotations__["colour"] = hint
            return app.job(retry=Retry(attempts=1))(paint)

        refused, new = threading.Event(), self.new_app()
        define(self.app, int)
        paint = define(new, int | str)
        self.work(on_handler_error=lambda *_: refused.set())
        new.declare()
        handle = paint.enqueue("red")
        self.assertTrue(refused.wait(WAIT_SECONDS))
        self.advance("100ms")
        self.work(new)
        self.advance("20m")
        self.assertEqual(handle.result(WAIT), "red")

    def test_an_argument_is_dropped_only_when_no_worker_may_use_it(self) -> None:
        old, new, errors = self.app, self.new_app(), []

        @old.job(name="refund")
        def refund_all(order: int) -> str:
            return f"all as {current_task().record.content_type}"

        @new.job(name="refund")
        def refund(order: int, cents: int = 0) -> str:
            return f"{cents} cents"

        self.work(on_handler_error=lambda *given: errors.append(given))
        partial, whole = refund.enqueue(1, cents=5), refund.enqueue(2)
        self.assertEqual(whole.result(WAIT), "all as application/json")
        self.advance("5s")
        self.assertGreater(old.client.tasks.get(partial.id).snooze_count, 0)
        # The pause saves the worker from refusing the task four times a minute.
        old.client.queues.pause(self.name)
        self.advance("15m")
        with self.assertLogs("schedd.worker", "WARNING") as logs:
            old.client.queues.resume(self.name)
            self.advance("20s")
            self.assertEqual(partial.result(WAIT), "all as application/json")
        self.assertIn("without its argument cents", logs.output[0])
        self.assertEqual(errors, [])

    def test_the_failure_handler_of_a_digest_reaches_every_event(self) -> None:
        told = []

        @self.app.digest_job(wait="1m", max=3)
        def notify(events: list[int]) -> None:
            raise NonRetryableError

        @notify.on_failure
        def tell(failure: JobFailed, event: int) -> None:
            told.append(event)
            if event == 2 and current_task().attempt_number == 1:
                raise OSError

        self.work()
        for event in (1, 2, 3):
            notify.enqueue(event)
        self.advance("5m")
        self.assertEqual(told, [1, 2, 3, 1, 2, 3])

    def test_a_job_never_passes_for_another_with_the_same_id_or_key(self) -> None:
        mail = self.app.job(name="letter")(lambda: "mailed")
        invoice = self.app.job(name="invoice")(lambda: "invoiced")
        # The server does not know these jobs yet.
        first = mail.using(queue="default", task_id="order-6", if_exists="keep").enqueue()
        with self.assertRaisesRegex(SchedulerError, "TASK_EXISTS.*letter"):
            invoice.using(queue="default", task_id="order-6", if_exists="keep").enqueue()
        other = invoice.handle(first.id)
        for call in (other.cancel, other.state, lambda: next(other.watch())):
            self.assertRaisesRegex(SchedulerError, "belongs to the job letter", call)
        self.work()
        mail.using(task_id="order-7").enqueue().result(WAIT)
        with self.assertRaisesRegex(SchedulerError, "belongs to the job letter"):
            invoice.handle("order-7").result(WAIT)
        debounce = {"key": "order-8", "window": "1h", "on_conflict": "debounce"}
        handles = [job.using(dedupe=debounce, delay="1s").enqueue() for job in (mail, invoice)]
        self.advance("2s")
        self.assertEqual([handle.result(WAIT) for handle in handles], ["mailed", "invoiced"])
