# Generated from _async/once.py by `npm run generate`; do not edit.
"""Runs a worker's handler through a store, so that it succeeds at most once for each task.

The keys and stored values match those of sdk/worker/worker-dedupe.ts, so workers in different
languages can share a store.
"""

import base64
import json
import math
from collections.abc import Callable
from datetime import timedelta

from schedd._sync.receiver import POLL_SECONDS_MAX, POLL_SECONDS_MIN
from schedd._blocking import ABORTS_INTERRUPT, resolve_result, sleep
from schedd._sync.stores import Store
from schedd._clock import monotonic
from schedd._content import omitted_result
from schedd._outcomes import RetryAfter
from schedd._receiver.claims import Busy, Done, Stale
from schedd._wire import to_milliseconds
from schedd._worker.task import WorkerTask


class Once[Context]:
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
        # The creation time distinguishes tasks that reuse an id. It is ignored for a schedule's
        # run, whose id contains its time: if a restore recreates the run, it is still the same run.
        created = None if task.record.schedule_id else task.record.create_time
        created_ms = None if created is None else to_milliseconds(created)
        timeout = task.record.attempt_timeout
        times_out = monotonic() + (timeout.total_seconds() if timeout else math.inf)

        def work(context: Context) -> Done:
            task._stop.raise_if_set()
            result = resolve_result(self._handler(task, context))
            # Do not commit if the attempt was aborted, because another attempt may be running. None
            # follows a cancel, so a handler that has not noticed one keeps its writes (CLIENT-77).
            is_unaware = not (ABORTS_INTERRUPT or task._stop.was_read)
            if not (task._stop.cause == "CANCELLED" and is_unaware and monotonic() < times_out):
                task._stop.raise_if_set()
            return Done(_serialize_result(result, created_ms))

        def do_nothing(_: Context) -> Done:
            return Done("", is_final=False)

        # The first task with an id is stored under that id. A later task that reuses the id gets a
        # key that includes its creation time. A retry checks that key first, because the first
        # task's entry may have expired in the meantime.
        id_key = self._scope + task.idempotency_key
        own_key = f"{id_key}/{'undefined' if created_ms is None else created_ms}"
        may_be_done = task.attempt_number > 1 and created_ms is not None
        answer = self._run_once(task, own_key, do_nothing) if may_be_done else ""
        stored = json.loads(answer or self._run_once(task, id_key, work))
        if stored.get("createdMs", created_ms) != created_ms:
            stored = json.loads(self._run_once(task, own_key, work))
        return base64.b64decode(stored["base64"]) if "base64" in stored else stored.get("value")

    def _run_once(
        self, task: WorkerTask, key: str, work: Callable[[Context], Done]
    ) -> str:
        ends, pause = monotonic() + self._wait_seconds, POLL_SECONDS_MIN
        while True:
            task._stop.raise_if_set()
            result = self._store.once(key, task.fencing_token, work)
            if isinstance(result, Stale):
                raise RuntimeError(f"a later attempt has come, with fencing token {result.token}")
            if not isinstance(result, Busy):
                return result.answer
            if monotonic() + pause > ends:
                raise RetryAfter(timedelta(seconds=1), "another attempt is still at work")
            sleep(pause)
            pause = min(2 * pause, POLL_SECONDS_MAX)


def _serialize_result(result: object, created_ms: int | None) -> str:
    """Serializes a result. It never raises, as that would roll back finished work (CLIENT-13)."""
    stored: dict[str, object] = {} if created_ms is None else {"createdMs": created_ms}
    if isinstance(result, (bytes, bytearray, memoryview)):
        stored["base64"] = base64.b64encode(bytes(result)).decode()
    elif result is not None:
        stored["value"] = result
    try:
        return json.dumps(stored, allow_nan=False)
    except Exception as error:
        return json.dumps({**stored, "value": omitted_result(str(error)).data.decode()})
