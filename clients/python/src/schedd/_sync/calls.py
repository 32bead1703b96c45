# Generated from _async/calls.py by `npm run generate`; do not edit.
"""Makes calls: retries each over the nodes until its deadline. Also pages and long polls."""

import time
import uuid
from collections.abc import Iterator
from datetime import timedelta
from typing import Optional, TypeVar

from schedd._blocking import Transport, Interruption, sleep
from schedd._errors import SchedulerError
from schedd._http import NoAnswer
from schedd._retries import Call, Retries, segment
from schedd._settings import Settings, check_span
from schedd._warnings import pass_on_warnings
from schedd._wire import Json, decode, encode

T = TypeVar("T")

# A node that has gone silent is noticed only after a poll, so each is short.
POLL_SECONDS_MAX = 3.0
WAIT_MAX = timedelta(days=366)


class Calls:
    def __init__(self, settings: Settings, transport: Transport) -> None:
        self.settings = settings
        self.transport = transport

    def path(self, collection: str) -> str:
        return f"/v1/namespaces/{segment('namespace', self.settings.namespace)}/{collection}"

    def read(self, path: str, fields: Optional[Json] = None, wait: float = 0) -> Json:
        return self.call(Call("GET", path, fields or {}, wait=wait))

    def write(
        self, path: str, fields: Json, request_id: Optional[str], verb: str = "POST"
    ) -> Json:
        request_id = request_id or new_request_id()
        return self.call(
            Call(verb, path, {**fields, "requestId": request_id}, True, request_id)
        )

    def call(self, call: Call, retries: Optional[Retries] = None) -> Json:
        retries = retries or Retries(self.settings, call.wait)
        try:
            while True:
                try:
                    return self._try(call, retries)
                except SchedulerError as error:
                    seconds = retries.wait_after(call, error)
                sleep(seconds)
        except Interruption as interruption:
            # It has to stay what it is, or the caller's timeouts would not recognize it.
            raise interruption from call.cancellation()

    def items(self, path: str, fields: Json, name: str, shape: type[T]) -> Iterator[T]:
        """Fetches pages on demand. A page may be empty; only a missing token marks the end."""
        token = None
        while True:
            page = self.read(path, {**fields, "pageToken": token})
            for item in page.get(name, ()):
                yield decode(shape, item)
            token = page.get("nextPageToken")
            if not token:
                return

    def poll(self, path: str, fields: Json, seconds: float) -> Json:
        timeout = encode(timedelta, timedelta(milliseconds=round(seconds * 1000)), "timeout")
        return self.read(path, {**fields, "timeout": timeout}, wait=seconds)

    def _try(self, call: Call, retries: Retries) -> Json:
        endpoint = retries.endpoint
        request = call.to_bytes(endpoint, self.settings)
        if self.transport.is_closed:
            raise SchedulerError("CLOSED", "the client is closed", "yes")
        deadline = retries.deadline_of_try(call)
        try:
            response = self.transport.exchange(endpoint, request, deadline)
        except NoAnswer as failure:
            raise call.error_of(failure, endpoint) from failure
        answer = call.answer_in(response, endpoint)
        pass_on_warnings(answer, self.settings.on_warning)
        return answer


def new_request_id() -> str:
    return str(uuid.uuid4())


def polls_within(timeout: timedelta) -> Iterator[float]:
    """The seconds of each long poll, until the time is up. There is at least one."""
    ends = time.monotonic() + check_span("timeout", timeout, timedelta(), WAIT_MAX)
    while True:
        yield min(max(ends - time.monotonic(), 0.001), POLL_SECONDS_MAX)
        if time.monotonic() >= ends:
            return


def view(full: bool) -> str:
    return "VIEW_FULL" if full else "VIEW_BASIC"
