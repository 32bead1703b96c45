"""Webhook receivers that verify signatures and run each task once.

`schedd.contrib` connects them to FastAPI and Django. For any other server, pass a request's headers
and raw body to `Receiver.respond`.
"""

from schedd._async.receiver import AsyncReceiver
from schedd._async.stores import AsyncMemoryStore, AsyncPostgresStore, AsyncStore
from schedd._receiver.answer import Answer, Response
from schedd._receiver.claims import Busy, Done, Result, Stale, postgres_schema
from schedd._receiver.delivery import AwaitedCounts, Delivery
from schedd._receiver.signature import SignatureError, VerifiedWebhook, Verifier
from schedd._receiver.sqlite import SqliteStore
from schedd._sync.receiver import Receiver
from schedd._sync.stores import MemoryStore, PostgresStore, Store

__all__ = [
    "Answer",
    "AsyncMemoryStore",
    "AsyncPostgresStore",
    "AsyncReceiver",
    "AsyncStore",
    "AwaitedCounts",
    "Busy",
    "Delivery",
    "Done",
    "MemoryStore",
    "PostgresStore",
    "Receiver",
    "Response",
    "Result",
    "SignatureError",
    "SqliteStore",
    "Stale",
    "Store",
    "VerifiedWebhook",
    "Verifier",
    "postgres_schema",
]
