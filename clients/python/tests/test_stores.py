"""If this breaks, a receiver applies a task's effect twice, or not at all.

The cases for PostgreSQL and Django run when DATABASE_URL names a server.
"""

import asyncio
import os
import sqlite3
import tempfile
import threading
import unittest
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from datetime import timedelta
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from schedd._receiver.claims import is_serialization_failure
from schedd._worker.threads import HandlerCall, HandlerThreads
from schedd.outbox import enqueue_tasks, outbox_schema
from schedd.receiver import (
    Answer,
    AsyncMemoryStore,
    AsyncReceiver,
    Delivery,
    MemoryStore,
    PostgresStore,
    Receiver,
    Response,
    SqliteStore,
    Store,
    postgres_schema,
)

DATABASE_URL = os.environ.get("DATABASE_URL", "")
WAIT_SECONDS = 60

# The cases run only in the classes that name a store.
if TYPE_CHECKING:
    Cases = unittest.TestCase
else:
    Cases = object


def headers_of(token: int = 1, task_id: str = "a") -> dict[str, str]:
    return {"Webhook-Id": task_id, "Task-Fencing-Token": str(token)}


class SqlCases(Cases):
    """Each handler writes a row to `effects`, and then does what the case says."""

    def store_for(self, keep: timedelta) -> Store[Any]:
        raise NotImplementedError

    def query(self, statement: str) -> list[Any]:
        raise NotImplementedError

    def setUp(self) -> None:
        name = uuid.uuid4().hex
        self.effects, self.table = f"effects_{name}", f"done_{name}"
        self.errors: list[Exception] = []
        self.keep = timedelta(days=1)
        self.query(f"create table {self.effects} (task_id text)")

    def deliver(
        self, then: Callable[[Any], object], token: int = 1, task_id: str = "a"
    ) -> Response:
        def handle(delivery: Delivery, connection: Any) -> object:
            connection.cursor().execute(f"insert into {self.effects} values ('{task_id}')")
            return then(connection)

        # A new store each time, as after a restart.
        receiver = Receiver(
            handle,
            secrets="UNSIGNED",
            store=self.store_for(self.keep),
            wait_timeout=timedelta(),
            on_error=lambda error, _: self.errors.append(error),
        )
        return receiver.respond(headers_of(token, task_id), b"")

    def assert_rows(self, count: int, table: str = "") -> None:
        self.assertEqual(len(self.query(f"select * from {table or self.effects}")), count)

    def test_an_answer_is_replayed(self) -> None:
        first = self.deliver(lambda _: Answer(201, {"X-A": "b"}, {"n": 1}))
        self.assertEqual(
            first, (201, {"content-type": "application/json", "x-a": "b"}, b'{"n":1}'), self.errors
        )
        self.assertEqual(self.deliver(lambda _: "again", token=2), first)
        self.assert_rows(1)

    def test_a_failure_is_undone_and_its_token_kept(self) -> None:
        failures: list[tuple[int, Callable[[Any], object]]] = [
            (500, lambda _: 1 / 0),
            (500, lambda connection: connection.cursor().execute("select * from missing")),
            (500, lambda connection: connection.commit()),
            (503, lambda _: Answer(503)),
            (202, lambda _: Answer(202, {"task-report-within": "60"})),
        ]
        for token, (status, failure) in enumerate(failures, 2):
            self.assertEqual(self.deliver(failure, token).status, status)
            self.assertEqual(self.deliver(lambda _: None, token - 1).status, 409)
            self.assert_rows(0)
        self.assertEqual(self.deliver(lambda _: None, 9).status, 204)
        self.assert_rows(1)

    def test_one_attempt_runs_at_a_time(self) -> None:
        began, may_end = threading.Event(), threading.Event()

        def block(_: object) -> None:
            began.set()
            may_end.wait(WAIT_SECONDS)

        self.store_for(self.keep)
        with ThreadPoolExecutor() as pool:
            first = pool.submit(self.deliver, block)
            began.wait(WAIT_SECONDS)
            second = self.deliver(lambda _: None, token=2)
            may_end.set()
        self.assertEqual((first.result().status, second.status), (204, 503), self.errors)
        self.assert_rows(1)

    def test_expired_keys_are_forgotten(self) -> None:
        self.keep = timedelta()
        for task_id in "aab":
            self.assertEqual(self.deliver(lambda _: None, task_id=task_id).status, 204)
        self.assert_rows(3)
        self.assertEqual(self.query(f"select * from {self.table} where key = 'a'"), [])


class SqliteTest(SqlCases, unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.path = os.path.join(folder.name, "shop.db")
        super().setUp()

    def store_for(self, keep: timedelta) -> Store[Any]:
        return SqliteStore(self.path, table=self.table, keep=keep)

    def query(self, statement: str) -> list[Any]:
        with closing(sqlite3.connect(self.path)) as connection:
            return connection.execute(statement).fetchall()

    def test_work_that_sqlite_has_rolled_back_is_not_done(self) -> None:
        def ignore_conflict(connection: sqlite3.Connection) -> None:
            with suppress(sqlite3.IntegrityError):
                connection.execute("insert into names values ('a'), ('a')")

        self.query("create table names (name text unique on conflict rollback)")
        self.assertEqual(self.deliver(lambda _: Answer(503)).status, 503)
        self.assertEqual(self.deliver(ignore_conflict, token=2).status, 500)
        self.assertRegex(str(self.errors[0]), "rolled back")
        self.assertEqual(self.deliver(lambda _: None, token=3).status, 204)
        self.assert_rows(1)


class PostgresCases(SqlCases):
    def connect(self) -> Any:
        import psycopg
        from psycopg.rows import dict_row

        # The store must not depend on the application's choice of rows.
        return psycopg.connect(DATABASE_URL, row_factory=dict_row)

    def query(self, statement: str) -> list[Any]:
        with self.connect() as connection:
            cursor = connection.execute(statement)
            return list(cursor) if cursor.description else []

    def setUp(self) -> None:
        super().setUp()
        self.query(postgres_schema(self.table))

    def test_creating_the_tables_again_waits_for_no_transaction(self) -> None:
        outbox = f"outbox_{self.table}"
        schemas = postgres_schema(self.table) + outbox_schema(outbox)

        def start_instance(connection: Any) -> None:
            enqueue_tasks(connection, [{"worker": "a"}], table=outbox)
            self.query(f"set lock_timeout = 1; {schemas}")

        self.query(schemas)
        self.assertEqual(self.deliver(start_instance).status, 204, self.errors)

    def test_a_handler_may_switch_its_role_or_its_schema(self) -> None:
        name = f"tenant_{self.table}"
        self.query(f"create role {name}; create schema {name}")
        self.query(f"set search_path = {name}; {postgres_schema(self.table)}")
        for setting in ("role", "search_path"):

            def switch(connection: Any, setting: str = setting) -> None:
                connection.cursor().execute(f"set local {setting} = {name}")

            statuses = [self.deliver(switch, token, setting).status for token in (1, 2)]
            self.assertEqual(statuses, [204, 204], self.errors)
        self.assert_rows(2)

    def test_the_isolation_of_the_database_is_kept(self) -> None:
        def lose_update(connection: Any) -> None:
            self.query(f"update {self.effects} set task_id = 'theirs'")
            connection.cursor().execute(f"update {self.effects} set task_id = 'ours'")

        self.query(f"insert into {self.effects} values ('old')")
        self.query("alter role current_user set default_transaction_isolation = serializable")
        self.addCleanup(self.query, "alter role current_user reset default_transaction_isolation")
        self.assertEqual(self.deliver(lose_update).status, 500)
        self.assertEqual([is_serialization_failure(error) for error in self.errors], [True])
        self.assertEqual(self.deliver(lambda _: None, token=2).status, 204)
        self.assert_rows(2)

    def test_a_connection_that_dies_leaves_nothing(self) -> None:
        die = "select pg_terminate_backend(pg_backend_pid())"
        self.assertEqual(self.deliver(lambda one: one.cursor().execute(die)).status, 500)
        self.assert_rows(0)


if DATABASE_URL:
    import django
    from django.conf import settings
    from django.db import connections
    from django.http import HttpResponse
    from psycopg.conninfo import conninfo_to_dict

    from schedd.contrib.django import DjangoStore

    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres"}
    settings.configure(
        DATABASES={"default": {**database, "OPTIONS": conninfo_to_dict(DATABASE_URL)}}
    )
    django.setup()

    class PostgresTest(PostgresCases, unittest.TestCase):
        def store_for(self, keep: timedelta) -> Store[Any]:
            return PostgresStore(self.connect, table=self.table, keep=keep)

    class DjangoTest(PostgresCases, unittest.TestCase):
        def store_for(self, keep: timedelta) -> Store[Any]:
            connections.close_all()
            return DjangoStore(table=self.table, keep=keep)

        def test_the_thread_of_a_worker_gives_its_connection_back(self) -> None:
            threads, ended = HandlerThreads(), threading.Event()
            is_open: list[bool] = []

            def look() -> None:
                is_open.append(connections["default"].connection is not None)

            def query() -> None:
                connections["default"].ensure_connection()
                look()

            def on_end() -> None:
                look()
                ended.set()

            threads.start(HandlerCall("query", query, on_end))
            ended.wait(WAIT_SECONDS)
            threads.close()
            self.assertEqual(is_open, [True, False])

        def test_the_status_of_a_django_response_counts(self) -> None:
            self.assertEqual(
                self.deliver(lambda _: HttpResponse("no", status=502))[::2], (502, b"no")
            )
            self.assert_rows(0)


class ReceiverTest(unittest.IsolatedAsyncioTestCase):
    def receiver(self, handle: Any, **options: Any) -> AsyncReceiver[None]:
        self.errors: list[Exception] = []
        options = {
            "store": AsyncMemoryStore(),
            "on_error": lambda error, _: self.errors.append(error),
            **options,
        }
        return AsyncReceiver(handle, secrets="UNSIGNED", **options)

    async def test_work_outlives_its_request_and_counts_against_the_limit(self) -> None:
        began, may_end = asyncio.Event(), asyncio.Event()
        runs: list[str] = []

        async def handle(delivery: Delivery, _: None) -> str:
            runs.append(delivery.task_id)
            began.set()
            await may_end.wait()
            return "first"

        store = AsyncMemoryStore()
        receiver = self.receiver(handle, store=store, max_requests=1)
        request = asyncio.ensure_future(receiver.respond(headers_of(), b""))
        await began.wait()
        request.cancel()
        await asyncio.wait([request])
        self.assertEqual((await receiver.respond(headers_of(task_id="b"), b"")).status, 503)
        may_end.set()
        again = await self.receiver(handle, store=store).respond(headers_of(2), b"")
        self.assertEqual((again.body, runs), (b"first", ["a"]))

    async def test_work_that_takes_too_long_is_cancelled(self) -> None:
        receiver = self.receiver(
            lambda *_: asyncio.Event().wait(), work_timeout=timedelta(milliseconds=10)
        )
        self.assertEqual((await receiver.respond(headers_of(), b"")).status, 500)
        self.assertIsInstance(self.errors[0], asyncio.TimeoutError)

    async def test_what_cannot_be_sent_does_not_undo_the_work(self) -> None:
        answer = Answer(99, {"a": "b\r\nc: d", "content-length": "1"}, object())
        status, headers, body = await self.receiver(lambda *_: answer).respond(headers_of(), b"")
        self.assertEqual((status, list(headers), len(self.errors)), (200, ["content-type"], 2))
        self.assertIn(b"left out", body)

    async def test_the_status_of_a_response_as_aiohttp_and_sanic_have_it_counts(self) -> None:
        failure = SimpleNamespace(status=503, headers={}, body=b"later")
        response = await self.receiver(lambda *_: failure).respond(headers_of(), b"")
        self.assertEqual((response.status, response.body), (503, b"later"))

    async def test_a_coroutine_that_a_handler_returns_without_await_is_run(self) -> None:
        async def handle(*_: object) -> object:
            return asyncio.sleep(0, "ran")

        self.assertEqual((await self.receiver(handle).respond(headers_of(), b"")).body, b"ran")

    async def test_limits(self) -> None:
        receiver = self.receiver(
            lambda *_: None, store=AsyncMemoryStore(max_keys=1), max_body_bytes=1
        )
        requests = [
            (headers_of(), b"ab"),
            ({}, b""),
            (headers_of(), b"a"),
            (headers_of(task_id="b"), b""),
        ]
        statuses = [(await receiver.respond(*request)).status for request in requests]
        self.assertEqual(statuses, [413, 400, 204, 500])

    def test_a_coroutine_that_nobody_runs_is_no_success(self) -> None:
        receiver = Receiver(lambda *_: asyncio.sleep(0), secrets="UNSIGNED", store=MemoryStore())
        with self.assertLogs("schedd.receiver") as logs:
            self.assertEqual(receiver.respond(headers_of(), b"").status, 500)
        self.assertIn("use AsyncReceiver", logs.output[0])
