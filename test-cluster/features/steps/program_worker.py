"""The model's Python worker, which interprets programs as program-job.ts does.

Its arguments are the lease time in seconds, the number of slots, and `blocking` or `asyncio`.
"""

import asyncio
import concurrent.futures
import contextlib
import contextvars
import dataclasses
import hashlib
import json
import logging
import math
import os
import sys
import time
from collections.abc import Iterator
from functools import partial
from typing import Any

from schedd import App, NonRetryableError, Retry, StepFailed, current_task, step

Json = dict[str, Any]
app = App("model")
IN_HANDLER_TOOL = 6


class Declined(NonRetryableError):
    pass


@dataclasses.dataclass
class Approval:
    by: str


def mix(*parts: str) -> str:
    return hashlib.sha256(" ".join(parts).encode()).hexdigest()[:12]


class Pass:
    """What the blocking and the async interpreter share."""

    def __init__(self, path: str) -> None:
        self.task = current_task()
        self.path = path or self.task.task_id

    def report(self, kind: str, name: str = "", text: str = "") -> None:
        task = self.task
        job = {"taskId": task.task_id, "path": self.path, "jobKey": task.idempotency_key}
        attempt = {"token": task.fencing_token, "redriveCount": task.record.redrive_count}
        event = {**job, **attempt, "type": kind, "name": name, "text": text}
        os.write(1, f"{json.dumps(event)}\n".encode())

    def receive(self, one: Json, approval: Approval | None) -> None:
        self.report("got", one["name"], approval.by if approval else "")
        if approval is None and one.get("isRequired"):
            raise NonRetryableError("unanswered")

    @contextlib.contextmanager
    def reporting_end(self, kind: str, name: str = "") -> Iterator[None]:
        """Reports a result or an Exception, but not that the job is suspended or cancelled."""
        try:
            yield
        except Exception:
            self.report(kind, name)
            raise
        self.report(kind, name)

    def prepare(self, one: Json, value: str) -> Any:
        path = self.path + ("+" if one["type"] == "enqueue" else "/") + one["name"]
        chosen = job.using(task_id="doomed-id") if one.get("doom") == "taken" else job
        return chosen.prepare(one.get("program", []), value, path, one.get("doom", ""))

    def compute(self, one: Json, value: str) -> Any:
        if one["type"] == "unstorable":
            return math.nan
        if one["type"] == "doomed":
            error = Declined("doomed") if one["doom"] == "permanent" else KeyError("doomed")
        elif one["type"] == "broken" and self.task.record.redrive_count == 0:
            error = NonRetryableError("broken")
        elif step.current().attempt_number <= one.get("failureCount", 0):
            error = RuntimeError("flaky")
        else:
            return f"{mix(value, one['name'])}@{self.task.fencing_token}"
        self.report("threw", one["name"])
        raise error

    def read_answer(self, one: Json, value: str, answer: Any) -> str:
        if one["type"] == "unstorable":
            return value
        self.report("saw", one["name"], answer)
        return answer.split("@")[0]

    def report_ended(self, one: Json, others: list[Any]) -> None:
        if one.get("startMs"):
            self.report("chose", one["name"], f"{sum(other.done() for other in others)} had ended")

    def catch(self, name: str, error: StepFailed) -> None:
        if "doomed" not in str(error):
            raise error
        cause = error.__cause__
        is_real = isinstance(cause, (Declined, KeyError))
        self.report("chose", name, f"{error}, caused by {type(cause).__name__} {cause} {is_real}")


def classify(one: Json) -> str:
    kinds = {"taken": "enqueue", "child": "call", "misuse": "call"}
    return kinds.get(one.get("doom", ""), one["type"])


class BlockingPass(Pass):
    def interpret(self, program: list[Json], value: str) -> str:
        for one in program:
            with self.reporting_end("left", one["name"]):
                value = self.execute(one, value)
        return value

    def execute(self, one: Json, value: str) -> str:
        kind, name = classify(one), one["name"]
        branches = [partial(self.interpret, branch, value) for branch in one.get("branches", [])]
        if kind == "sleep":
            step.sleep(name, f"{one['ms']}ms")
        elif kind == "signal":
            approval = step.wait_for(name, Approval, timeout=f"{one['ms']}ms")
            self.receive(one, approval)
        elif kind == "call":
            return step.call(name, self.prepare(one, value))
        elif kind == "enqueue":
            self.report("saw", name, step.enqueue(name, self.prepare(one, value)).id)
        elif kind == "parallel":
            # The branches of `gather` run one after another, so they should start no threads.
            if one["tool"] == IN_HANDLER_TOOL:
                threads = self.run_beside_handler(one, branches)
            elif one["tool"] % 2 == 0 and '"branches"' not in json.dumps(one["branches"]):
                return mix(*step.gather(*branches))
            else:
                threads = start_threads(branches)
            # If one thread has no answer in this pass, the job is not past the others' failures.
            for error in [thread.exception() for thread in threads]:
                if error is not None and not isinstance(error, Exception):
                    raise error
            return mix(*(thread.result() for thread in threads))
        elif kind == "race":
            threads = start_threads(branches)
            winner = next(concurrent.futures.as_completed(threads))
            winner.result()
            self.report("chose", name, f"won by {threads.index(winner)}")
        elif kind == "catch":
            try:
                self.interpret(one["body"], value)
            except StepFailed as error:
                self.catch(name, error)
            return self.interpret(one["fallback"], value)
        else:
            self.report("ask", name)
            time.sleep(one.get("pauseMs", 0) / 1000)
            answer = step.run(one.get("sharedName", name), self.work, one, value)
            return self.read_answer(one, value, answer)
        return value

    def run_beside_handler(self, one: Json, branches: list[Any]) -> list[Any]:
        def begin_late(branch: Any) -> Any:
            time.sleep(one.get("startMs", 0) / 1000)
            return branch()

        others = start_threads([partial(begin_late, branch) for branch in branches[1:]])
        own: concurrent.futures.Future[str] = concurrent.futures.Future()
        try:
            own.set_result(branches[0]())
            self.report_ended(one, others)
        except Exception as error:
            own.set_exception(error)
        return [own, *others]

    def work(self, one: Json, value: str) -> Any:
        self.report("work", one["name"], step.current().idempotency_key)
        time.sleep(one.get("workMs", 0) / 1000)
        return self.compute(one, value)


def start_threads(branches: list[Any]) -> list[concurrent.futures.Future[str]]:
    pool = concurrent.futures.ThreadPoolExecutor(len(branches))
    threads = [pool.submit(contextvars.copy_context().run, branch) for branch in branches]
    pool.shutdown(wait=False)
    return threads


class AsyncPass(Pass):
    async def interpret(self, program: list[Json], value: str) -> str:
        for one in program:
            with self.reporting_end("left", one["name"]):
                value = await self.execute(one, value)
        return value

    async def execute(self, one: Json, value: str) -> str:
        kind, name = classify(one), one["name"]
        branches = [self.interpret(branch, value) for branch in one.get("branches", [])]
        if kind == "sleep":
            await step.asleep(name, f"{one['ms']}ms")
        elif kind == "signal":
            approval = await step.await_for(name, Approval, timeout=f"{one['ms']}ms")
            self.receive(one, approval)
        elif kind == "call":
            return await step.acall(name, self.prepare(one, value))
        elif kind == "enqueue":
            self.report("saw", name, (await step.aenqueue(name, self.prepare(one, value))).id)
        elif kind == "parallel" and one["tool"] == IN_HANDLER_TOOL:
            others = [asyncio.create_task(branch) for branch in branches[1:]]
            try:
                own = await branches[0]
            except Exception:
                await asyncio.wait(others)
                raise
            self.report_ended(one, others)
            await asyncio.gather(*others, return_exceptions=True)
            return mix(own, *(task.result() for task in others))
        elif kind == "parallel":
            return mix(*await join_tasks(branches, one["tool"]))
        elif kind == "race":
            tasks = [asyncio.create_task(branch) for branch in branches]
            done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
            for task in pending:
                task.cancel()
            winner = min(done, key=tasks.index)
            winner.result()
            self.report("chose", name, f"won by {tasks.index(winner)}")
        elif kind == "catch":
            try:
                await self.interpret(one["body"], value)
            except StepFailed as error:
                self.catch(name, error)
            return await self.interpret(one["fallback"], value)
        else:
            self.report("ask", name)
            if one.get("pauseMs"):
                await asyncio.sleep(one["pauseMs"] / 1000)
            answer = await step.arun(one.get("sharedName", name), self.work, one, value)
            return self.read_answer(one, value, answer)
        return value

    async def work(self, one: Json, value: str) -> Any:
        self.report("work", one["name"], step.current().idempotency_key)
        if one.get("stalls"):
            # A function that awaits would be cancelled with its lease, and so would not succeed.
            time.sleep(one["workMs"] / 1000)  # noqa: ASYNC251
        elif one.get("workMs"):
            await asyncio.sleep(one["workMs"] / 1000)
        return self.compute(one, value)


async def join_tasks(branches: list[Any], tool: int) -> list[str]:
    if tool % 3 == 0:
        return await asyncio.gather(*branches)
    if tool % 3 == 1:
        tasks = [asyncio.create_task(branch) for branch in branches]
        await asyncio.gather(*tasks, return_exceptions=True)
        return [task.result() for task in tasks]
    try:
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(branch) for branch in branches]
    except Exception as errors:
        raise errors.exceptions[0] from errors.exceptions[0].__cause__
    return [task.result() for task in tasks]


def run_blocking(program: list[Json], value: str, path: str = "", doom: str = "") -> str:
    own = BlockingPass(path)
    own.report("begin")
    with own.reporting_end("end"):
        if doom == "child":
            raise Declined("doomed")
        if doom == "misuse":
            step.sleep("doomed", "20000d")
        return own.interpret(program, value)


async def run_async(program: list[Json], value: str, path: str = "", doom: str = "") -> str:
    own = AsyncPass(path)
    own.report("begin")
    with own.reporting_end("end"):
        if doom == "child":
            raise Declined("doomed")
        if doom == "misuse":
            await step.asleep("doomed", "20000d")
        return await own.interpret(program, value)


job: Any = app.job(name="program", retry=Retry(after=["200ms"] * 3))(
    run_async if sys.argv[3] == "asyncio" else run_blocking
)
logging.disable(logging.CRITICAL)
app.work(declare=False, concurrency=int(sys.argv[2]), lease_ttl=f"{sys.argv[1]}s")
