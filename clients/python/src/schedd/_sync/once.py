# Generated from _async/once.py by `npm run generate`; do not edit.
"""Runs a worker's handler through a store, with the keys and answers of sdk/worker-dedupe.ts."""

import base64
import json
import time
from collections.abc import Callable
from datetime import timedelta
from typing import Generic, Optional, TypeVar

from schedd._sync.receiver import POLL_SECONDS_MAX, POLL_SECONDS_MIN
from schedd._blocking import returned_by, sleep
from schedd._sync.stores import Store
from schedd._content import omitted_result
from schedd._outcomes import RetryAfter
from schedd._receiver.claims import Busy, Done, Stale
from schedd._wire import ms_of
from schedd._worker.task import WorkerTask

Context = TypeVar("Context")


class Once(Generic[Context]):
    def __init__(
        self,
        handler: Callable[[WorkerTask, Context], object],
        store: Store[Context],
        scope: str,
        wait_timeout: timedelta,
    ) -> None:
        self._handler = handler
        self._store = store
        self._scope = scope
        self._wait_seconds = wait_timeout.total_seconds()

    def run(self, task: WorkerTask) -> object:
        # An occurrence has its time in its id, and stays the same if a restore makes it again.
        created = None if task.record.schedule_id else task.record.create_time
        created_ms = None if created is None else ms_of(created)

        def work(context: Context) -> Done:
            result = returned_by(self._handler(task, context))
            # Another attempt may have the task by now.
            task.raise_if_aborted()
            return Done(_answer_of(result, created_ms))

        def do_nothing(_: Context) -> Done:
            return Done("", is_final=False)

        # The first task of an id is stored under the id. One that gets the id later, when it is
        # free again, has a key of its own. A retry looks there first, since the id may be
        # forgotten by now.
        id_key = self._scope + task.idempotency_key
        own_key = f"{id_key}/{'undefined' if created_ms is None else created_ms}"
        may_be_done = task.attempt_number > 1 and created_ms is not None
        answer = self._once(task, own_key, do_nothing) if may_be_done else ""
        stored = json.loads(answer or self._once(task, id_key, work))
        if stored.get("createdMs", created_ms) != created_ms:
            stored = json.loads(self._once(task, own_key, work))
        return base64.b64decode(stored["base64"]) if "base64" in stored else stored.get("value")

    def _once(
        self, task: WorkerTask, key: str, work: Callable[[Context], Done]
    ) -> str:
        ends, pause = time.monotonic() + self._wait_seconds, POLL_SECONDS_MIN
        while True:
            task.raise_if_aborted()
            result = self._store.once(key, task.fencing_token, work)
            if isinstance(result, Stale):
                raise RuntimeError(f"a later attempt has come, with fencing token {result.token}")
            if not isinstance(result, Busy):
                return result.answer
            if time.monotonic() + pause > ends:
                raise RetryAfter(timedelta(seconds=1), "another attempt is still at work")
            sleep(pause)
            pause = min(2 * pause, POLL_SECONDS_MAX)


def _answer_of(result: object, created_ms: Optional[int]) -> str:
    """Never raises, because that would roll back completed work (CLIENT-13)."""
    stored: dict[str, object] = {} if created_ms is None else {"createdMs": created_ms}
    if isinstance(result, (bytes, bytearray, memoryview)):
        stored["base64"] = base64.b64encode(bytes(result)).decode()
    elif result is not None:
        stored["value"] = result
    try:
        return json.dumps(stored, allow_nan=False)
    except Exception as error:
        return json.dumps({**stored, "value": omitted_result(str(error)).data.decode()})
