# Generated from _async/receiver.py by `npm run generate`; do not edit.
"""A webhook receiver: verifies the signature, deduplicates, runs the handler and answers.

A handler sees nothing of a request before its signature is verified (RECEIVER-5). If the sender
hangs up, the work continues, and the next attempt gets its answer (RECEIVER-6).
"""

import contextlib
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from datetime import timedelta

from schedd._blocking import run_handler, run_shielded, sleep
from schedd._sync.stores import Store
from schedd._callbacks import get_logger
from schedd._generators import refuse_generator
from schedd._receiver.answer import (
    Response,
    build_response,
    build_text_response,
    is_of_another_task,
    parse_stored_response,
    serialize_response,
)
from schedd._receiver.claims import Busy, Done, Result, Stale
from schedd._receiver.delivery import Delivery
from schedd._receiver.signature import (
    Headers,
    SignatureError,
    Verifier,
    normalize_headers,
    read_stamp,
)
from schedd._tracing import process_span

POLL_SECONDS_MIN = 0.02
POLL_SECONDS_MAX = 0.5

logger = get_logger("schedd.receiver")


class Receiver[Context]:
    """Runs the handler once for each task, and replays its response to later attempts.

    Args:
        handler: Is called with the Delivery and the store's context. It returns None, a response
            body or an Answer. If it raises or its status is 300 or more, the task is retried.
        secrets: `whsec_…` or `whpk_…`, or several during a rotation. `"UNSIGNED"` accepts anyone.
        store: Records which tasks are done.
        scope: A prefix for the store's keys. Set it if namespaces or clusters share a store.
        tolerance: How far a request's timestamp may differ from the current time.
        work_timeout: The time after which a coroutine handler is cancelled. A blocking handler
            cannot be cancelled, so it should check `delivery.time_left()`. No other attempt of its
            task starts before it returns.
        wait_timeout: How long an attempt waits for another attempt that is still running.
        max_body_bytes: Longer requests get the status 413.
        max_requests: Concurrent requests beyond this number get the status 503.
        on_error: Receives each error of the handler or the store, with the task's id. By default
            the errors are logged.
    """

    def __init__(
        self,
        handler: Callable[[Delivery, Context], object],
        *,
        secrets: str | Sequence[str],
        store: Store[Context],
        scope: str = "",
        tolerance: timedelta = timedelta(minutes=5),
        work_timeout: timedelta = timedelta(minutes=1),
        wait_timeout: timedelta = timedelta(seconds=10),
        max_body_bytes: int = 1024 * 1024,
        max_requests: int = 1000,
        on_error: Callable[[Exception, str], None] | None = None,
    ) -> None:
        self._handler = handler
        self._verifier = None if secrets == "UNSIGNED" else Verifier(secrets, tolerance=tolerance)
        self._store = store
        self._scope = scope
        self._work_seconds = work_timeout.total_seconds()
        self._wait_seconds = wait_timeout.total_seconds()
        self.max_body_bytes = max_body_bytes
        self._slots = threading.Semaphore(max_requests)
        self._on_error = on_error

    def respond(self, headers: Headers, body: bytes) -> Response:
        """Answers one request. `body` is its raw bytes; read no more than `max_body_bytes` + 1."""
        if len(body) > self.max_body_bytes:
            return build_text_response(413, f"the body is longer than {self.max_body_bytes} bytes")
        named = normalize_headers(headers)
        try:
            if self._verifier is not None:
                self._verifier.verify(named, body)
        except SignatureError as error:
            return build_text_response(401, str(error))
        if not named.get("webhook-id"):
            return build_text_response(400, "the header webhook-id is missing")
        return run_shielded(self._answer(Delivery(named, body)))

    def _answer(self, delivery: Delivery) -> Response:
        if not self._slots.acquire(blocking=False):
            return build_text_response(503, "too many requests at the same time")
        try:
            result = self._run_once_per_task(delivery)
            if isinstance(result, Busy):
                return build_text_response(503, "another attempt is at work")
            if isinstance(result, Stale):
                return build_text_response(
                    409, f"a later attempt has come, with fencing token {result.token}"
                )
            return parse_stored_response(result.answer)
        except Exception as error:
            self._report(error, delivery)
            return build_text_response(500, "the work failed; it can be tried again")
        finally:
            self._slots.release()

    def _run_once_per_task(self, delivery: Delivery) -> Result:
        """Runs the handler once for the delivery's task, with the keys of sdk/receiver/stamp.ts.

        The first task with an id is stored under that id, where a delivery without a stamp finds it
        too. A later task gets a key of its own.
        """
        key, token = self._scope + delivery.headers["webhook-id"], delivery.fencing_token
        stamp = read_stamp(delivery.headers, self._verifier)

        def work(context: Context) -> Done:
            return self._work(delivery, context, stamp)

        def do_nothing(_: Context) -> Done:
            return Done("", is_final=False)

        if stamp is None:
            return self._run_once(key, token, work)
        own_key = f"{key}/{stamp.partition(':')[2]}"
        if delivery.attempt_number > 1:
            # The first task's record may have expired since our own was written.
            earlier = self._run_once(own_key, token, do_nothing)
            if not isinstance(earlier, Done) or earlier.answer:
                return earlier
        result = self._run_once(key, token, work)
        if isinstance(result, Done) and is_of_another_task(result.answer, stamp):
            return self._run_once(own_key, token, work)
        return result

    def _run_once(
        self, key: str, token: int, work: Callable[[Context], Done]
    ) -> Result:
        ends, pause = time.monotonic() + self._wait_seconds, POLL_SECONDS_MIN
        while True:
            result = self._store.once(key, token, work)
            if not isinstance(result, Busy) or time.monotonic() + pause > ends:
                return result
            sleep(pause)
            pause = min(2 * pause, POLL_SECONDS_MAX)

    def _work(self, delivery: Delivery, context: Context, stamp: str | None) -> Done:
        refuse_generator(self._handler)
        timed = replace(delivery, deadline=time.monotonic() + self._work_seconds)
        with process_span("process", delivery.headers, {"schedd.task.id": delivery.task_id}):
            returned = run_handler(lambda: self._handler(timed, context), self._work_seconds)
        response = build_response(returned, lambda why: self._report(ValueError(why), delivery))
        return Done(serialize_response(response, stamp), response.is_final)

    def _report(self, error: Exception, delivery: Delivery) -> None:
        if self._on_error is None:
            logger.error("task %s: %r", delivery.task_id, error, exc_info=error)
            return
        # A failing callback must not undo completed work.
        with contextlib.suppress(Exception):
            self._on_error(error, delivery.task_id)
