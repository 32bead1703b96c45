"""The jobs `script` and `async-script`, which take the steps that their input lists."""

import asyncio
import math
import time
from functools import partial
from typing import Any

from driver.protocol import MS, Json
from schedd import App, Job, NonRetryableError, Retry, StepFailed, current_task, step

apps: list[App] = []
jobs: dict[str, Job[..., Any]] = {}


def add_scripts(app: App) -> None:
    apps.append(app)
    retry = Retry(after=["100ms", "100ms"])
    exempt = ["removed", "round-*"]
    jobs["blocking"] = app.job(name="script", retry=retry, exempt_waits=exempt)(perform)
    jobs["async"] = app.job(name="async-script", retry=retry, exempt_waits=exempt)(aperform)


def conclude(action: Json) -> Any:
    task, own, how = current_task(), step.current(), action.get("how")
    task.log.info(own.idempotency_key)
    if how in ("nested", "nested-unnamed"):
        step.sleep("inner", "0s")
    if how == "start":
        apps[0].start_jobs(jobs["blocking"].prepare([]))
    if how == "unstorable":
        return math.nan
    if how == "permanent" and task.record.redrive_count == 0:
        raise NonRetryableError("no")
    if own.attempt_number <= action.get("fails", 0):
        raise RuntimeError("no")
    if how == "last":
        return str(task.last_attempt).lower()
    return f"{action['name']}@{task.attempt_number}" + "x" * action.get("size", 0)


def work(action: Json) -> Any:
    time.sleep(action.get("millis", 0) / 1000)
    return conclude(action)


async def awork(action: Json) -> Any:
    await asyncio.sleep(action.get("millis", 0) / 1000)
    return conclude(action)


def perform(actions: list[Json]) -> str:
    return " ".join([perform_one(one) for one in actions])


async def aperform(actions: list[Json]) -> str:
    return " ".join([await aperform_one(one) for one in actions])


def perform_one(action: Json) -> Any:
    kind, name, inner = action["do"], action.get("name", ""), action.get("inner", [])
    if kind == "run":
        return step.run(name, work, action)
    if kind == "sleep":
        step.sleep(name, action["millis"] * MS)
        return "slept"
    if kind == "wait":
        return step.wait_for(name, str, timeout="1h")
    if kind == "dawdle":
        time.sleep(action["millis"] / 1000)
    if kind == "call":
        return step.call(name, jobs["blocking"].prepare(inner))
    if kind == "enqueue":
        return step.enqueue(name, jobs["blocking"].prepare(inner)).id
    if kind == "parallel":
        return "|".join(step.gather(*(partial(perform_one, one) for one in inner)))
    try:
        return "skipped" if is_skipped(kind) else perform(inner)
    except BaseException as error:
        return handle(kind, error)


async def aperform_one(action: Json) -> Any:
    kind, name, inner = action["do"], action.get("name", ""), action.get("inner", [])
    if kind == "run":
        return await step.arun(name, awork, action)
    if kind == "sleep":
        await step.asleep(name, action["millis"] * MS)
        return "slept"
    if kind == "wait":
        return await step.await_for(name, str, timeout="1h")
    if kind == "dawdle":
        await asyncio.sleep(action["millis"] / 1000)
    if kind == "call":
        return await step.acall(name, jobs["async"].prepare(inner))
    if kind == "enqueue":
        return (await step.aenqueue(name, jobs["async"].prepare(inner))).id
    if kind == "parallel":
        return "|".join(await asyncio.gather(*map(aperform_one, inner)))
    try:
        return "skipped" if is_skipped(kind) else await aperform(inner)
    except BaseException as error:
        return handle(kind, error)


def is_skipped(kind: str) -> bool:
    if kind == "unless-old":
        return current_task().record.labels.get("code") == "old"
    return kind == "first" and current_task().attempt_number > 1


def handle(kind: str, error: BaseException) -> str:
    if kind == "swallow":
        return "swallowed"
    if kind == "try" and isinstance(error, StepFailed):
        return f"caught:{error.step}"
    raise error
