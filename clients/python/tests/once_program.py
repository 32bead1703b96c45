"""The program that test-cluster/clients/once-cases.ts describes: once_program.py KIND COMMAND"""

import asyncio
import os
import signal
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import datetime, timedelta, timezone
from typing import Any
from unittest import TestCase

import psycopg

from schedd import (
    AsyncClient,
    AsyncWorker,
    Client,
    SchedulerError,
    TaskFields,
    Worker,
    WorkerTask,
    dedupe,
    models,
)
from schedd.outbox import enqueue_tasks, enqueue_tasks_async, outbox_schema
from schedd.receiver import AsyncPostgresStore, PostgresStore

KIND, COMMAND = sys.argv[1:]
URL, ENDPOINT = os.environ["DATABASE_URL"], os.environ["ENDPOINT"]
SECOND = timedelta(seconds=1)
INSERT = "insert into effects values (%s)"

FULL: TaskFields = {
    "task_id": "full",
    "if_exists": "REPLACE",
    "webhook": models.WebhookTarget("http://127.0.0.1:9/", "PUT", {"x_one": "1"}, unsigned=True),
    "payload": {"id": 1234567890123456789, "text": "é\0%s"},
    "at": datetime(datetime.now(timezone.utc).year + 2, 1, 1, 0, 0, 0, 1, timezone.utc),
    "priority": 3,
    "labels": {"snake_case": "kept"},
    "metadata": {"target": "kept"},
    "retry": models.RetryPolicy(
        max_attempts=4,
        waits=[SECOND, timedelta(days=1)],
        jitter=0.0,
        rules=[models.RetryRule([models.HttpStatusRange(500, 503)], ["HTTP_STATUS"], [], "FAIL")],
    ),
    "start_deadline": 60 * SECOND,
    "attempt_timeout": 1.5 * SECOND,
    "delivery_guarantee": "AT_LEAST_ONCE",
    "retention": 3600 * SECOND,
    "callbacks": [
        models.Callback(
            ["DEAD_LETTER", "MISSED"],
            models.Target(worker=models.WorkerTarget("full:failure")),
            include_payload=True,
        )
    ],
    "concurrency_key": "customer",
    "fairness": models.Fairness("tenant", 2),
}
KEYED: TaskFields = {
    "worker": "keyed",
    "payload": b"\0\xff",
    "delay": 3600 * SECOND,
    "dedupe": models.Dedupe("key", 60 * SECOND, "RETURN_EXISTING"),
    "jitter": models.Jitter(SECOND, "RANDOM"),
}
WRONG: dict[str, Any] = {
    "dleay": {"worker": "a", "dleay": SECOND},
    "webhook": {},
    "task_id": {"worker": "a", "task_id": "a b"},
    "if_exists": {"worker": "a", "if_exists": "KEEP"},
    "priority": {"worker": "a", "priority": 10},
    "at": {"worker": "a", "at": datetime.fromisoformat("2030-01-01")},
    "delay": {**FULL, "delay": SECOND},
    "payload": {"worker": "a", "payload": bytes(2**20 + 1)},
    "message": {"message": models.QueueTarget("broker")},
}


def write() -> None:
    with psycopg.connect(URL) as connection:
        connection.execute(outbox_schema())
        connection.commit()
        enqueue_tasks(connection.cursor(), [{"task_id": "undone", "worker": "a"}])
        connection.rollback()
        for name, task in WRONG.items():
            with TestCase().assertRaisesRegex(SchedulerError, rf"tasks\[1\]\.{name}: "):
                enqueue_tasks(connection, [FULL, task])
        tasks: list[TaskFields] = [FULL, KEYED, {"worker": "a", "payload": "42"}]
        print(",".join(enqueue_tasks(connection, tasks, namespace="default")))


async def write_async() -> None:
    async with await psycopg.AsyncConnection.connect(URL) as connection:
        await connection.execute(outbox_schema())
        await connection.commit()
        await enqueue_tasks_async(connection.cursor(), [{"task_id": "undone", "worker": "a"}])
        await connection.rollback()
        # Its statement would never be awaited.
        with TestCase().assertRaisesRegex(TypeError, "await enqueue_tasks_async"):
            enqueue_tasks(connection, [FULL])
        tasks: list[TaskFields] = [FULL, KEYED, {"worker": "a", "payload": "42"}]
        print(",".join(await enqueue_tasks_async(connection, tasks, namespace="default")))


def die_if(command: str) -> None:
    if command == COMMAND:
        os.kill(os.getpid(), signal.SIGKILL)


def work() -> None:
    def charge(task: WorkerTask, transaction: psycopg.Connection[Any]) -> object:
        transaction.execute(INSERT, (task.payload,))
        die_if("die-in-handler")
        return {"by": COMMAND}

    once = dedupe(charge, PostgresStore(lambda: psycopg.connect(URL)), scope="shop/")

    def handle(task: WorkerTask) -> object:
        result = once(task)
        die_if("die-after-commit")
        return result

    Worker(Client([ENDPOINT]), {"charge": handle}, lease_ttl=5 * SECOND).run()


async def work_async() -> None:
    async def charge(task: WorkerTask, transaction: psycopg.AsyncConnection[Any]) -> object:
        await transaction.execute(INSERT, (task.payload,))
        die_if("die-in-handler")
        return {"by": COMMAND}

    @asynccontextmanager
    async def connect() -> AsyncIterator[psycopg.AsyncConnection[Any]]:
        async with await psycopg.AsyncConnection.connect(URL) as connection:
            yield connection

    once = dedupe(charge, AsyncPostgresStore(connect), scope="shop/")

    async def handle(task: WorkerTask) -> object:
        result = await once(task)
        die_if("die-after-commit")
        return result

    await AsyncWorker(AsyncClient([ENDPOINT]), {"charge": handle}, lease_ttl=5 * SECOND).run()


if KIND == "asyncio":
    asyncio.run(write_async() if COMMAND == "write" else work_async())
elif COMMAND == "write":
    write()
else:
    work()
