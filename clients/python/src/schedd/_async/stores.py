"""The stores that record which tasks are done: in memory, and in PostgreSQL."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Protocol

from schedd._receiver.claims import (
    KEEP,
    SWEEP_ISOLATION,
    TABLE,
    Busy,
    Done,
    MemoryTable,
    Result,
    Statements,
    Sweeps,
    build_postgres_statements,
    explain_failed_claim,
    is_serialization_failure,
)

if TYPE_CHECKING:
    from psycopg import AsyncConnection


class AsyncStore[Context](Protocol):
    """Records which tasks are done, and gives the handler a context such as a transaction."""

    async def once(
        self, key: str, token: int, work: Callable[[Context], Awaitable[Done]]
    ) -> Result:
        """Runs `work` unless the key is done, is busy, or has seen a higher fencing token.

        If `work` raises, the exception propagates and the key stays free for a retry.
        """
        ...


class AsyncMemoryStore:
    """A store for tests, or for a single process that may forget its keys when it restarts.

    It keeps each key for `keep`, and refuses new keys once it holds `max_keys`. The handler's
    context is None.
    """

    def __init__(self, *, keep: timedelta = KEEP, max_keys: int = 1_000_000) -> None:
        self._table = MemoryTable(keep, max_keys)

    async def once(self, key: str, token: int, work: Callable[[None], Awaitable[Done]]) -> Result:
        refusal = self._table.claim(key, token)
        if refusal is not None:
            return refusal
        done = None
        try:
            done = await work(None)
            return done
        finally:
            self._table.release(key, done.answer if done and done.is_final else None)


class AsyncPostgresStore:
    """Commits the handler's writes and the task's key together, so that they happen exactly once.

    `connect` provides a psycopg 3 connection for one request, as `pool.connection` does. The
    handler receives that connection as its context. It should write through it, and leave the
    commit to the store.

    The handler runs at the connection's isolation level. A serialization failure fails the attempt,
    and only the task's next attempt calls the handler again (RECEIVER-14).
    """

    def __init__(
        self,
        connect: Callable[[], AbstractAsyncContextManager[AsyncConnection[Any]]],
        *,
        table: str = TABLE,
        keep: timedelta = KEEP,
    ) -> None:
        self._connect = connect
        self._sql = build_postgres_statements(table, keep)
        self._sweeps = Sweeps()

    async def create_table(self) -> None:
        """Creates the store's table if it does not exist."""
        async with self._connect() as connection, connection.transaction():
            for statement in self._sql.schema:
                await connection.execute(statement)

    async def once(
        self, key: str, token: int, work: Callable[[AsyncConnection[Any]], Awaitable[Done]]
    ) -> Result:
        from psycopg.rows import tuple_row

        async with (
            self._connect() as connection,
            connection.cursor(row_factory=tuple_row) as cursor,
        ):
            # If the connection were already in a transaction, ours would be only a savepoint, and
            # the response would be sent before anything is committed.
            if connection.info.transaction_status.name != "IDLE":
                raise RuntimeError("connect must give a connection that is not in a transaction")
            if self._sweeps.is_due():
                async with connection.transaction():
                    await cursor.execute(SWEEP_ISOLATION)
                    await cursor.execute(self._sql.sweep)
            async with connection.transaction():
                ended = await claim_and_work(
                    cursor,
                    self._sql,
                    (key, token),
                    connection.transaction,
                    lambda: work(connection),
                )
        if isinstance(ended, Exception):
            raise ended
        return ended


class AsyncCursor(Protocol):
    @property
    def rowcount(self) -> int: ...

    async def execute(self, statement: str, parameters: Any, /) -> object: ...

    async def fetchone(self) -> tuple[Any, ...] | None: ...


class _NotFinal(Exception):
    """Is raised inside a savepoint to roll back work whose response asks for a retry."""


async def claim_and_work(
    cursor: AsyncCursor,
    sql: Statements,
    claim: tuple[str, int],
    savepoint: Callable[[], AbstractAsyncContextManager[object]],
    work: Callable[[], Awaitable[Done]],
) -> Result | Exception:
    """Claims the key, runs the work and stores its answer, inside the caller's transaction.

    If the work raises, the exception is returned, and the caller raises it after the commit. The
    work is rolled back, but its fencing token is kept, so that older attempts are still refused
    (RECEIVER-4).
    """
    key, token = claim
    try:
        await cursor.execute(sql.claim, claim)
        if cursor.rowcount == 0:
            await cursor.execute(sql.known, (key,))
            answer, known_token = await cursor.fetchone() or (None, 0)
            return explain_failed_claim(answer, known_token, token)
    except Exception as error:
        # Another attempt has committed since our snapshot. Nothing has run, so the caller retries.
        if is_serialization_failure(error):
            return Busy()
        raise
    original = await cursor.fetchone()
    try:
        async with savepoint():
            done = await work()
            if not done.is_final:
                raise _NotFinal
            await _store_answer(cursor, sql, original, (key, token, done.answer))
    except _NotFinal:
        return done
    except Exception as error:
        return error
    return done


async def _store_answer(
    cursor: AsyncCursor,
    sql: Statements,
    original: tuple[str, ...] | None,
    row: tuple[str, int, str],
) -> None:
    """Stores the answer with the role and the search path of the claim (RECEIVER-13).

    They are restored for the session, because a handler's plain `set` would outlast the commit, and
    send the connection's next claim to a tenant's table. The handler's settings then apply again
    until the commit, since its deferred triggers run there.
    """
    current = original
    if sql.read_settings:
        await cursor.execute(sql.read_settings, ())
        current = await cursor.fetchone()
    # Some poolers pin a connection once it has set anything, so the usual handler causes no `set`.
    if original is None or current is None or current == original:
        await cursor.execute(sql.answer, row)
        return
    await cursor.execute(sql.set_settings, (original[0], False, original[1], False))
    await cursor.execute(sql.answer, row)
    await cursor.execute(sql.set_settings, (current[0], True, current[1], True))
