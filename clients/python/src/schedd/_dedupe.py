"""Idempotent worker handlers, built on the stores of the webhook receiver."""

import inspect
from collections.abc import Callable
from datetime import timedelta
from typing import Any, cast

from schedd._async.once import AsyncOnce
from schedd._async.stores import AsyncStore
from schedd._generators import is_generator_function, refuse_generator
from schedd._sync.once import Once
from schedd._sync.stores import Store
from schedd._worker.task import WorkerTask


def dedupe[Context](
    handler: Callable[[WorkerTask, Context], object],
    store: Store[Context] | AsyncStore[Context],
    *,
    scope: str = "",
    wait_timeout: timedelta = timedelta(seconds=10),
) -> Callable[[WorkerTask], Any]:
    """Wraps a handler so that it succeeds at most once per task. Later attempts get its result.

    Args:
        handler: Is called with the task and the store's context. With PostgreSQL the context is
            the transaction that records the result: write through it, and leave the commit to the
            store. The transaction rolls back if the handler raises or the attempt is aborted.
            After a cancel, a plain function that never checks for an abort may still commit until
            its timeout.
        store: A store from `schedd.receiver`. A coroutine function needs an async store.
        scope: A prefix for the store's keys. Set it if namespaces or clusters share a store.
        wait_timeout: How long an attempt waits for another attempt that is still running.
    """
    if is_generator_function(handler):
        return lambda _: refuse_generator(handler)
    if inspect.iscoroutinefunction(store.once):
        return AsyncOnce(cast(Any, handler), cast(Any, store), scope, wait_timeout).run
    if inspect.iscoroutinefunction(handler):
        raise TypeError("the handler is a coroutine function: give it an async store")
    return Once(handler, cast(Store[Context], store), scope, wait_timeout).run
