"""The stores that record which tasks are done: in memory, and in PostgreSQL."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Protocol

from schedd._receiver.claims import (
    KEEP,
    TABLE,
    Done,
    MemoryTable,
    Result,
    Statements,
    build_postgres_statements,
    explain_failed_claim,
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
            async with connection.transaction():
                # Each statement must see what other attempts have committed before it.
                await cursor.execute("set transaction isolation level read committed")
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
    await cursor.execute(sql.claim, claim)
    if cursor.rowcount == 0:
        await cursor.execute(sql.known, (key,))
        answer, known_token = await cursor.fetchone() or (None, 0)
        return explain_failed_claim(answer, known_token, token)
    try:
        async with savepoint():
            done = await work()
            if not done.is_final:
                raise _NotFinal
            await cursor.execute(sql.answer, (done.answer, key))
    except _NotFinal:
        return done
    except Exception as error:
        return error
    # Expired keys are deleted last, so that their rows are not locked while the work runs.
    await cursor.execute(sql.sweep, ())
    return done
