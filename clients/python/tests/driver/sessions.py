"""The commands for calls, workers and receivers, with the blocking or the asyncio client."""

import asyncio
import base64
import concurrent.futures
import inspect
import itertools
import sys
import threading
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import schedd
from driver.connections import to_security_options
from driver.protocol import MS, Json, write
from schedd import receiver
from schedd.models import Task

IS_ASYNCIO = sys.argv[1:] == ["asyncio"]
EPOCH = datetime.fromtimestamp(0, UTC)

run_numbers = itertools.count(1)
runs: dict[int, concurrent.futures.Future[Json]] = {}


async def call(function: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
    """Awaits a method of the asyncio client, or runs one of the blocking client in a thread."""
    if inspect.iscoroutinefunction(function):
        return await function(*arguments, **options)
    return await asyncio.to_thread(function, *arguments, **options)


def end_with(outcome: Json) -> object:
    kind, text, delay = outcome["type"], outcome.get("text", ""), outcome.get("delayMs", 0) * MS
    if kind == "return":
        return text
    if kind == "respond":
        return receiver.Answer(outcome["status"], outcome["headers"], text)
    raise {
        "throw": RuntimeError(text),
        "permanent": schedd.NonRetryableError(text),
        "retryAfter": schedd.RetryAfter(delay, text),
        "snooze": schedd.Snooze(delay),
    }[kind]


def describe_task(task: Task) -> Json:
    due = task.schedule_time and (task.schedule_time - EPOCH) // MS
    payload = task.payload.decode()
    return {"taskId": task.task_id, "state": task.state, "payload": payload, "dueMs": due}


class Session:
    def __init__(self, command: Json) -> None:
        self.name = command["session"]
        self.client: Any = (schedd.AsyncClient if IS_ASYNCIO else schedd.Client)(
            command["rest"],
            namespace=command["namespace"],
            **to_security_options(command),
            timeout=command["deadlineMs"] * MS,
            try_timeout=command["attemptTimeoutMs"] * MS,
            on_warning=self.report,
        )
        self.worker: Any = None
        self.server: ThreadingHTTPServer | None = None

    def report(self, what: Any) -> None:
        write(event="said", session=self.name, text=what.message)

    async def ask(self, c: Json) -> Json | None:
        op, request_id = c["op"], c.get("requestId")
        client = self.client.with_options(
            timeout=c["deadlineMs"] * MS if "deadlineMs" in c else None
        )
        if op == "createTask":
            fields = {
                "task_id": c.get("taskId"),
                "labels": c.get("labels"),
                "priority": c.get("priority"),
            }
            fields["at"] = EPOCH + c["dueMs"] * MS if "dueMs" in c else None
            fields |= {"worker": "job", "payload": c["payload"], "content_type": "text/plain"}
            return describe_task(await call(client.tasks.create, request_id=request_id, **fields))
        if op == "createBatch":
            tasks = [{"worker": "job", "payload": c["payload"]}] * 2
            for result in await call(client.tasks.create_many, tasks, request_id=request_id):
                if result.error:
                    raise result.error
            return {}
        if op == "getTask":
            return describe_task(await call(client.tasks.get, c["taskId"]))
        if op == "cancelTask":
            options = {"etag": c.get("etag"), "request_id": request_id}
            return describe_task((await call(client.tasks.cancel, c["taskId"], **options)).task)
        if op == "waitTask":
            return describe_task(
                await call(client.tasks.wait, c["taskId"], timeout=c["timeoutMs"] * MS)
            )
        if op == "listTasks":
            tasks = client.tasks.list(
                page_size=c["pageSize"], label_selector=c.get("labelSelector")
            )
            listed = [task async for task in tasks] if IS_ASYNCIO else await call(list, tasks)
            return {"taskIds": [task.task_id for task in listed]}
        if op == "createSchedule":
            fields = {"cron": c["cron"], "time_zone": c["timeZone"], "task": {"worker": "job"}}
            made = await call(
                client.schedules.create, c["scheduleId"], request_id=request_id, **fields
            )
            return {"scheduleId": made.schedule_id}
        if op == "startWorker":
            await self.start_worker(
                concurrency=c["concurrency"],
                lease_ttl=c["leaseTtlMs"] * MS,
                queues=[c.get("queue", "default")],
                on_error=self.report,
            )
        elif op == "stopWorker":
            await call(self.worker.stop, c["deadlineMs"] * MS)
        elif op == "startReceiver":
            return {"url": self.start_receiver(secrets=c["secrets"], wait_timeout=c["waitMs"] * MS)}
        elif op == "close":
            await self.close()
        else:
            raise ValueError(f"there is no command {op}")
        return None

    async def close(self) -> None:
        if self.worker is not None:
            await call(self.worker.stop, timedelta())
        if self.server is not None:
            await call(self.server.shutdown)
            self.server.server_close()
        await call(self.client.close)

    def begin(self, task: Any, payload: str) -> int:
        run = next(run_numbers)
        runs[run] = concurrent.futures.Future()
        about = {"attempt": task.attempt_number, "fencingToken": task.fencing_token}
        if isinstance(task, schedd.WorkerTask):
            about["lastAttempt"] = task.last_attempt
        else:
            about["awaited"] = task.awaited
        write(
            event="started",
            session=self.name,
            run=run,
            taskId=task.task_id,
            payload=payload,
            **about,
        )
        return run

    async def start_worker(self, **options: Any) -> None:
        def aborted(run: int, task: schedd.WorkerTask) -> None:
            write(event="aborted", session=self.name, run=run, cause=task.abort_cause)

        def blocking(task: schedd.WorkerTask) -> object:
            run = self.begin(task, task.payload)
            while not runs[run].done():
                if task.aborted.wait(0.01):
                    aborted(run, task)
                    break
            return end_with(runs[run].result())

        async def coroutine(task: schedd.WorkerTask) -> object:
            run = self.begin(task, task.payload)
            finished = asyncio.wrap_future(runs[run])
            try:
                await asyncio.shield(finished)
            except asyncio.CancelledError:
                aborted(run, task)
            return end_with(await finished)

        def unaware(task: schedd.WorkerTask) -> object:
            return end_with(runs[self.begin(task, task.payload)].result())

        handlers: dict[str, Any] = {"job": blocking, "unaware": unaware}
        if IS_ASYNCIO:
            self.worker = schedd.AsyncWorker(self.client, {**handlers, "job": coroutine}, **options)
        else:
            self.worker = schedd.Worker(self.client, handlers, **options)
        await call(self.worker.start)

    def start_receiver(self, **options: Any) -> str:
        def blocking(delivery: receiver.Delivery, _: None) -> object:
            return end_with(runs[self.begin(delivery, delivery.text())].result())

        async def coroutine(delivery: receiver.Delivery, _: None) -> object:
            return end_with(await asyncio.wrap_future(runs[self.begin(delivery, delivery.text())]))

        respond: Callable[..., Any] = (
            receiver.AsyncReceiver(coroutine, store=receiver.AsyncMemoryStore(), **options).respond
            if IS_ASYNCIO
            else receiver.Receiver(blocking, store=receiver.MemoryStore(), **options).respond
        )
        loop = asyncio.get_running_loop()

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"]))
                answering = asyncio.run_coroutine_threadsafe(
                    call(respond, self.headers, body), loop
                )
                status, headers, answer = answering.result()
                self.send_response_only(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(answer)

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return f"http://127.0.0.1:{self.server.server_port}/"


def verify(c: Json) -> Json:
    try:
        verifier = receiver.Verifier(c["secrets"], now=lambda: c["nowMs"] / 1000)
        return {"id": verifier.verify(c["headers"], base64.b64decode(c["bodyBase64"])).id}
    except ValueError as error:
        raise schedd.SchedulerError("BAD_SECRET", str(error)) from error
    except receiver.SignatureError as error:
        raise schedd.SchedulerError(error.code, str(error)) from error
