"""Tests eager mode as a project uses it: inside TestCase, and without a cluster."""

import warnings
from decimal import Decimal

import pytest
from depot.tasks import echo
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import connection, transaction
from django.test import TestCase, override_settings

from schedd import (
    All,
    JobFailed,
    Retry,
    RetryAfter,
    SchedulerError,
    Snooze,
    StepFailed,
    chain,
    current_task,
    in_job,
    step,
)
from schedd.contrib.django import app

events = []


def eager(**more):
    return override_settings(SCHEDD={**settings.SCHEDD, "EAGER": True, **more})


def read_notes():
    with connection.cursor() as cursor:
        cursor.execute("select text from notes order by text")
        return [text for (text,) in cursor.fetchall()]


def add_note(text):
    with connection.cursor() as cursor:
        cursor.execute("insert into notes values (%s)", [text])


@app.job
def count_notes() -> int:
    return len(read_notes())


@app.job
async def count_notes_later() -> int:
    return await (await count_notes.aenqueue()).result()


@app.job(once=True)
def write_once(text: str) -> None:
    add_note(text)
    if text == "bad":
        raise ValueError(text)


@app.job
def pay(total: Decimal, lines: list[int]) -> Decimal:
    lines.append(0)
    events.append(current_task().record.metadata)
    return total * 2


@app.job(retry=Retry(after=["1d", "3d"]))
def invert(number: float) -> float:
    events.append(current_task().last_attempt)
    return 1 / number


@invert.on_failure
def report(failure, number):
    events.append((number, failure.end_reason, "1 / number" in failure.traceback))


@app.job
def add_up() -> float:
    events.append([one.name for one in app.awaited().failures()])
    return sum(one.result for one in app.awaited().results(invert))


@app.job
def fan_out() -> str:
    app.start_jobs(All(invert.prepare(n) for n in (1, 2)).next(add_up.prepare()))
    events.append("started")
    return "done"


@app.job
def resume(page: int) -> int:
    if page < 0:
        raise Snooze("1h")
    if page < 3:
        raise RetryAfter("1h", arguments={"page": page + 1})
    return current_task().attempt_number


@app.batch_job(size=5, wait="10s")
def measure(texts: list[str]) -> list[int]:
    return [len(read_notes()) + len(text) for text in texts]


@app.digest_job(wait="1h")
def gather(pairs: list[list[int]]) -> list[list[int]]:
    return pairs


@app.declaration
def foreign() -> None: ...


@eager()
class EagerTest(TestCase):
    def setUp(self):
        events.clear()
        with connection.cursor() as cursor:
            cursor.execute("create temporary table notes (text text)")
        add_note("a")

    def test_every_kind_of_job_sees_the_rows_of_the_test(self):
        with transaction.atomic():
            add_note("b")
            handles = [count_notes.using(delay="1d").enqueue(), count_notes_later.enqueue()]
        assert [one.result() for one in handles] == [2, 2]
        assert [one.result() for one in app.enqueue_many(map(measure.prepare, ["", "x"]))] == [2, 3]
        assert gather.enqueue([1, 2]).result() == [[1, 2]]
        assert (app.status(handles[0].id).result, app.status("none"), in_job()) == (2, None, False)

    async def test_a_coroutine_can_enqueue_in_both_ways(self):
        assert await (await count_notes_later.aenqueue()).result() == 1
        assert invert.enqueue(2).result() == 0.5

    def test_arguments_are_encoded_and_hooks_run(self):
        lines = [1]
        assert pay.enqueue(Decimal("1.10"), lines).result() == Decimal("2.20")
        assert (lines, events) == ([1], [{"language": "en-us"}])
        with pytest.raises(SchedulerError, match="total: must be Decimal"):
            pay.enqueue(1.1, [])
        with pytest.raises(SchedulerError, match="timeout: must be"):
            pay.using(timeout="2d").enqueue(Decimal(1), [])

    def test_once_rolls_back_a_failure_inside_the_callers_transaction(self):
        with transaction.atomic():
            for text in ("bad", "good", "good"):
                write_once.using(task_id="note-1").enqueue(text)
        assert read_notes() == ["a", "good", "good"]

    def test_a_failure_is_retried_and_told_and_raised_on_request(self):
        with pytest.raises(JobFailed, match="ZeroDivisionError"):
            invert.enqueue(0).result()
        assert events == [False, False, True, (0, "MAX_ATTEMPTS", True)]
        with eager(EAGER_PROPAGATES=True), pytest.raises(ZeroDivisionError):
            invert.enqueue(0)

    def test_a_job_can_ask_to_run_again_but_not_for_ever(self):
        assert resume.enqueue(1).result() == 3
        with pytest.raises(JobFailed, match="still asks to run later"):
            resume.enqueue(-1).result()

    def test_chains_and_groups(self):
        assert chain(invert.prepare(4), invert, invert).enqueue(delay="1h").result() == 0.25
        with pytest.raises(JobFailed, match="the step invert failed"):
            chain(invert.prepare(0), invert, invert).enqueue().result()
        assert events[-2:] == [(None, "DEPENDENCY_FAILED", False)] * 2
        group = All([invert.prepare(2), invert.prepare(0).named("zero")], tolerate=1)
        assert (group.next(add_up.prepare()).enqueue().result(), events[-1]) == (0.5, ["zero"])
        events.clear()
        handle = fan_out.enqueue()
        assert (handle.result(), events) == ("done", ["started", False, False, []])
        assert [one.result.decoded() for one in handle.children()] == [1.5]

    def test_a_task_of_django_runs(self):
        result = echo.enqueue(1)
        result.refresh()
        assert (result.status, result.return_value) == ("SUCCESSFUL", [[1], {}])

    def test_what_needs_a_cluster_says_so(self):
        with pytest.raises(SchedulerError, match="eager mode cannot run the job foreign"):
            foreign.enqueue()
        with pytest.raises(SchedulerError, match="eager mode has no cluster"):
            app.client.queues.stats("default")
        with self.assertLogs("schedd.app") as logs:
            count_notes.schedule("daily", {"cron": "@daily", "time_zone": "UTC"})
        assert "daily will not run" in logs.output[0]
        with pytest.raises(ImproperlyConfigured, match="never reach a worker"):
            app.worker()
        with eager(EAGER="False"), pytest.raises(ImproperlyConfigured, match="True or False"):
            count_notes.enqueue()


@app.job(retry=Retry(attempts=2))
def take_steps() -> list[str]:
    seen = [str(step.run("first", lambda: current_task().attempt_number))]
    step.sleep("trial", "14d")
    assert step.wait_for("approval", timeout="3d") is None
    for doomed in (
        lambda: step.run("divide", lambda: 1 / 0),
        lambda: step.call("zero", invert.prepare(0)),
    ):
        try:
            doomed()
        except StepFailed as failure:
            seen.append(failure.step)
    return [*seen, str(current_task().attempt_number)]


def test_an_eager_job_takes_its_steps_without_waiting(eager_setting):
    assert take_steps.enqueue().result() == ["1", "divide", "zero", "3"]


class NotEagerTest(TestCase):
    def test_a_job_that_cannot_run_says_so_and_fails_no_test(self):
        with pytest.warns(RuntimeWarning, match="count_notes will not run"), transaction.atomic():
            count_notes.enqueue()
        with warnings.catch_warnings(), self.assertLogs("schedd.app", "WARNING"):
            warnings.simplefilter("error")
            count_notes.enqueue()


@pytest.fixture
def eager_setting():
    with eager():
        yield


def test_a_test_with_a_cluster_is_neither_eager_nor_warned(eager_setting, schedd, recwarn):
    with transaction.atomic():
        handle = invert.using(delay="1h").enqueue(1)
    assert handle.state() == "PENDING"
    assert not [one for one in recwarn if "TestCase" in str(one.message)]
