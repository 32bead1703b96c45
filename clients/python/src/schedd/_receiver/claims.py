"""The parts that the deduplication stores share: result types, SQL, and the in-memory table.

An attempt claims its task's key before it runs, so at most one attempt per key runs at a time
(RECEIVER-2). A final answer is replayed to every later attempt (RECEIVER-3). An attempt does not
start if the store has seen a higher fencing token (RECEIVER-4).
"""

import itertools
import re
import threading
import time
from collections import OrderedDict
from dataclasses import dataclass
from datetime import timedelta
from typing import NamedTuple

# This covers three days of retries, and the seven days in which a failed task can be redriven.
KEEP = timedelta(days=10)
TABLE = "schedd_done"
# A sweep deletes more expired keys than can have been added since the last one.
CLAIMS_PER_SWEEP = 100
SWEPT_KEYS_MAX = 500
# This limits the search through an error's causes, which may be circular.
CAUSES_MAX = 5


@dataclass(frozen=True)
class Done:
    """The work has run, in this attempt or an earlier one."""

    answer: str
    is_final: bool = True
    """False if the work has to run again. Its writes are then undone, and its answer is dropped."""


@dataclass(frozen=True)
class Busy:
    """Another attempt is running."""


@dataclass(frozen=True)
class Stale:
    """The attempt is outdated, because the store has seen this higher fencing token."""

    token: int


Result = Done | Busy | Stale


def explain_failed_claim(answer: str | None, known_token: int, token: int) -> Result:
    if answer is not None:
        return Done(answer)
    return Stale(known_token) if known_token > token else Busy()


class _Entry(NamedTuple):
    token: int
    answer: str | None
    expires: float


class MemoryTable:
    """Holds claims in memory. They need no leases, because the table dies with their holders."""

    def __init__(self, keep: timedelta, max_keys: int) -> None:
        self._keep_seconds = keep.total_seconds()
        self._max_keys = max_keys
        self._lock = threading.Lock()
        # Entries are ordered by expiry, because every write moves its entry to the end.
        self._entries: OrderedDict[str, _Entry] = OrderedDict()
        self._held: dict[str, int] = {}

    def claim(self, key: str, token: int) -> Result | None:
        """Claims the key or returns why not. After None, the caller has to `release` the key."""
        with self._lock:
            now = time.monotonic()
            while self._entries and next(iter(self._entries.values())).expires <= now:
                self._entries.popitem(last=False)
            if key in self._held:
                return explain_failed_claim(None, self._held[key], token)
            entry = self._entries.get(key)
            if entry is not None and (entry.answer is not None or entry.token > token):
                return explain_failed_claim(entry.answer, entry.token, token)
            # A full table refuses new keys, because evicting an old one could repeat its work.
            if entry is None and len(self._entries) + len(self._held) >= self._max_keys:
                raise OverflowError(f"the store holds {self._max_keys} keys already (max_keys)")
            self._entries.pop(key, None)
            self._held[key] = token
            return None

    def release(self, key: str, answer: str | None) -> None:
        with self._lock:
            expires = time.monotonic() + self._keep_seconds
            self._entries[key] = _Entry(self._held.pop(key), answer, expires)


class Statements(NamedTuple):
    """The SQL of a store, with `%s` for parameters."""

    schema: list[str]
    claim: str
    """Takes the key and the token. It changes no row if the attempt must not run."""
    known: str
    answer: str
    """Takes the key, the token and the answer."""
    sweep: str
    read_settings: str = ""
    """Returns the role and the search path, as `claim` does. SQLite has neither."""
    set_settings: str = ""
    """Takes the role and the search path, each followed by whether it ends with the transaction."""


class Sweeps:
    """Says which claims delete expired keys. The first does, since a store may be short-lived."""

    def __init__(self) -> None:
        self._claims = itertools.count()

    def is_due(self) -> bool:
        return next(self._claims) % CLAIMS_PER_SWEEP == 0


# At a stricter level, a sweep and the running handlers could fail each other.
SWEEP_ISOLATION = "set transaction isolation level read committed"


def is_serialization_failure(raised: BaseException) -> bool:
    """Whether a transaction has failed only because of a concurrent one.

    Django and SQLAlchemy wrap the driver's error, so its causes count too.
    """
    error: BaseException | None = raised
    for _ in range(CAUSES_MAX + 1):
        if "40001" in (getattr(error, "sqlstate", None), getattr(error, "pgcode", None)):
            return True
        error = None if error is None else error.__cause__
    return False


def build_postgres_statements(table: str, keep: timedelta) -> Statements:
    """Builds SQL with the TypeScript store's table and locks, so that both can share a database."""
    check_table(table)
    expiry = f"now() + interval '{keep.total_seconds():f} seconds'"
    settings = "current_setting('role'), current_setting('search_path')"
    return Statements(
        schema=[
            # The lock is needed because one of two concurrent `create … if not exists` would fail.
            f"select pg_advisory_xact_lock(hashtext('{table}'))",
            _build_table_sql(table, "timestamptz"),
            build_index_sql(table, "forgotten_at", "(forgotten_at)"),
        ],
        # A concurrent attempt gets no row at once, instead of blocking a connection. The lock ends
        # with the transaction, or with the connection if the receiver dies (RECEIVER-10).
        claim=f"""insert into {table} as known (key, token, forgotten_at)
            select key, token, {expiry} from (values (%s::text, %s::bigint)) as given (key, token)
            where pg_try_advisory_xact_lock(hashtextextended('{table}:' || key, 0))
            {_format_on_conflict("now()")} returning {settings}""",
        known=f"select answer, token from {table} where key = %s",
        answer=_build_answer_sql(table, expiry),
        sweep=f"""delete from {table} where key in (
            select key from {table} where forgotten_at <= now()
            order by forgotten_at limit {SWEPT_KEYS_MAX} for update skip locked)""",
        read_settings=f"select {settings}",
        set_settings="select set_config('role', %s, %s), set_config('search_path', %s, %s)",
    )


def build_sqlite_statements(table: str, keep: timedelta) -> Statements:
    """Builds the SQL for SQLite. It has one writer at a time, so a claim needs no lock."""
    check_table(table)
    now = "julianday('now')"
    expiry = f"{now} + {keep / timedelta(days=1):.12f}"
    index = f"{table.replace('.', '_')}_forgotten_at"
    return Statements(
        schema=[
            _build_table_sql(table, "real"),
            f"create index if not exists {index} on {table} (forgotten_at)",
        ],
        claim=f"""insert into {table} as known (key, token, forgotten_at)
            values (%s, %s, {expiry}) {_format_on_conflict(now)}""",
        known=f"select answer, token from {table} where key = %s",
        answer=_build_answer_sql(table, expiry),
        sweep=f"""delete from {table} where key in (
            select key from {table} where forgotten_at <= {now} limit {SWEPT_KEYS_MAX})""",
    )


def postgres_schema(table: str = TABLE) -> str:
    """Returns the SQL that creates a PostgreSQL store's table, for use in your own migrations."""
    return "".join(f"{statement};\n" for statement in build_postgres_statements(table, KEEP).schema)


def build_index_sql(table: str, suffix: str, definition: str) -> str:
    """Returns a PostgreSQL statement that creates an index if the table lacks it.

    `create index if not exists` alone would lock the table before it looks, so it would wait for
    every open transaction that has written there, and all later writers would wait behind it. No
    line ends in a semicolon, because migrations split their SQL there.
    """
    index = f"{table.replace('.', '_')}_{suffix}"
    return f"""do $$ begin if not exists (select from pg_index join pg_class on oid = indexrelid
  where indrelid = '{table}'::regclass and relname = '{index}')
then create index if not exists {index} on {table} {definition}; end if; end $$"""


def _build_table_sql(table: str, time_type: str) -> str:
    columns = f"token bigint not null, answer text, forgotten_at {time_type} not null"
    return f"create table if not exists {table} (key text primary key, {columns})"


def _build_answer_sql(table: str, expiry: str) -> str:
    # An `update` would silently skip a row that row-level security hides. It would also count as a
    # read under `serializable`, and so make the transactions of unrelated tasks conflict.
    return f"""insert into {table} (key, token, answer, forgotten_at) values (%s, %s, %s, {expiry})
        on conflict (key) do update set answer = excluded.answer"""


def _format_on_conflict(now: str) -> str:
    return f"""on conflict (key) do update
        set token = excluded.token, answer = null, forgotten_at = excluded.forgotten_at
        where known.forgotten_at <= {now}
            or (known.answer is null and known.token <= excluded.token)"""


def check_table(table: str) -> None:
    """Refuses anything but a plain table name, because the name is interpolated into SQL."""
    if not re.fullmatch(r"[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?", table):
        raise ValueError(f"table: {table!r} is not a plain name in lower case")
