# Generated from _async/calls.py by `npm run generate`; do not edit.
"""Sends API calls and retries them on other nodes until their deadline. Also pages and polls."""

import contextlib
import uuid
from collections.abc import Callable, Iterator
from datetime import timedelta

from schedd._blocking import Transport, Interruption, sleep
from schedd._clock import monotonic
from schedd._errors import SchedulerError
from schedd._http import NoAnswer
from schedd._own_queues import find_missing_queues
from schedd._retries import Call, Retries, escape_id
from schedd._settings import Settings, check_duration
from schedd._warnings import report_warnings
from schedd._wire import Json, decode, encode
from schedd.models import Task

# Long polls are kept short, because a silent node is only noticed when a poll times out.
POLL_SECONDS_MAX = 3.0
REFUSED_PAUSE_SECONDS_MIN = 1.0
WAIT_MAX = timedelta(days=366)


class Calls:
    def __init__(self, settings: Settings, transport: Transport) -> None:
        self.settings = settings
        self.transport = transport
        self.watch_result: Callable[[Task | None, bool], None] | None = None
        """A test cluster sets this, to raise a job's exception in a handle that waits for it."""
        self.find_own_queue: Callable[[str], Json | None] = lambda _: None
        """An application sets this. It returns a queue's definition if the code names the queue."""

    def path(self, collection: str) -> str:
        return f"/v1/namespaces/{escape_id('namespace', self.settings.namespace)}/{collection}"

    def read(self, path: str, fields: Json | None = None, wait: float = 0) -> Json:
        return self.call(Call("GET", path, fields or {}, wait=wait))

    def write(
        self, path: str, fields: Json, request_id: str | None, verb: str = "POST"
    ) -> Json:
        request_id = request_id or new_request_id()
        body = {**fields, "requestId": request_id}
        tried: set[str] = set()
        while True:
            try:
                return self.call(Call(verb, path, body, True, request_id))
            except SchedulerError as error:
                if not self.create_own_queues([error], tried):
                    raise

    def create_own_queues(self, errors: list[SchedulerError], tried: set[str]) -> bool:
        """Creates the application's queues that the errors miss. Returns whether to try again."""
        missing = find_missing_queues(errors) - tried
        tried.update(missing)
        queues = list(filter(None, map(self.find_own_queue, sorted(missing))))
        for queue in queues:
            # Another process may have been faster, or this key may not create queues. In both
            # cases the repeated call gives the answer that its caller needs.
            with contextlib.suppress(SchedulerError):
                self.write(self.path("queues"), {"queue": queue}, None)
        return bool(queues)

    def call(self, call: Call, retries: Retries | None = None) -> Json:
        retries = retries or Retries(self.settings, call.wait)
        try:
            while True:
                try:
                    return self._try(call, retries)
                except SchedulerError as error:
                    seconds = retries.plan_retry(call, error)
                sleep(seconds)
        except Interruption as interruption:
            # Raise the original exception, or the caller's timeout handling would not recognize it.
            # The request id travels in its cause.
            raise interruption from call.build_cancellation()

    def items[T](
        self, path: str, fields: Json, name: str, shape: type[T]
    ) -> Iterator[T]:
        """Fetches pages on demand. A page may be empty; only a missing token marks the end."""
        token = None
        while True:
            page = self.read(path, {**fields, "pageToken": token})
            for item in page.get(name, ()):
                yield decode(shape, item)
            token = page.get("nextPageToken")
            if not token:
                return

    def poll(self, path: str, fields: Json, seconds: float, ends: float) -> Json:
        """Makes one long poll. If no node has room for it, it keeps asking until `ends`."""
        while True:
            try:
                with self.transport.take_wait_turn(ends) as share:
                    wait = min(seconds, POLL_SECONDS_MAX * share, _choose_poll_seconds(ends))
                    span = timedelta(milliseconds=round(wait * 1000))
                    timeout = encode(timedelta, span, "timeout")
                    return self.read(path, {**fields, "timeout": timeout}, wait=wait)
            except SchedulerError as error:
                pause = max(error.retry_after.total_seconds(), REFUSED_PAUSE_SECONDS_MIN)
                if error.code != "OVERLOADED" or monotonic() + pause >= ends:
                    raise
            sleep(pause)
            seconds = _choose_poll_seconds(ends)

    def follow(self, path: str, fields: Json) -> Json:
        """Makes one long poll for the next change of a task's log."""
        with self.transport.take_wait_turn(monotonic() + WAIT_MAX.total_seconds()) as share:
            wait = round(POLL_SECONDS_MAX * share, 3)
            return self.read(path, {**fields, "wait": f"{wait}s"}, wait)

    def _try(self, call: Call, retries: Retries) -> Json:
        endpoint = retries.endpoint
        request = call.to_bytes(endpoint, self.settings)
        if self.transport.is_closed:
            raise SchedulerError("CLOSED", "the client is closed", "yes")
        if self.settings.nodes.tls is not None:
            self.settings.nodes.tls.refresh(self.settings.on_warning)
        deadline = retries.begin_try(call)
        try:
            response = self.transport.exchange(endpoint, request, deadline)
        except NoAnswer as failure:
            raise call.convert_failure(failure, endpoint) from failure
        if response.headers.get("schedd-serving") == "false":
            self.settings.nodes.leave(endpoint)
        answer = call.parse_response(response, endpoint)
        report_warnings(answer, self.settings.on_warning)
        return answer


def new_request_id() -> str:
    return str(uuid.uuid4())


def split_into_polls(timeout: timedelta) -> Iterator[tuple[float, float]]:
    """Yields each long poll's seconds and the wait's end, at least once, until that has come."""
    ends = monotonic() + check_duration("timeout", timeout, timedelta(), WAIT_MAX)
    while True:
        yield _choose_poll_seconds(ends), ends
        if monotonic() >= ends:
            return


def _choose_poll_seconds(ends: float) -> float:
    return min(max(ends - monotonic(), 0.001), POLL_SECONDS_MAX)


def view(full: bool) -> str:
    return "VIEW_FULL" if full else "VIEW_BASIC"
