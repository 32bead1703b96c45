"""If this breaks, a call of the client does not do on a real node what it says.

test-cluster/interfaces/clients/python-package.cluster.ts starts the node, with TLS and access
control.
"""

import asyncio
import ctypes
import importlib.util
import os
import queue
import ssl
import sys
import threading
import unittest
import unittest.mock
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, date, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

from schedd import (
    App,
    AsyncClient,
    AsyncWorker,
    Backoff,
    Client,
    NonRetryableError,
    RetryAfter,
    SchedulerError,
    TaskFields,
    Worker,
    WorkerTask,
)
from schedd._batch import BATCH_TASKS_MAX
from schedd.models import (
    Dedupe,
    HttpStatusRange,
    PayloadFilter,
    RateLimit,
    RetryPolicy,
    RetryRule,
    TimeRange,
    WebhookTarget,
)
from schedd.receiver import Delivery

ENDPOINT, API_KEY = os.environ["ENDPOINT"], os.environ["API_KEY"]
HOUR, MINUTE = timedelta(hours=1), timedelta(minutes=1)
LATER = datetime.now(UTC).replace(microsecond=0) + timedelta(days=30)
ONCE = RetryPolicy(max_attempts=1)

tls = ssl.create_default_context(cafile=os.environ["AUTHORITY"])


class LiveTest(unittest.TestCase):
    def setUp(self) -> None:
        namespace = f"n{uuid.uuid4().hex}"
        self.options: dict[str, Any] = {
            "namespace": namespace,
            "api_key": API_KEY,
            "tls": tls,
            "timeout": MINUTE,
        }
        self.client = Client(ENDPOINT, **self.options)
        self.addCleanup(self.client.close)
        self.client.request(
            "POST",
            "/v1/namespaces",
            {"namespace": {"namespace": namespace}, "requestId": namespace},
        )

    @contextmanager
    def fails_with(self, pattern: str) -> Iterator[None]:
        with self.assertRaisesRegex(SchedulerError, f"^{pattern}"):
            yield

    def test_the_life_of_a_task(self) -> None:
        tasks = self.client.tasks
        retry = RetryPolicy(
            max_attempts=3, jitter=0, rules=[RetryRule([HttpStatusRange(409)], action="SUCCEED")]
        )
        fields: TaskFields = {"task_id": "a:run", "worker": "w", "at": LATER, "payload": {"ü": 1}}
        fields |= {"retry": retry, "labels": {"my_team": "x"}}
        created = tasks.create(**fields, request_id="r")
        again = tasks.create(**fields, request_id="r")
        self.assertEqual((created.existing, again.existing), (False, True))
        task = tasks.get("a:run")
        self.assertEqual(
            (task.state, task.schedule_time, task.decoded()), ("PENDING", LATER, {"ü": 1})
        )
        assert task.retry_policy is not None
        self.assertEqual(
            (task.retry_policy.jitter, task.retry_policy.rules[0].action), (0, "SUCCEED")
        )
        self.assertEqual(task.labels, {"my_team": "x"})

        tasks.update("a:run", labels={}, payload="text", priority=4, worker="v", etag=task.etag)
        changed = tasks.get("a:run")
        self.assertEqual(
            (changed.labels, changed.decoded(), changed.priority, changed.schedule_time),
            ({}, "text", 4, LATER),
        )
        with self.fails_with("VERSION_MISMATCH"):
            tasks.cancel("a:run", etag=task.etag)
        self.assertEqual(
            tasks.reschedule("a:run", at=LATER + HOUR).task.schedule_time, LATER + HOUR
        )
        self.assertTrue(tasks.explain("a:run")[0].message)
        with self.fails_with("DEADLINE_EXCEEDED: task a:run is still PENDING"):
            tasks.wait("a:run", timeout=timedelta())
        tasks.run("a:run")
        self.assertEqual(tasks.wait("a:run", states=["READY"], timeout=MINUTE).state, "READY")
        tasks.delete("a:run", force=True)
        tasks.delete("a:run", allow_missing=True)
        with self.fails_with("TASK_NOT_FOUND"):
            tasks.get("a:run")

    def test_batches_lists_and_counts(self) -> None:
        tasks = self.client.tasks
        wanted: list[Any] = [
            {"worker": "w", "at": LATER, "labels": {"odd": str(n % 2)}} for n in range(510)
        ]
        wanted[3], wanted[4] = {"worker": "w", "priority": 99}, {"worker": "w", "dealy": HOUR}
        results = tasks.create_many(wanted, request_id="r")
        errors = {at: one.error.code for at, one in enumerate(results) if one.error}
        self.assertEqual(errors, {3: "INVALID_ARGUMENT", 4: "INVALID_ARGUMENT"})
        ids = {one.task_id for one in results if not one.error}
        self.assertEqual({task.task_id for task in tasks.list(page_size=200)}, ids)
        self.assertEqual(
            tasks.create(**wanted[509], request_id="r.509").task_id, results[509].task_id
        )
        count = tasks.count(
            states=["PENDING", "READY"],
            label_selector="odd=1",
            schedule_time=TimeRange(from_=LATER),
        )
        self.assertEqual((count.count, count.by_state), (254, {"PENDING": 254}))
        dedupe = Dedupe("k", on_conflict="RETURN_EXISTING")
        self.assertEqual(
            [tasks.create(worker="w", dedupe=dedupe).existing for _ in "ab"], [False, True]
        )

    def test_an_interrupted_batch_is_repeated_under_the_request_id_of_its_error(self) -> None:
        keys = [API_KEY]

        def key_for_one_request() -> str:
            if not keys:
                raise KeyboardInterrupt
            return keys.pop()

        tasks: list[TaskFields] = [{"worker": "w", "at": LATER}] * (BATCH_TASKS_MAX + 1)
        options: dict[str, Any] = {**self.options, "api_key": key_for_one_request}
        with Client(ENDPOINT, **options) as client, self.assertRaises(KeyboardInterrupt) as raised:
            client.tasks.create_many(tasks)
        error = raised.exception.__cause__
        assert isinstance(error, SchedulerError)
        self.client.tasks.create_many(tasks, request_id=error.request_id)
        self.assertEqual(self.client.tasks.count().count, len(tasks))

    def test_many_schedules(self) -> None:
        schedules = self.client.schedules
        yearly: Any = {"cron": "0 9 1 1 *", "task": {"worker": "w"}}
        wanted: Any = {"a": {**yearly, "cron": "never"}, "b": {"corn": ""}, "c": yearly}
        tries = [
            schedules.create_many(wanted, request_id="r"),
            schedules.create_many(wanted, request_id="r"),
            schedules.create_many(wanted, allow_existing=True),
        ]
        for at, results in enumerate(tries):
            self.assertEqual(
                {one.schedule_id: one.error.code if one.error else one.existing for one in results},
                {"a": "INVALID_ARGUMENT", "b": "INVALID_ARGUMENT", "c": at > 0},
            )
        self.assertTrue(schedules.create("c", **yearly, request_id="r.2").existing)

    def test_backfill(self) -> None:
        schedules = self.client.schedules
        schedules.create("b", cron="@yearly", task={"worker": "w"})
        start, until = datetime(2020, 1, 1, tzinfo=UTC), datetime(2023, 1, 1, tzinfo=UTC)
        counted = schedules.backfill("b", from_=start, until=until, dry_run=True, force=True)
        self.assertEqual((counted.dry_run, counted.total_count), (True, 3))
        begun = schedules.backfill("b", from_=start, until=until, overlap_policy="SKIP")
        ended = self.client.operations.wait(begun.operation_id)
        self.assertEqual((ended.succeeded_count, ended.failed_count), (1, 2))

    def test_schedules(self) -> None:
        schedules = self.client.schedules
        made = schedules.create(
            "s", cron="0 9 1 1 *", time_zone="Asia/Tokyo", task={"worker": "w", "payload": [1]}
        )
        self.assertEqual((made.state, made.next_times[0].hour), ("ACTIVE", 0))
        changed = schedules.update(
            "s", every=timedelta(days=300), task={"priority": 2}, overlap_policy="ALLOW_ALL"
        )
        assert changed.spec is not None
        assert changed.task_template is not None
        self.assertEqual((changed.spec.cron, changed.spec.time_zone), ([], "Asia/Tokyo"))
        self.assertEqual(
            (changed.task_template.priority, changed.task_template.decoded()), (2, [1])
        )
        run = schedules.trigger("s", payload=[2])
        self.assertEqual(self.client.tasks.get(run.task_id).decoded(), [2])
        self.assertIn(run.task_id, [task.task_id for task in schedules.occurrences("s")])
        self.assertEqual(list(schedules.occurrences("s", from_=LATER)), [])
        self.assertEqual(schedules.explain("s", at=run.nominal_time)[0].code, "RAN")
        for period in (run.nominal_time.date(), f"{run.nominal_time:%Y-%m}"):
            told = schedules.explain("s", at=period, time_zone="UTC")
            self.assertTrue(any(run.task_id in one.message for one in told), told)
        self.assertEqual(schedules.pause("s", reason="why", until=LATER).state, "PAUSED")
        self.assertEqual([one.schedule_id for one in schedules.list(states=["PAUSED"])], ["s"])
        self.assertEqual(schedules.resume("s").state, "ACTIVE")
        schedules.delete("s", cancel_tasks=True)
        with self.fails_with("SCHEDULE_NOT_FOUND"):
            schedules.get("s")
        for _ in "ab":
            schedules.update("t", allow_missing=True, cron="@yearly", task={"worker": "w"})
        self.assertTrue(
            schedules.create(
                "t", allow_existing=True, cron="@yearly", task={"worker": "w"}
            ).existing
        )
        first, second = schedules.preview(every=HOUR, count=2, after=LATER)
        assert first.nominal_time is not None
        self.assertEqual(second.nominal_time, first.nominal_time + HOUR)
        self.assertGreaterEqual(first.nominal_time, LATER)

    def test_an_update_changes_what_it_names(self) -> None:
        schedules, queues = self.client.schedules, self.client.queues
        start = datetime(2099, 3, 8, tzinfo=UTC)
        schedules.create(
            "u", every=HOUR, start_time=start, time_zone="Asia/Tokyo", task={"worker": "w"}
        )
        changed = schedules.update(
            "u", cron="0 23 * * *", end_time=date(2099, 3, 10), exclude_times=[date(2099, 3, 9)]
        )
        self.assertEqual([(one.day, one.hour) for one in changed.next_times], [(8, 14), (10, 14)])
        extra = [start + HOUR]
        with self.assertRaisesRegex(SchedulerError, "single times .* give cron too"):
            schedules.update("u", times=extra)
        schedules.update("u", cron="0 23 * * *", times=extra)
        with self.assertRaisesRegex(SchedulerError, "several kinds .* give times too"):
            schedules.update("u", cron="@daily")
        passed: Any = {"cron": "@daily", "times": [datetime(2020, 1, 1, tzinfo=UTC)]}
        with self.assertRaisesRegex(SchedulerError, "passed"):
            schedules.update("u", **passed)
        schedules.apply("u", **passed, exclude_times=[date(2099, 3, 9)], task={"worker": "w"})
        changed = schedules.update("u", every=HOUR)
        spec = changed.spec
        self.assertEqual(spec and (len(spec.cron), len(spec.times)), (0, 1))
        for excluded in ([date(2099, 3, 8)], extra, []):
            with self.assertRaisesRegex(SchedulerError, "2099-03-09: give exclude_dates too"):
                schedules.update("u", exclude_times=excluded)
        spec = schedules.update("u", exclude_times=[], exclude_dates=[]).spec
        self.assertEqual(spec and spec.exclude_dates, [])
        schedules.delete("u")
        queues.create("u", rate_limit=RateLimit(5, max_concurrent_dispatches=3))
        limit = queues.update("u", rate_limit=RateLimit(9)).rate_limit or RateLimit()
        self.assertEqual((limit.max_dispatches_per_second, limit.max_concurrent_dispatches), (9, 3))
        unpaced = RateLimit(None, max_concurrent_dispatches=5)
        limit = queues.update("u", rate_limit=unpaced).rate_limit
        self.assertEqual(limit, RateLimit(max_concurrent_dispatches=5))
        queues.delete("u")

    def test_apply_clears_what_the_code_no_longer_says(self) -> None:
        schedules = self.client.schedules
        schedules.apply(
            "s", cron="@yearly", time_zone="Asia/Tokyo", task={"worker": "w", "payload": [1]}
        )
        schedules.pause("s")
        now = schedules.apply("s", every=timedelta(days=300), task={"worker": "w"})
        assert now.spec is not None
        assert now.task_template is not None
        self.assertEqual((now.spec.cron, now.spec.time_zone), ([], "UTC"))
        self.assertEqual((now.state, now.task_template.payload), ("PAUSED", b""))

    def test_warnings_are_logged_once_or_go_to_the_hook(self) -> None:
        fields: Any = {"cron": "0 9 31 * *", "task": {"worker": "bill"}}
        with self.assertLogs("schedd.client") as logs:
            self.client.schedules.create("a", **fields)
            self.client.schedules.create("b", **fields)
        self.assertEqual(["SHORT_MONTHS" in line for line in logs.output], [True])
        codes: list[str] = []
        with Client(ENDPOINT, **self.options, on_warning=lambda w: codes.append(w.code)) as client:
            client.schedules.create("c", **fields)
        self.assertEqual(codes, ["SHORT_MONTHS"])

    def test_a_worker_says_why_it_could_not_renew_its_leases(self) -> None:
        def hold_the_lock(task: WorkerTask) -> object:
            task.report_progress({"done": 3})
            # Unlike CDLL, PyDLL keeps the interpreter's lock during a call.
            ctypes.PyDLL(None).sleep(4)
            return task.progress

        self.client.tasks.create(task_id="a", worker="hold")
        worker = Worker(self.client, {"hold": hold_the_lock}, lease_ttl=timedelta(seconds=5))
        with self.assertLogs("schedd.worker") as logs, worker:
            result = self.client.tasks.wait("a", timeout=MINUTE).result
        self.assertRegex(logs.output[0], "interpreter's lock. Raise lease_ttl")
        self.assertEqual(result and result.decoded(), '{"done":3}')

    def test_queues(self) -> None:
        queues = self.client.queues
        queues.create("q", rate_limit=RateLimit(0.5), retry=ONCE)
        changed = queues.update("q", rate_limit=None, attempt_timeout=MINUTE)
        self.assertEqual(
            (changed.rate_limit or RateLimit(), changed.attempt_timeout), (RateLimit(), MINUTE)
        )
        self.assertEqual(queues.pause("q").state, "PAUSED")
        self.assertEqual([one.queue_id for one in queues.list(states=["PAUSED"])], ["q"])
        self.assertEqual(queues.resume("q").state, "RUNNING")
        self.assertEqual(queues.stats("q").dead_letter_count, 0)
        self.client.tasks.create(worker="w", queue="q", at=LATER)
        operation = queues.delete("q", force=True)
        assert operation is not None
        self.assertEqual(
            self.client.operations.wait(operation.operation_id, timeout=MINUTE).state, "SUCCEEDED"
        )
        self.assertEqual(self.client.operations.cancel(operation.operation_id).state, "SUCCEEDED")
        self.assertEqual(self.client.operations.get(operation.operation_id).kind, "DELETE_QUEUE")

    def test_rerun_by_payload(self) -> None:
        tasks, operations = self.client.tasks, self.client.operations
        for user in "ab":
            tasks.create(task_id=user, worker="w", payload={"user": user})
        of_a = PayloadFilter(fields=["user=a"])
        retry = RetryPolicy(max_attempts=7)
        operations.wait(operations.update_task_policy(payload=of_a, retry=retry).operation_id)
        tasks.cancel("a")
        rerun = operations.rerun_tasks(payload=of_a, states=["CANCELLED"], attempt_timeout=MINUTE)
        self.assertEqual(operations.wait(rerun.operation_id).succeeded_count, 1)
        (copy,) = tasks.list(payload=of_a, states=["PENDING", "READY"])
        self.assertEqual(copy.attempt_timeout, MINUTE)
        self.assertEqual(copy.retry_policy and copy.retry_policy.max_attempts, 7)
        tasks.cancel("b")
        self.assertEqual(tasks.rerun("b").labels, {"schedd/rerun-of": "b"})
        with self.assertRaisesRegex(SchedulerError, "is doing its work"):
            tasks.rerun("b")
        tasks.rerun("b", force=True)
        purge = self.client.dead_letters.purge(only_settled=True)
        self.assertIn("whose work a rerun has done", purge.detail)

    def test_dead_letters(self) -> None:
        tasks, letters = self.client.tasks, self.client.dead_letters

        def handle(task: WorkerTask) -> str:
            if task.attempt_number == 1:
                raise NonRetryableError("no such address")
            return f"got {task.payload}"

        with Worker(self.client, {"*": handle}):
            for task_id in "abcd":
                tasks.create(task_id=task_id, worker="w", payload="old")
                tasks.wait(task_id, timeout=MINUTE)
            self.assertEqual(len(list(letters.list(error_contains="address"))), 4)
            self.assertEqual(letters.get("a").reason, "PERMANENT_ERROR")
            (attempt,) = tasks.attempts("a")
            self.assertIn("raise NonRetryableError", attempt.error.stack if attempt.error else "")
            redriven = letters.redrive("a", payload="new", new_idempotency_key=True)
            self.assertRegex(redriven.renewed_idempotency_key, r"^a\+\d+$")
            tasks.retry("b", force=True)
            for operation in (
                letters.redrive_all(task_id_prefix="c", attempt_timeout=MINUTE, force=True),
                letters.purge(task_id_prefix="d"),
            ):
                self.assertEqual(
                    self.client.operations.wait(
                        operation.operation_id, timeout=MINUTE
                    ).succeeded_count,
                    1,
                )
            self.assertEqual(
                {tasks.wait(one, timeout=MINUTE).state for one in "abc"}, {"COMPLETED"}
            )
        self.assertEqual((tasks.result("a").decoded(), list(letters.list())), ("got new", []))

    def test_no_handler_ends_its_worker_or_loses_its_outcome(self) -> None:
        def throw(error: BaseException) -> Callable[[WorkerTask], object]:
            def handle(_: WorkerTask) -> None:
                raise error

            return handle

        async def coroutine(_: WorkerTask) -> str:
            return "ran"

        async def without_await(task: WorkerTask) -> object:
            return coroutine(task)

        cases: dict[str, tuple[Callable[[WorkerTask], object], str]] = {
            "exit": (lambda _: sys.exit(3), "FAILED SystemExit"),
            "stop": (lambda _: next(iter(())), "FAILED "),
            "surrogate": (throw(ValueError("\udc80" * 9000)), "FAILED ValueError"),
            "long-wait": (throw(RetryAfter(timedelta(days=999))), "FAILED"),
            "bad-json": (lambda task: task.payload, "FAILED NonRetryableError"),
            "object": (lambda _: object(), "COMPLETED the result was left out"),
            "hidden": (lambda task: coroutine(task), "COMPLETED ran"),
            "without-await": (without_await, "COMPLETED ran"),
        }
        handlers = {name: handler for name, (handler, _) in cases.items()}
        with Worker(self.client, handlers, on_error=lambda _: None):
            for name, (_, expected) in cases.items():
                self.client.tasks.create(
                    task_id=name,
                    worker=name,
                    retry=ONCE,
                    payload=b"{",
                    content_type="application/json",
                )
                task = self.client.tasks.wait(name, timeout=MINUTE)
                error = task.last_error
                detail = task.result.decoded() if task.result else error and error.error_type
                self.assertRegex(f"{task.state} {detail}", f"^{expected}", name)
                self.assertEqual(error.kind if error else "WORKER", "WORKER")

    def test_a_result_outlasts_a_key_that_is_missing_or_expired(self) -> None:
        faults: list[Callable[[], str]] = []
        options: dict[str, Any] = {
            **self.options,
            "api_key": lambda: faults.pop()() if faults else API_KEY,
        }

        def issuer_is_down() -> str:
            raise ConnectionError

        handlers = {
            "missing": lambda _: faults.append(issuer_is_down),
            "expired": lambda _: faults.append(lambda: "expired"),
        }
        with Worker(Client(ENDPOINT, **options), handlers, concurrency=1, on_error=lambda _: None):
            for name in handlers:
                with self.subTest(name):
                    self.client.tasks.create(task_id=name, worker=name, retry=ONCE)
                    task = self.client.tasks.wait(name, timeout=MINUTE)
                    self.assertEqual(task.state, "COMPLETED")

    def test_a_failure_is_logged_with_its_traceback_or_goes_to_the_hook(self) -> None:
        def fail(task_id: str, **options: Any) -> None:
            with Worker(self.client, {"divide": lambda _: 1 / 0}, **options):
                self.client.tasks.create(task_id=task_id, worker="divide", retry=ONCE)
                self.client.tasks.wait(task_id, timeout=MINUTE)

        heard: list[object] = []
        with self.assertLogs("schedd.worker", "ERROR") as logged:
            fail("a")
            fail(
                "b", on_handler_error=lambda error, task: heard.extend((type(error), task.task_id))
            )
        (line,) = logged.output
        self.assertRegex(line, r'(?s)task a failed in handler "divide".*Traceback.*ZeroDivision')
        self.assertEqual(heard, [ZeroDivisionError, "b"])

    def test_a_worker_reuses_its_threads_and_ends_them(self) -> None:
        threads: list[threading.Thread] = []
        handlers = {"w": lambda _: threads.append(threading.current_thread())}
        with Worker(self.client, handlers, concurrency=1):
            for task_id in "abc":
                self.client.tasks.create(task_id=task_id, worker="w")
                self.client.tasks.wait(task_id, timeout=MINUTE)
        self.assertEqual(threads, [threads[0]] * 3)
        threads[0].join(MINUTE.total_seconds())
        self.assertFalse(threads[0].is_alive())

    def test_a_handler_can_stop_its_worker(self) -> None:
        self.client.tasks.create(task_id="a", worker="last", retry=ONCE)
        worker: Worker = Worker(self.client, {"last": lambda _: worker.stop()})
        worker.run()
        self.assertEqual(self.client.tasks.get("a").state, "COMPLETED")

    def test_a_worker_reports_on_a_task_whose_id_is_dots(self) -> None:
        ran = threading.Event()
        self.client.tasks.create(task_id="..", worker="w")
        with Worker(self.client, {"w": lambda _: ran.set()}):
            ran.wait(MINUTE.total_seconds())
        self.assertEqual([task.state for task in self.client.tasks.list()], ["COMPLETED"])

    def test_the_attempt_timeout_of_the_queue_aborts_a_handler(self) -> None:
        self.client.queues.create("q", attempt_timeout=timedelta(seconds=1), retry=ONCE)
        worker = Worker(self.client, {"w": lambda task: task.sleep(HOUR)}, queues=["q"])
        with self.assertLogs("schedd.worker") as logs, worker:
            self.client.tasks.create(task_id="a", worker="w", queue="q")
            error = self.client.tasks.wait("a", timeout=MINUTE).last_error
        self.assertEqual(error and error.kind, "TIMEOUT")
        self.assertIn("the attempt took longer than the task allows", "".join(logs.output))

    def test_a_receiver_reports_later(self) -> None:
        deliveries: queue.Queue[Delivery] = queue.Queue()

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                deliveries.put(Delivery({k.lower(): v for k, v in self.headers.items()}, b""))
                self.send_response_only(202)
                self.send_header("task-report-within", "600")
                self.end_headers()

        with HTTPServer(("127.0.0.1", 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            self.client.tasks.create(
                task_id="a.b", webhook=WebhookTarget(f"http://127.0.0.1:{server.server_port}/")
            )
            reports, first = self.client.reports, deliveries.get(timeout=60)
            token = first.report_token or ""
            self.assertFalse(
                reports.heartbeat(
                    first.task_id, token, within=HOUR, progress="half"
                ).cancel_requested
            )
            reports.fail(first.task_id, token, "not yet")
            second = deliveries.get(timeout=60)
            reports.complete(second.task_id, second.report_token or "", {"done": True})
            server.shutdown()
        self.assertEqual(self.client.tasks.result("a.b").decoded(), {"done": True})
        self.assertEqual(second.scheduled_time, self.client.tasks.get("a.b").schedule_time)

    def test_strangers_and_impostors(self) -> None:
        with Client(ENDPOINT, **{**self.options, "api_key": lambda: "wrong"}) as stranger:
            for run in (
                stranger.tasks.count,
                Worker(stranger, {"a": print}).start,
                Worker(stranger, {"a": print}).run,
            ):
                with self.fails_with("UNAUTHENTICATED"):
                    run()
        options: dict[str, Any] = {**self.options, "tls": True, "backoff": Backoff(max_tries=1)}
        with self.fails_with("UNAVAILABLE: .*set SCHEDD_AUTHORITY .*CERTIFICATE_VERIFY_FAILED"):
            Client(ENDPOINT, **options).tasks.create(worker="w")
        with self.fails_with("UNAVAILABLE: .*CERTIFICATE_VERIFY_FAILED"):
            asyncio.run(AsyncClient(ENDPOINT, **options).tasks.create(worker="w"))

    def test_a_variable_names_the_authority(self) -> None:
        with self.fails_with("OUTCOME_UNKNOWN: .*If the node uses TLS"):
            Client(ENDPOINT, backoff=Backoff(max_tries=1)).tasks.create(worker="w")
        variables = {"SCHEDD_ENDPOINTS": ENDPOINT, "SCHEDD_AUTHORITY": os.environ["AUTHORITY"]}
        with unittest.mock.patch.dict(os.environ, variables):
            client = App("secure", api_key=self.options["api_key"]).client
        with client:
            client.tasks.count()

    def test_a_forked_process_has_connections_of_its_own(self) -> None:
        # Retries would hide a connection that both processes have used.
        once = Client(ENDPOINT, **self.options, try_timeout=MINUTE, backoff=Backoff(max_tries=1))
        self.addCleanup(once.close)
        for task_id in ("parent", "child"):
            once.tasks.create(task_id=task_id, worker="w", at=LATER)
        child = os.fork()
        own = "parent" if child else "child"
        seen = set()
        try:
            seen = {once.tasks.get(own).task_id for _ in range(30)}
        finally:
            if not child:
                os._exit(0 if seen == {own} else 1)
        self.assertEqual((seen, os.waitpid(child, 0)[1]), ({own}, 0))

    def test_asyncio_with_more_calls_than_connections(self) -> None:
        async def double(task: WorkerTask) -> object:
            return task.payload * 2

        async def ask(client: AsyncClient, number: int) -> object:
            created = await client.tasks.create(worker="double", payload=number)
            await client.tasks.wait(created.task_id, timeout=MINUTE)
            return (await client.tasks.result(created.task_id)).decoded()

        async def main() -> list[object]:
            async with (
                AsyncClient(ENDPOINT, **self.options) as client,
                AsyncWorker(client, {"double": double}),
            ):
                return await asyncio.gather(*(ask(client, number) for number in range(120)))

        self.assertEqual(asyncio.run(main()), list(range(0, 240, 2)))

    @unittest.skipUnless(importlib.util.find_spec("opentelemetry"), "it needs OpenTelemetry")
    def test_a_handler_runs_in_the_trace_that_made_its_task(self) -> None:
        from opentelemetry import trace
        from opentelemetry.sdk.trace import TracerProvider

        def handle(_: WorkerTask) -> str:
            return str(trace.get_current_span().get_span_context().trace_id)

        trace.set_tracer_provider(TracerProvider())
        with trace.get_tracer("test").start_as_current_span("order") as span:
            self.client.tasks.create(task_id="a", worker="w")
        with Worker(self.client, {"w": handle}):
            self.client.tasks.wait("a", timeout=MINUTE)
        self.assertEqual(
            self.client.tasks.result("a").decoded(), str(span.get_span_context().trace_id)
        )
