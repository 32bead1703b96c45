"""The transactional outbox: creates tasks atomically with other writes to PostgreSQL.

The table and its rows are those of the TypeScript writer. `schedctl outbox relay` forwards them.
"""

import inspect
import json
from collections.abc import Iterable, Mapping
from typing import Any

from schedd._errors import invalid_argument
from schedd._fields import TaskFields
from schedd._outbox_rows import build_row
from schedd._receiver.claims import build_index_sql, check_table

__all__ = ["enqueue_tasks", "enqueue_tasks_async", "outbox_schema"]

TABLE = "schedd_outbox"


def outbox_schema(table: str = TABLE) -> str:
    """Returns the SQL that creates the table and its index. It locks nothing that exists."""
    check_table(table)
    return f"""select pg_advisory_xact_lock(hashtext('{table}'));
create table if not exists {table} (
  id bigint generated always as identity primary key,
  request_id uuid not null default gen_random_uuid(),
  task json not null,
  created_at timestamptz not null default now(),
  refused text
);
{build_index_sql(table, "waiting", "(id) where refused is null")};
"""


def enqueue_tasks(
    transaction: Any,
    tasks: Iterable[TaskFields],
    *,
    table: str = TABLE,
    namespace: str | None = None,
) -> list[str]:
    """Writes tasks in the caller's transaction, and returns their ids.

    Malformed fields are refused here, before any SQL. An id is empty if the server has to choose
    it, as it does with `dedupe` and `ordering_key`.

    Args:
        transaction: A connection or cursor of psycopg 3, psycopg 2 or Django. You commit it.
        tasks: Dicts with the fields of `client.tasks.create`.
        namespace: The namespace of the tasks. The default is the relay's namespace.
    """
    statement, rows, ids = _build_insert(tasks, table, namespace)
    if _is_async(transaction):
        raise TypeError("transaction is for asyncio: await enqueue_tasks_async")
    # Test for a cursor first, because Django's cursor also has an attribute `cursor`.
    if hasattr(transaction, "fetchone"):
        transaction.execute(statement, (rows,))
    elif hasattr(transaction, "cursor"):
        with transaction.cursor() as cursor:
            cursor.execute(statement, (rows,))
    else:
        kind = type(transaction).__name__
        raise TypeError(f"transaction must be a DB-API connection or cursor, not {kind}")
    return ids


async def enqueue_tasks_async(
    transaction: Any,
    tasks: Iterable[TaskFields],
    *,
    table: str = TABLE,
    namespace: str | None = None,
) -> list[str]:
    """The asyncio version of `enqueue_tasks`, for psycopg or for a connection of asyncpg."""
    statement, rows, ids = _build_insert(tasks, table, namespace)
    if not _is_async(transaction):
        kind = type(transaction).__name__
        raise TypeError(f"transaction must be a connection or cursor for asyncio, not {kind}")
    if hasattr(transaction, "acquire"):
        raise TypeError("transaction is a pool: give the connection that has your transaction")
    if hasattr(transaction, "fetchval"):
        await transaction.execute(statement % "$1", rows)
    else:
        await transaction.execute(statement, (rows,))
    return ids


def _is_async(transaction: object) -> bool:
    return inspect.iscoroutinefunction(getattr(transaction, "execute", None))


def _build_insert(
    tasks: Iterable[TaskFields], table: str, namespace: str | None
) -> tuple[str, str, list[str]]:
    """Returns the SQL, its parameter and the ids. A single string works with every driver."""
    check_table(table)
    if isinstance(tasks, Mapping):
        raise invalid_argument("tasks", "is one task: give a list")
    rows = [build_row(fields, namespace, f"tasks[{at}].") for at, fields in enumerate(tasks)]
    # Use the same JSON format as `encode_content`, because the relay sends a payload exactly as it
    # is written in the row (OUTBOX-4).
    text = json.dumps(rows, separators=(",", ":"), ensure_ascii=False)
    statement = f"insert into {table} (task) select json_array_elements(%s::text::json)"
    return statement, text, [row["taskId"] for row in rows]
