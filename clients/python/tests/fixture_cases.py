"""Tests the fixture `schedd`, by running pytest on tests that have to pass or fail."""

import os
from pathlib import Path

import pytest

pytest_plugins = ["pytester"]

JOBS = """
import asyncio, time
from datetime import date, datetime, timedelta, timezone
import pytest
from freezegun import freeze_time
from schedd import App, JobFailed, NonRetryableError, Retry, RetryAfter, SchedulerError
from schedd import current_task

app = App("shop")

@app.job
def look_up(key: str) -> int:
    return {"a": 1}[key]

@app.job
def refuse() -> None:
    raise NonRetryableError("never")

@app.job
def wait() -> None:
    raise RetryAfter(timedelta(hours=1))

@app.job
def stamp(at: datetime, day: date) -> "tuple[datetime, date, float]":
    current_task().log.info("stamped")
    return at, date.today(), time.time()

@app.job(timeout="1s", retry=Retry(attempts=1))
async def hang() -> None:
    await asyncio.sleep(60)
"""

TESTS = """
def test_fails_in_advance(schedd):
    look_up.enqueue("b")
    schedd.advance()
    raise AssertionError("not reached")

def test_fails_in_result(schedd):
    look_up.enqueue("c").result()

def test_fails_at_its_end(schedd):
    look_up.enqueue("d")

def test_sees_the_exception(schedd):
    look_up.enqueue("e")
    with pytest.raises(KeyError):
        schedd.advance()

def test_sees_the_failure(schedd):
    with pytest.raises(JobFailed) as raised:
        refuse.enqueue().result()
    assert isinstance(raised.value.__cause__, NonRetryableError)

@pytest.mark.schedd(allow_errors=[KeyError], start_time="2040-01-01T00:00:00Z")
def test_allows_the_exception(schedd):
    look_up.enqueue("f")
    wait.enqueue()
    schedd.advance(minutes=1)

@pytest.mark.schedd(start_time="2030-01-01T00:00:00Z")
def test_has_an_empty_cluster_and_its_own_clock(schedd):
    assert (schedd.now.year, schedd.client.tasks.count().count) == (2030, 0)

@freeze_time("2020-01-01")
def test_under_freezegun(schedd):
    now = datetime.now(timezone.utc)
    handle = stamp.using(at=schedd.now + timedelta(days=1)).enqueue(now, date.today())
    with pytest.raises(SchedulerError, match="DEADLINE_EXCEEDED"):
        handle.result("300ms")
    with pytest.raises(SchedulerError, match="has no time zone"):
        stamp.using(at=datetime.now())
    schedd.advance(days=1)
    assert handle.result() == (now, date(2020, 1, 1), now.timestamp())

@pytest.mark.schedd(allow_errors=BaseException)
def test_leases_and_timeouts_follow_real_time(schedd):
    handle = hang.enqueue()
    schedd.client.tasks.wait(handle.id, states=["CLAIMED", "RUNNING"])
    with freeze_time("2099-01-01"), pytest.raises(JobFailed, match="took longer"):
        handle.result("30s")
"""


def test_tests_share_a_server_and_fail_with_their_jobs(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    starts = count_starts(pytester, monkeypatch)
    strict = JOBS.replace('App("shop")', 'App("shop", defaults={"strict": True})')
    pytester.makepyfile(strict + TESTS)
    result = run(pytester)
    result.assert_outcomes(passed=6, failed=3)
    for name, key in [("in_advance", "b"), ("in_result", "c"), ("at_its_end", "d")]:
        lines = [f"*_ test_fails_{name} _*", '>*return {"a": 1}*', f"E*KeyError: '{key}'"]
        result.stdout.fnmatch_lines([*lines, "E*The job look_up has raised this*"])
    assert starts.read_text() == "--stdin\n"


LENIENT_TESTS = """
@pytest.mark.filterwarnings("error::UserWarning")
def test_passes_with_a_warning(schedd):
    handle = look_up.enqueue("b")
    schedd.advance(minutes=1)
    with pytest.raises(SchedulerError, match="DEADLINE_EXCEEDED"):
        handle.result("300ms")

def test_catches_it_from_a_result_that_would_never_come(schedd):
    handle = look_up.enqueue("c")
    schedd.advance()
    with pytest.raises(KeyError):
        handle.result()

def test_does_not_get_it_from_advance(schedd):
    look_up.enqueue("d")
    with pytest.raises(KeyError):
        schedd.advance()
"""


def test_a_job_that_is_not_strict_only_warns(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(JOBS + LENIENT_TESTS)
    result = run(pytester)
    result.assert_outcomes(passed=2, failed=1, warnings=2)
    result.stdout.fnmatch_lines(["*DID NOT RAISE*", "*the job look_up has raised KeyError('b')*"])
    run(pytester, "-o", "schedd_allow_errors=false", "-k", "a_warning").assert_outcomes(failed=1)


def test_the_configuration_can_allow_all_errors(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(JOBS + "def test_a(schedd): look_up.enqueue('b'); schedd.advance()")
    run(pytester, "-o", "schedd_allow_errors=true").assert_outcomes(passed=1, warnings=0)


def run(pytester: pytest.Pytester, *flags: str) -> pytest.RunResult:
    return pytester.runpytest_subprocess("-p", "schedd.pytest_plugin", *flags, timeout=120)


def count_starts(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Wraps the server in a script that notes each start in the returned file."""
    script, starts = pytester.path / "server", pytester.path / "starts"
    real = os.environ["SCHEDD_TESTING_BIN"]
    script.write_text(f'#!/bin/sh\necho "$1" >>{starts}\nexec {real} "$@"\n')
    script.chmod(0o755)
    monkeypatch.setenv("SCHEDD_TESTING_BIN", str(script))
    return starts
