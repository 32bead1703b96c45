"""The commands that need PostgreSQL.

test-cluster/interfaces/clients/once.cluster.ts checks their effects.
"""

import os
import signal
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest import TestCase

import psycopg

from driver.protocol import Json
from driver.sessions import IS_ASYNCIO, Session, call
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

SECOND = timedelta(seconds=1)
INSERT = "insert into effects values (%s)"

FULL: TaskFields = {
    "task_id": "full",
    "if_exists": "REPLACE",
    "webhook": models.WebhookTarget("http://127.0.0.1:9/", "PUT", {"x_one": "1"}, unsigned=True),
    "payload": {"id": 1234567890123456789, "text": "é\0%s"},
    "at": datetime(datetime.now(UTC).year + 2, 1, 1, 0, 0, 0, 1, UTC),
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


def write_outbox(url: str) -> list[str]:
    with psycopg.connect(url) as connection:
        connection.execute(outbox_schema())
        connection.commit()
        enqueue_tasks(connection.cursor(), [{"task_id": "undone", "worker": "a"}])
        connection.rollback()
        for name, task in WRONG.items():
            with TestCase().assertRaisesRegex(SchedulerError, rf"tasks\[1\]\.{name}: "):
                enqueue_tasks(connection, [FULL, task])
        tasks: list[TaskFields] = [FULL, KEYED, {"worker": "a", "payload": "42"}]
        return enqueue_tasks(connection, tasks, namespace="default")


async def write_outbox_async(url: str) -> list[str]:
    async with await psycopg.AsyncConnection.connect(url) as connection:
        await connection.execute(outbox_schema())
        await connection.commit()
        await enqueue_tasks_async(connection.cursor(), [{"task_id": "undone", "worker": "a"}])
        await connection.rollback()
        # The blocking function has to refuse this connection, since nobody would await the insert.
        with TestCase().assertRaisesRegex(TypeError, "await enqueue_tasks_async"):
            enqueue_tasks(connection, [FULL])
        tasks: list[TaskFields] = [FULL, KEYED, {"worker": "a", "payload": "42"}]
        return await enqueue_tasks_async(connection, tasks, namespace="default")


def die_if(condition: bool) -> None:
    if condition:
        os.kill(os.getpid(), signal.SIGKILL)


def build_worker(client: Client, url: str, role: str) -> Worker:
    def charge(task: WorkerTask, transaction: psycopg.Connection[Any]) -> object:
        transaction.execute(INSERT, (task.payload,))
        die_if(role == "die-in-handler")
        return {"by": role}

    once = dedupe(charge, PostgresStore(lambda: psycopg.connect(url)), scope="shop/")

    def handle(task: WorkerTask) -> object:
        result = once(task)
        die_if(role == "die-after-commit")
        return result

    return Worker(client, {"charge": handle}, lease_ttl=5 * SECOND)


def build_async_worker(client: AsyncClient, url: str, role: str) -> AsyncWorker:
    async def charge(task: WorkerTask, transaction: psycopg.AsyncConnection[Any]) -> object:
        await transaction.execute(INSERT, (task.payload,))
        die_if(role == "die-in-handler")
        return {"by": role}

    @asynccontextmanager
    async def connect() -> AsyncIterator[psycopg.AsyncConnection[Any]]:
        async with await psycopg.AsyncConnection.connect(url) as connection:
            yield connection

    once = dedupe(charge, AsyncPostgresStore(connect), scope="shop/")

    async def handle(task: WorkerTask) -> object:
        result = await once(task)
        die_if(role == "die-after-commit")
        return result

    return AsyncWorker(client, {"charge": handle}, lease_ttl=5 * SECOND)


async def run(session: Session, command: Json) -> Json:
    url = command["databaseUrl"]
    if command["op"] == "writeOutbox":
        return {"taskIds": await call(write_outbox_async if IS_ASYNCIO else write_outbox, url)}
    build = build_async_worker if IS_ASYNCIO else build_worker
    session.worker = build(session.client, url, command["role"])
    await call(session.worker.start)
    return {}
