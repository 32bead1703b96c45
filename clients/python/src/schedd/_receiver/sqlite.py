"""A deduplication store in an SQLite file."""

import os
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from datetime import timedelta

from schedd._receiver.claims import (
    KEEP,
    TABLE,
    Busy,
    Done,
    Result,
    Statements,
    build_sqlite_statements,
)
from schedd._sync.stores import claim_and_work

# The store waits only briefly for the write lock and then returns Busy. The receiver retries, since
# it knows how long the request may take.
LOCK_SECONDS = 0.05
COMMIT_MS = 5_000


class SqliteStore:
    """Commits the handler's writes and the task's key together, so that they happen exactly once.

    The handler's context is a connection to the file: write through it, and leave the commit to the
    store. SQLite has one writer, so handlers run one at a time, also across processes. The store
    creates its table automatically.
    """

    def __init__(
        self, path: str | os.PathLike[str], *, table: str = TABLE, keep: timedelta = KEEP
    ) -> None:
        if os.fspath(path) in ("", ":memory:"):
            raise ValueError("path: give a file, or use MemoryStore")
        self._path = os.path.abspath(path)
        sql = build_sqlite_statements(table, keep)
        self._sql = Statements(sql.schema, *(text.replace("%s", "?") for text in sql[1:]))

    def once(self, key: str, token: int, work: Callable[[sqlite3.Connection], Done]) -> Result:
        connection = sqlite3.connect(self._path, timeout=LOCK_SECONDS, isolation_level=None)
        with closing(connection):
            cursor = connection.cursor()
            try:
                cursor.execute("begin immediate")
            except sqlite3.OperationalError as error:
                if "locked" in str(error):
                    return Busy()
                raise
            # The commit may have to wait for readers.
            cursor.execute(f"pragma busy_timeout = {COMMIT_MS}")
            for statement in self._sql.schema:
                cursor.execute(statement)
            cursor.execute(self._sql.sweep)
            ended = claim_and_work(
                cursor,
                self._sql,
                (key, token),
                lambda: _savepoint(connection),
                lambda: _run_in_transaction(connection, work),
            )
            connection.commit()
        if isinstance(ended, Exception):
            raise ended
        return ended


def _run_in_transaction(
    connection: sqlite3.Connection, work: Callable[[sqlite3.Connection], Done]
) -> Done:
    """Runs the work, and raises if the handler has caught an error that ended the transaction."""
    done = work(connection)
    if not connection.in_transaction:
        raise sqlite3.OperationalError("an error in the handler has rolled back its transaction")
    return done


@contextmanager
def _savepoint(connection: sqlite3.Connection) -> Iterator[None]:
    """Opens a savepoint, and forbids the handler to commit, as `with connection` would.

    Such a commit would store the handler's writes without the record that the task is done.
    """
    connection.execute("savepoint schedd_work")
    connection.set_authorizer(
        lambda action, *_: (
            sqlite3.SQLITE_DENY if action == sqlite3.SQLITE_TRANSACTION else sqlite3.SQLITE_OK
        )
    )
    try:
        yield
    except BaseException:
        if connection.in_transaction:
            connection.execute("rollback to schedd_work")
        raise
    finally:
        connection.set_authorizer(lambda *_: sqlite3.SQLITE_OK)
