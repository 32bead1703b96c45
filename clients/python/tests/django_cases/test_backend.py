"""Tests transactions and the backend of `django.tasks`. Run it with pytest's `--ds settings`."""

import json
from datetime import timedelta

import pytest
from depot.elsewhere import double
from depot.tasks import echo, export, hang, query
from django.db import connection, transaction
from django.tasks import default_task_backend
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_finished
from django.utils import translation

from schedd import Retry, SchedulerError
from schedd._jobs.app import all_apps
from schedd.contrib.django import app
from schedd.contrib.django._app import DjangoApp


@app.job
def mail(text: str) -> None: ...


@pytest.fixture
def finished():
    statuses = []

    def note(task_result, **_):
        statuses.append(task_result.status)
        raise RuntimeError("a receiver's exception changes nothing")

    task_finished.connect(note)
    yield statuses
    task_finished.disconnect(note)


def finish(schedd, result):
    schedd.client.tasks.wait(result.id)
    result.refresh()
    return result


def test_a_task_is_a_job_of_its_own_if_the_worker_is_sure_to_know_it(schedd):
    results = [finish(schedd, one) for one in (echo.enqueue(), export.enqueue(), double.enqueue(2))]
    jobs = [schedd.client.tasks.get(one.id).target.worker.handler for one in results]
    own = ["depot:depot.tasks.echo", "depot:depot.exports.export"]
    assert jobs == [*own, "depot:django-tasks:default"]
    assert results[2].return_value == 4


def test_routes_and_hooks_come_from_the_settings_and_see_the_callers_context(schedd):
    with transaction.atomic(), translation.override("cs"):
        handle = mail.enqueue("a")
    task = schedd.client.tasks.get(handle.id)
    assert (task.labels, task.metadata) == ({"kind": "mail"}, {"language": "cs"})


@pytest.mark.parametrize("zone", [None, "UTC", "Europe/Prague"])
def test_a_schedule_that_ignores_djangos_zone_is_warned_of_once(caplog, zone):
    other = DjangoApp("zones", time_zone=zone)
    for name in "ab":
        job = other.declaration(name=name, cron="@daily")(lambda: None)
        assert job._build_own_schedule().get("time_zone") == zone
    assert caplog.text.count("not in Django's TIME_ZONE, Europe/Prague") == (zone is None)
    all_apps.discard(other)


def test_a_task_of_the_previous_release_runs(schedd):
    call = {"task": "depot.tasks.echo", "args": [1], "kwargs": {"a": 2}, "priority": 7}
    task = schedd.client.tasks.create(worker="depot:django-tasks:default", payload=call)
    result = finish(schedd, echo.get_result(task.task_id))
    assert (result.return_value, result.task.priority) == ([[1], {"a": 2}], 7)


def test_an_operator_can_run_a_task_without_a_payload(schedd):
    task = schedd.client.tasks.create(worker="depot:depot.tasks.echo", queue="echoes")
    assert finish(schedd, echo.get_result(task.task_id)).return_value == [[], {}]


def test_a_result_is_the_same_when_it_is_read_again(schedd):
    later = echo.using(priority=-3, run_after=schedd.now + timedelta(hours=1))
    result = later.enqueue({7: 2}, task="a")
    assert default_task_backend.get_result(result.id) == result
    schedd.advance(hours=1)
    result.refresh()
    assert result.return_value == [[{7: 2}], {"task": "a"}]
    assert result.last_attempted_at == result.started_at == schedd.now
    with pytest.raises(TaskResultDoesNotExist):
        default_task_backend.get_result(mail.enqueue("").id)


@pytest.mark.parametrize(("task", "why"), [(export, "64 KiB"), (query, "parse: is builtin")])
def test_only_the_return_value_fails_if_it_cannot_be_stored(schedd, finished, task, why):
    result = finish(schedd, task.enqueue())
    assert (result.status, result.attempts, finished) == ("SUCCESSFUL", 1, ["SUCCESSFUL"])
    with pytest.raises(ValueError, match=why):
        _ = result.return_value


@pytest.mark.schedd(allow_errors=BaseException)
def test_a_coroutine_is_cancelled_at_its_timeout(schedd, finished):
    assert (finish(schedd, hang.enqueue()).status, finished) == ("FAILED", ["FAILED"])


def test_a_result_is_ready_before_the_commit_and_gone_after_a_rollback(schedd):
    with transaction.atomic():
        result = echo.enqueue(1)
        result.refresh()
        assert result.status == "READY"
        transaction.set_rollback(True)
    with pytest.raises(TaskResultDoesNotExist):
        result.refresh()


def test_a_result_is_read_from_the_outbox(schedd, monkeypatch):
    monkeypatch.setattr(app, "_has_outbox", True)
    monkeypatch.setattr(app, "_test_id", None)
    with transaction.atomic():
        result = echo.enqueue(1)
    read = echo.get_result(result.id)
    assert (read.status, read.args, schedd.client.tasks.count().count) == ("READY", [1], 0)
    with connection.cursor() as cursor:
        cursor.execute("update schedd_outbox set refused = %s", [json.dumps("no such queue")])
    result.refresh()
    assert result.status == "FAILED"
    assert "no such queue" in result.errors[0].traceback
    # After the cluster has closed, this would bring its id back, and turn eager mode off.
    monkeypatch.undo()


def test_a_large_argument_is_refused_while_the_transaction_can_roll_back(schedd):
    with transaction.atomic():
        with pytest.raises(SchedulerError, match="payload: has 300011 bytes, at most 262144"):
            mail.enqueue("x" * 300_000)
        mail.enqueue("x" * 200_000)
    assert schedd.client.tasks.count().count == 1


def test_what_a_node_refuses_is_refused_while_the_transaction_can_roll_back(schedd):
    # Each pair has the last value that a node accepts, and the first that it refuses.
    limits = {
        "timeout": [("1d", "1d 1s"), ("1s", timedelta(milliseconds=999))],
        "start_deadline": [("366d", "367d")],
        "retention": [("1m", "59s")],
        "delay": [("3653d", "3654d")],
        "jitter": [("24h", "25h")],
        "concurrency_key": [("é" * 64, "é" * 65)],
        "ordering_key": [("x" * 128, "x" * 129)],
        "fairness": [[{"key": "x" * n} for n in (128, 129)]],
        "dedupe": [
            [{"key": "x" * n} for n in (200, 201)],
            [{"key": "x", "window": span} for span in ("30d", "31d")],
        ],
        "retry": [
            [Retry(attempts=n) for n in (1000, 1001)],
            [Retry(after=["1s"] * n) for n in (32, 33)],
            [Retry(max_age=span) for span in ("366d", "367d")],
            [Retry(min_backoff=span, max_backoff="7d") for span in ("1d", "2d")],
            [Retry(max_backoff=span) for span in ("7d", "8d")],
        ],
        "labels": [({"a/b": ""}, {"a b": ""}), [{"a": "x" * n} for n in (255, 256)]],
        "metadata": [[dict.fromkeys(keys, "x" * 4000) for keys in ("abcd", "abcde")]],
    }
    for name, pairs in limits.items():
        for accepted, refused in pairs:
            with pytest.raises(SchedulerError, match="INVALID_ARGUMENT"):
                mail.using(**{name: refused}).enqueue("")
            with transaction.atomic():
                mail.using(**{name: accepted}).enqueue("")
                with pytest.raises(SchedulerError, match=name):
                    mail.using(**{name: refused}).enqueue("")


def test_a_refusal_after_the_commit_costs_no_other_job(schedd):
    with pytest.raises(SchedulerError, match="missing"), transaction.atomic():
        mail.using(queue="missing").enqueue("a")
        valid = mail.enqueue("b")
        with transaction.atomic():
            mail.enqueue("c")
            transaction.set_rollback(True)
    assert [task.task_id for task in schedd.client.tasks.list()] == [valid.id]
