"""The options of jobs, without a server."""

import unittest
from datetime import timedelta
from typing import Any

from schedd import App, JobFailed, Monthly, Retry, SchedulerError
from schedd._worker.output import AttemptOutput


class OptionsTest(unittest.TestCase):
    def test_no_waits_mean_no_retry_and_failure_handlers_keep_their_names(self) -> None:
        app = App("test")
        job = app.job(name="once", retry=Retry(after=[]))(lambda: None)
        policy = job.prepare().fields["retry"]
        self.assertEqual(policy and policy.max_attempts, 1)
        with self.assertRaisesRegex(SchedulerError, "failure handler"):
            app.job(name="once:failure")(lambda: None)

    def test_wrong_options_are_refused_at_the_definition(self) -> None:
        cases: list[tuple[Any, str]] = [
            ({"timeuot": "5s"}, "did you mean timeout"),
            ({"timeout": 5}, "timeout: is 5; give a timedelta"),
            ({"timeout": "1M"}, "timeout: is '1M'"),
            ({"retry": 3}, r"retry: give Retry\(attempts"),
            ({"retry": Retry(after=["1d", "soon"])}, r"retry.after\[1\]"),
            ({"monthly": Monthly(31)}, "monthly.short_months"),
            ({"time_zone": "UTC"}, "needs one of cron"),
            ({"cron": "@daily", "every": "1h"}, "every: .*needs one of"),
        ]
        for options, message in cases:
            with self.subTest(options), self.assertRaisesRegex(SchedulerError, message):
                App("test").job(name="a", **options)(lambda: None)

    def test_one_call_does_not_change_the_job(self) -> None:
        @App("test").job(labels={"a": "1"}, priority=1)
        def ping() -> None: ...

        fields = ping.using(delay="1d 12h", labels={"b": "2"}).prepare().fields
        self.assertEqual(fields["delay"], timedelta(hours=36))
        self.assertEqual(fields["labels"], {"a": "1", "b": "2"})
        own = {"labels": {"a": "1"}, "priority": 1, "worker": "ping"}
        self.assertEqual(ping.prepare().fields, own)

    def test_what_would_go_wrong_in_silence(self) -> None:
        app, unset = App("test"), dict[str, Any](at=None)

        @app.declaration
        def ping() -> None: ...

        with self.assertRaisesRegex(SchedulerError, "each have a job ping"):
            app.job(name="ping")(lambda: None)
        with self.assertRaisesRegex(TypeError, "has_failure_handler=True"):
            ping.on_failure(lambda failure: None)
        with self.assertRaisesRegex(SchedulerError, "at: is None"):
            ping.using(**unset)
        with self.assertRaisesRegex(SchedulerError, "delay: is for one task"):
            ping.using(delay="1h").schedule("daily", {"cron": "@daily"})
        with self.assertRaisesRegex(SchedulerError, "implements none"):
            app.worker()
        with self.assertRaisesRegex(SchedulerError, "wait: counts towards the timeout"):
            app.batch_job(size=2, wait="1m", timeout="30s", name="slow")(lambda items: items)
        app.batch_job(size=20, wait="1s", name="many")(lambda items: items)
        with self.assertRaisesRegex(SchedulerError, "no room for a batch of 20"):
            app.worker(concurrency=10)


class JobFailedTest(unittest.TestCase):
    def test_its_text_names_the_type_of_the_exception_if_there_was_one(self) -> None:
        raised = JobFailed("a", "FAILED", "PERMANENT_ERROR", "'plan'", "KeyError")
        self.assertEqual(str(raised), "task a is FAILED (PERMANENT_ERROR): KeyError: 'plan'")
        cancelled = JobFailed("a", "CANCELLED", "CANCELLED_BY_REQUEST", "by request")
        self.assertEqual(str(cancelled), "task a is CANCELLED (CANCELLED_BY_REQUEST): by request")


class OutputTest(unittest.TestCase):
    def test_the_newest_lines_wait_until_they_are_confirmed(self) -> None:
        output = AttemptOutput()
        self.assertEqual((output.has_update, output.build_update().json), (False, None))
        for _ in range(250):
            output.add_line(20, "a")
        sent = output.build_update()
        output.add_line(20, "b")

        def numbers() -> list[int]:
            return [line["lineNumber"] for line in (output.build_update().json or {})["log"]]

        self.assertEqual(numbers(), list(range(52, 252)))
        output.confirm(sent)
        self.assertEqual(numbers(), [251])
        for _ in range(9):
            output.add_line(20, "c" * 5000)
        self.assertEqual(numbers(), list(range(253, 261)))
