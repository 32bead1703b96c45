"""If this fails, an option of a job or a worker is ignored, or does not mean what it says."""

import json
import unittest
from datetime import timedelta
from typing import Any

from schedd import (
    All,
    App,
    Job,
    NewJob,
    Retry,
    RetryAfter,
    SchedulerError,
    Snooze,
    WorkerOptions,
    WorkerTask,
    chain,
    models,
)
from schedd._worker.batches import Batch
from schedd._worker.options import plan_pools
from schedd._worker.task import Assignment

MINUTE = timedelta(minutes=1)


def define(app: App, name: str = "ping", **options: Any) -> Job[..., Any]:
    return app.job(name=name, **options)(lambda value=None: None)


def declare(app: App) -> Any:
    return app._build_declaration().call("default").fields


class DialectTest(unittest.TestCase):
    def test_text_and_dicts_mean_the_same_as_the_models(self) -> None:
        rule = models.RetryRule(kinds=["LEASE_LOST"], action="RETRY", backoff=MINUTE)
        target = models.Target(worker=models.WorkerTarget("tell"))
        cases: list[tuple[str, object, object]] = [
            ("jitter", "1m", models.Jitter(MINUTE)),
            ("jitter", {"max": "1m", "mode": "random"}, models.Jitter(MINUTE, "RANDOM")),
            (
                "dedupe",
                {"key": "lower-case", "window": "1m", "on_conflict": "return-existing"},
                models.Dedupe("lower-case", MINUTE, "RETURN_EXISTING"),
            ),
            ("retry", {"after": ["1m"]}, models.RetryPolicy(waits=[MINUTE])),
            (
                "retry",
                Retry(rules=[{"kinds": ["lease-lost"], "action": "retry", "backoff": "1m"}]),
                models.RetryPolicy(rules=[rule]),
            ),
            (
                "callbacks",
                [{"events": ["dead-letter"], "target": {"worker": {"handler": "tell"}}}],
                [models.Callback(["DEAD_LETTER"], target)],
            ),
        ]
        job: Any = define(App("test"))
        for name, written, model in cases:
            with self.subTest(written):
                self.assertEqual(job.using(**{name: written}).prepare().fields[name], model)
                self.assertEqual(job.using(**{name: model}).prepare().fields[name], model)

    def test_schedules_and_queues_speak_it_too(self) -> None:
        new = App("test", queues={"mail": {"timeout": "1m", "retry": Retry(attempts=2)}})
        define(new, every="1m", overlap_policy="buffer-one", catchup="all")
        policy = models.RetryPolicy(max_attempts=2)
        old = App("test", queues={"mail": {"attempt_timeout": MINUTE, "retry": policy}})
        define(old, every=MINUTE, overlap_policy="BUFFER_ONE", catchup=models.CatchupPolicy("ALL"))
        self.assertEqual(declare(new), declare(old))
        self.assertEqual((RetryAfter("60s").delay, Snooze("1m").until), (MINUTE, MINUTE))

    def test_mistakes_are_refused_by_name(self) -> None:
        cases: list[tuple[dict[str, Any], str]] = [
            ({"retry": Retry(attempts=0)}, "retry.attempts: must not be 0"),
            ({"retry": {"attempts": 0}}, "retry.attempts: must not be 0"),
            ({"retry": {"atempts": 2}}, "retry.atempts: .*did you mean attempts"),
            ({"retry_on": ["OSError"]}, "retry_on: give classes"),
            ({"every": "1m", "overlap_policy": "bufer"}, "overlap_policy: .*buffer-one"),
            ({"every": "1m", "catchup": {"window": 60}}, "catchup.window: is 60"),
        ]
        for options, message in cases:
            with self.subTest(options), self.assertRaisesRegex(SchedulerError, message):
                define(App("test"), **options)
        wrong: Any = {"cron": "@daily"}
        with self.assertRaisesRegex(SchedulerError, "defaults.cron: is not a field"):
            App("test", defaults=wrong)


class ApplicationTest(unittest.TestCase):
    def test_a_job_overrides_the_defaults_and_a_call_overrides_the_job(self) -> None:
        app = App("test", defaults={"timeout": "1m", "priority": 2, "labels": {"a": "1"}})
        job = define(app, priority=5, labels={"b": "2"}, at_most_once=True)
        fields = job.using(at_most_once=False).prepare().fields
        self.assertEqual((fields["attempt_timeout"], fields["priority"]), (MINUTE, 5))
        self.assertEqual(fields["labels"], {"a": "1", "b": "2"})
        self.assertEqual(fields["delivery_guarantee"], "AT_LEAST_ONCE")

    def test_a_route_overrides_the_defaults_and_a_job_overrides_its_route(self) -> None:
        routes: Any = {
            "shop.mail.*": {"queue": "mail", "labels": {"b": "2"}},
            "*_report": {"queue": "reports"},
            "shop.mail.urgent": {"queue": "exact"},
        }
        app = App("test", defaults={"queue": "rest", "labels": {"a": "1"}}, routes=routes)

        def route(path: str, **options: Any) -> Any:
            def function() -> None: ...

            function.__module__, _, function.__name__ = path.rpartition(".")
            return app.job(**options)(function).prepare().fields

        paths = ["shop.mail.mail_report", "shop.mail.urgent", "shop.day_report", "shop.other"]
        queues = [route(path)["queue"] for path in paths]
        self.assertEqual(queues, ["mail", "exact", "reports", "rest"])
        own = route("shop.mail.own", queue="own", labels={"c": "3"})
        self.assertEqual((own["queue"], sorted(own["labels"])), ("own", ["a", "b", "c"]))
        self.assertEqual(route("shop.renamed", name="old_report")["queue"], "reports")
        self.assertIn("exact", app.async_worker()._pools[0].plan.queues)
        wrong: Any = {"a.*": {"qeue": "mail"}}
        with self.assertRaisesRegex(SchedulerError, r"routes.a.\*.qeue: .*did you mean queue"):
            App("test", routes=wrong)

    def test_the_applications_zone_is_for_schedules_with_local_times(self) -> None:
        app = App("test", time_zone="Asia/Tokyo")
        define(app, "a", cron="@daily")
        define(app, "b", cron="@daily", time_zone="UTC")
        define(app, "c", every="1d")
        specs = [one["schedule"]["spec"] for one in declare(app)["resources"]]
        self.assertEqual([spec.get("timeZone") for spec in specs], ["Asia/Tokyo", "UTC", None])

    def test_a_hook_changes_one_call_and_no_schedule(self) -> None:
        app = App("test")
        job = define(app, cron="@daily", labels={"a": "1"})
        before = declare(app)

        @app.before_enqueue
        def tag(new: NewJob) -> None:
            new.labels[new.job] = new.arguments["value"] or "default"

        self.assertEqual(job.prepare("x").fields["labels"], {"a": "1", "ping": "x"})
        self.assertEqual(job.step()._link_to("a").fields["labels"], {"a": "1", "ping": "default"})
        self.assertEqual(declare(app), before)
        self.assertRaisesRegex(SchedulerError, "labels.ping: must be str", job.prepare, 7)

        async def never_awaited(new: NewJob) -> None: ...

        self.assertRaisesRegex(SchedulerError, "plain function", app.before_enqueue, never_awaited)

    def test_the_names_of_celery_are_answered_with_ours(self) -> None:
        app = App("test")
        job = define(app)
        task = WorkerTask(Assignment(models.Task(), models.InFlightAttempt()))
        for owner, name, fix in [
            (app, "task", "@app.job"),
            (job, "delay", "enqueue"),
            (job.using(priority=1), "s", "prepare"),
            (job.handle("a"), "get", "result"),
            (job.async_handle("a"), "revoke", "cancel"),
            (task, "request", "attempt_number"),
            (job, "other", "no attribute 'other'$"),
        ]:
            self.assertRaisesRegex(AttributeError, fix, getattr, owner, name)
        self.assertRaisesRegex(SchedulerError, "bind: .*current_task", define, app, "a", bind=True)
        self.assertRaisesRegex(SchedulerError, "countdown: .*delay=", job.using, countdown=5)
        defaults = {"max_retries": None}
        self.assertRaisesRegex(SchedulerError, "attempts=-1", App, "test", defaults=defaults)

    def test_a_changed_signature_is_another_revision(self) -> None:
        def build(hint: type) -> Any:
            def ping(value: Any) -> None: ...

            ping.__annotations__["value"] = hint
            app = App("test")
            app.job(ping)
            return declare(app)

        self.assertEqual(json.loads(build(int)["jobs"][0]["inputSchema"])["required"], ["value"])
        self.assertEqual(build(int)["revision"], build(int)["revision"])
        self.assertNotEqual(build(int)["revision"], build(str)["revision"])

    def test_qualified_names_keep_the_functions_of_two_modules_apart(self) -> None:
        def define_twice(app: App) -> list[str]:
            names = []
            for module in ("orders.tasks", "gifts.tasks"):

                def send() -> None: ...

                send.__module__ = module
                names.append(app.job(send).name)
            return names

        with self.assertRaisesRegex(SchedulerError, "qualified_names=True"):
            define_twice(App("test"))
        names = define_twice(App("test", qualified_names=True))
        self.assertEqual(names, ["orders.tasks.send", "gifts.tasks.send"])

    def test_a_chain_that_cannot_work_is_refused(self) -> None:
        app = App("test")
        job, keyed = define(app), define(app, "keyed", concurrency_key=lambda value: value)
        digest = app.digest_job(wait="1m", name="digest")(lambda events: None)
        cases: list[tuple[list[Any], str]] = [
            ([], "2 to 100 steps"),
            ([job] * 100, "2 to 100 steps"),
            ([keyed], "concurrency_key"),
            ([digest], "is a digest"),
            ([job.step().named("a"), job], r"chain\[1\]: .*only the last"),
            ([job.step(valu=1)], "valu: is unknown"),
            ([All([]).next(job.prepare())], "only the first step can be a group"),
        ]
        for later, message in cases:
            with self.subTest(message), self.assertRaisesRegex(SchedulerError, message):
                chain(job.prepare(), *later)

    def test_a_logged_exception_keeps_its_type_and_cause(self) -> None:
        error = OSError("fetch failed")
        error.__cause__ = ValueError("expired")
        task = WorkerTask(Assignment(models.Task(), models.InFlightAttempt()))
        task.log.debug("gave up", error, results=[{"a": error}])
        (line,) = (task._output.build_update().json or {})["log"]
        text = "OSError: fetch failed; caused by ValueError: expired"
        self.assertEqual(line["message"], f"gave up {text} results=\"[{{'a': '{text}'}}]\"")


class PoolsTest(unittest.TestCase):
    def plan(self, options: WorkerOptions, processes: Any = None) -> list[tuple[object, ...]]:
        handlers: dict[str, Any] = {"a": print, "a:failure": print, "b": print}
        handlers["index"] = Batch(print, size=20, wait="1s")
        homes = {"a": "default", "b": "mail", "index": "default"}
        options["queues"] = ["default", "mail"]
        return [tuple(plan) for plan in plan_pools(options, handlers, homes, processes)]

    def test_each_task_belongs_to_one_pool(self) -> None:
        self.assertEqual(
            self.plan({"queue_concurrency": {"mail": 5}, "job_concurrency": {"a": 1}}),
            [
                ("", ["default"], ["b", "index"], 20),
                (":job:a", ["default", "mail"], ["a", "a:failure"], 1),
                (":queue:mail", ["mail"], ["b"], 5),
            ],
        )

    def test_a_batch_job_has_a_process_of_its_own(self) -> None:
        self.assertEqual(
            self.plan({}, processes=2),
            [
                ("", ["default", "mail"], ["a", "a:failure", "b"], 2),
                (":job:index", ["default", "mail"], ["index"], 1),
            ],
        )

    def test_a_pool_that_cannot_work_is_refused(self) -> None:
        cases: list[tuple[WorkerOptions, str]] = [
            ({"queue_concurrency": {"male": 1}}, "queue_concurrency.male: is not served"),
            ({"job_concurrency": {"a": 0}}, "job_concurrency.a: must be 1 to"),
            ({"job_concurrency": {"index": 5}}, "no room for a batch of 20"),
            ({"queue_concurrency": {"default": 5}}, "no room for a batch of 20"),
        ]
        for options, message in cases:
            with self.subTest(options), self.assertRaisesRegex(SchedulerError, message):
                self.plan(options)
