"""The jobs of the conformance suite for jobs, and the commands that enqueue and follow them."""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from driver.protocol import MS, Json, write
from driver.steps import add_scripts
from schedd import (
    All,
    App,
    InvalidGroup,
    Job,
    JobCall,
    JobFailed,
    Monthly,
    NonRetryableError,
    Retry,
    SchedulerError,
    current_task,
)

app = App("conformance-python")
add_scripts(app)


@dataclass
class Number:
    n: int


@app.job
async def add(a: int, b: int) -> dict[str, int]:
    return {"sum": a + b}


@app.job
def later(at: datetime) -> dict[str, datetime]:
    return {"at": at + timedelta(hours=1)}


@app.job
def repeat(count: int) -> str:
    return "x" * count


@app.job(monthly=Monthly(31, at="09:00", short_months="last-day"), time_zone="Europe/Berlin")
def ping() -> None:
    pass


@app.job(
    queue="billing",
    retry=Retry(after=["100ms", "200ms"]),
    timeout="45s",
    priority=3,
    start_deadline="1h",
    concurrency_key=lambda customer: customer,
)
def charge(customer: str) -> None:
    raise RuntimeError(f"the card of {customer} was declined")


@charge.on_failure
def report_failure(failure: JobFailed, customer: str) -> None:
    how = {"state": failure.state, "endReason": failure.end_reason, "message": failure.message}
    write(event="failure", customer=customer, taskId=failure.task_id, **how)


@app.job
def report(millis: int) -> None:
    task = current_task()
    task.log.info("read", rows=3)
    task.log.warning("odd")
    task.report_progress("half", done=1, total=2)
    task.sleep(millis * MS)
    task.log.info("done")


@app.batch_job(size=3, wait="2s")
def double(items: list[Number]) -> list[dict[str, int] | Exception]:
    return [
        NonRetryableError("negative") if item.n < 0 else {"value": 2 * item.n, "size": len(items)}
        for item in items
    ]


@app.declaration
def hold(text: str) -> None:
    pass


@app.job(name="list")
def list_awaited() -> list[str]:
    awaited = app.awaited()
    return [
        f"{awaited.completed} of {awaited.total}",
        *(f"{one.name}: {one.arguments['a']} {one.result['sum']}" for one in awaited.results(add)),
        *(f"{one.name}: {one.message}" for one in awaited.failures()),
    ]


@app.job
async def minus() -> int:
    awaited = app.async_awaited()
    return (await awaited.result(add, "x"))["sum"] - (await awaited.result(add, "y"))["sum"]


@app.job(retry=Retry(after=["100ms"]))
def fan(n: int) -> None:
    attempt, eve = current_task().attempt_number, charge.prepare("eve").named("eve")
    inner = All([add.prepare(attempt, 1), ping.prepare(), eve], tolerate=1)
    app.start_jobs(inner.next(list_awaited.prepare().named("list")))
    x, y = add.prepare(50, n * attempt).named("x"), add.prepare(8, 0).named("y")
    with contextlib.suppress(InvalidGroup):
        app.start_jobs(All([x, y, minus.prepare().after("x", "y")]))
    if attempt == 1:
        raise RuntimeError("crash")


@dataclass
class Event:
    key: str
    n: int


@app.digest_job(key=lambda event: event.key, wait="1h", max=3)
def gather(events: list[Event]) -> list[int]:
    return [event.n for event in events]


JOBS: list[Job[..., Any]] = [add, later, repeat, ping, charge, report, double]
JOBS += [hold, list_awaited, minus, fan, gather]


def enqueue_group(job: Job[..., Any], command: Json) -> Json:
    def members() -> Iterator[JobCall[object]]:
        yield from (job.prepare(**one) for one in command["inputs"])
        if command.get("breaks"):
            raise SchedulerError("UNKNOWN", "broken")

    timeout = command["timeoutMs"] * MS if "timeoutMs" in command else None
    before = All(members(), tolerate=command.get("tolerate", 0), timeout=timeout)
    handle = before.next(list_awaited.prepare()).enqueue(
        task_id=command["taskId"], if_exists="keep"
    )
    progress = handle.progress()
    return {"total": progress and progress.total_count, "listed": len(list(handle.children()))}


def run_schedule_command(job: Any, command: Json, arguments: Json) -> Json:
    op, name = command["op"], command.get("scheduleId")
    zone = {"time_zone": command["timeZone"]} if "timeZone" in command else {}
    if op == "schedules":
        return {"scheduleIds": [one.schedule_id for one in job.schedules()]}
    if op == "schedule":
        when = {"cron": command["cron"], "immediately": command.get("immediately", False), **zone}
        job.schedule(name, when, **arguments)
    elif op == "updateSchedule":
        changes = {**zone, "arguments": arguments} if "input" in command else zone
        if "startTime" in command:
            changes["start_time"] = datetime.fromisoformat(command["startTime"])
        job.update_schedule(name, **changes)
    elif op == "pauseSchedule":
        until = datetime.fromisoformat(command["until"])
        job.pause_schedule(name, reason=command["reason"], until=until)
    elif op == "resumeSchedule":
        job.resume_schedule(name, catch_up=command.get("catchUp", False))
    else:
        job.unschedule(name)
    return {}


def run(command: Json) -> Json:
    op = command["op"]
    job = next(one for one in JOBS if one.name == command["job"])
    arguments = dict(command.get("input") or {})
    if op == "enqueue":
        if "at" in arguments:
            arguments["at"] = datetime.fromisoformat(arguments["at"])
        job = job.using(**read_options(command))
        item = {"double": Number, "gather": Event}.get(job.name)
        return {"taskId": (job.enqueue(item(**arguments)) if item else job.enqueue(**arguments)).id}
    if op == "group":
        return enqueue_group(job, command)
    if op == "enqueueMany":
        handles = app.enqueue_many(job.prepare(Number(**one)) for one in command["inputs"])
        return {"taskIds": [handle.id for handle in handles]}
    if "schedule" in op.lower():
        return run_schedule_command(job, command, arguments)
    handle = job.handle(command["taskId"])
    if op == "result":
        return {
            "value": handle.result(command["timeoutMs"] * MS if "timeoutMs" in command else None)
        }
    if op == "cancel":
        return {"cancelled": handle.cancel()}
    if op == "progress":
        reported = handle.reported_progress()
        assert reported is not None and handle.progress() is None
        return reported._asdict()
    seen: Json = {"lines": []}
    for update in handle.watch():
        seen["state"] = update.state
        seen["lines"] += [{"level": line.level, "message": line.message} for line in update.lines]
        if update.progress is not None:
            seen["progress"] = update.progress._asdict()
        if "progress" in seen and len(seen["lines"]) >= command["lines"]:
            break
    return seen


def read_options(command: Json) -> Json:
    names = {"taskId": "task_id", "ifExists": "if_exists", "labels": "labels"}
    options = {name: command[key] for key, name in names.items() if key in command}
    return {**options, "delay": command["inMs"] * MS} if "inMs" in command else options
