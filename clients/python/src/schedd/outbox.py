"""The transactional outbox: creates tasks atomically with other writes to PostgreSQL.

The table and its rows are those of the TypeScript writer. `schedctl outbox relay` forwards them.
"""

import inspect
import json
from collections.abc import Iterable, Mapping
from typing import Any, Optional

from schedd._errors import invalid_argument
from schedd._fields import TaskFields
from schedd._outbox_rows import row_of
from schedd._receiver.claims import check_table

__all__ = ["enqueue_tasks", "enqueue_tasks_async", "outbox_schema"]

TABLE = "schedd_outbox"


def outbox_schema(table: str = TABLE) -> str:
    """The SQL that makes the table and its index; run it once, or as one of your migrations."""
    check_table(table)
    return f"""select pg_advisory_xact_lock(hashtext('{table}'));
create table if not exists {table} (
  id bigint generated always as identity primary key,
  request_id uuid not null default gen_random_uuid(),
  task json not null,
  created_at timestamptz not null default now(),
  refused text
);
create index if not exists {table.replace(".", "_")}_waiting on {table} (id)
  where refused is null;
"""


def enqueue_tasks(
    transaction: Any,
    tasks: Iterable[TaskFields],
    *,
    table: str = TABLE,
    namespace: Optional[str] = None,
) -> list[str]:
    """Writes tasks in the caller's transaction, and returns their ids.

    Malformed fields are refused here, before any SQL. An id is empty if the server has to choose
    it, which is so with `dedupe` and `ordering_key`.

    Args:
        transaction: A connection or cursor of psycopg 3, psycopg 2 or Django. You commit it.
        tasks: Each has the fields of `client.tasks.create`.
        namespace: Default: the relay's.
    """
    statement, rows, ids = _insertion(tasks, table, namespace)
    if _is_async(transaction):
        raise TypeError("transaction is for asyncio: await enqueue_tasks_async")
    # In this order: Django's cursor has an attribute `cursor`, too.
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
    namespace: Optional[str] = None,
) -> list[str]:
    """As `enqueue_tasks`, with psycopg's async connection or cursor, or a connection of asyncpg."""
    statement, rows, ids = _insertion(tasks, table, namespace)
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


def _insertion(
    tasks: Iterable[TaskFields], table: str, namespace: Optional[str]
) -> tuple[str, str, list[str]]:
    """The statement, its parameter and the ids. One text is what every driver can send."""
    check_table(table)
    if isinstance(tasks, Mapping):
        raise invalid_argument("tasks", "is one task: give a list")
    rows = [row_of(fields, namespace, f"tasks[{at}].") for at, fields in enumerate(tasks)]
    # As `encode_content` writes it, since a payload keeps the text of its row (OUTBOX-4).
    text = json.dumps(rows, separators=(",", ":"), ensure_ascii=False)
    statement = f"insert into {table} (task) select json_array_elements(%s::text::json)"
    return statement, text, [row["taskId"] for row in rows]
