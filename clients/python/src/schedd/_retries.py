"""The retry logic of an API call: builds requests, reads responses and decides when to try again.

It does no I/O. A write is retried only under its request id, so it cannot be applied twice
(CLIENT-3). No wait extends past the call's deadline (CLIENT-4).
"""

import contextlib
import json
import random
from dataclasses import dataclass
from datetime import timedelta
from urllib.parse import quote, urlencode

from schedd._clock import monotonic
from schedd._errors import (
    SchedulerError,
    TryAgain,
    build_cancellation,
    choose_final_error,
    invalid_argument,
    parse_status,
)
from schedd._http import Endpoint, HttpResponse, NoAnswer, format_request
from schedd._settings import Settings
from schedd._version import __version__
from schedd._wire import Json, flatten_query, without_unset

# A try with less time than this would usually end with an unknown outcome.
TRY_SECONDS_MIN = 0.02
REQUEST_BYTES_MAX = 4 * 1024 * 1024


@dataclass(frozen=True)
class Call:
    verb: str
    path: str
    fields: Json
    is_write: bool = False
    request_id: str | None = None
    wait: float = 0
    """The seconds for which the node may hold a long poll. They are added to the timeouts."""

    def to_bytes(self, endpoint: Endpoint, settings: Settings) -> bytes:
        fields, target, body = without_unset(self.fields), self.path, b""
        if self.verb not in ("GET", "DELETE"):
            body = json.dumps(fields, separators=(",", ":")).encode()
        elif query := urlencode(list(flatten_query(fields)), errors="replace"):
            target += f"?{query}"
        # A node would close the connection on a larger request, which would look like a lost
        # response.
        if len(body) > REQUEST_BYTES_MAX:
            raise invalid_argument("request", f"is larger than {REQUEST_BYTES_MAX} bytes as JSON")
        headers = {"host": str(endpoint), "user-agent": f"schedd-python/{__version__}"}
        return format_request(self.verb, target, {**headers, **settings.authorization()}, body)

    def parse_response(self, response: HttpResponse, endpoint: Endpoint) -> Json:
        """Returns the response's JSON, or raises the error that the response contains."""
        error = None
        with contextlib.suppress(AttributeError, LookupError, TypeError, ValueError):
            answer = json.loads(response.body)
            if response.status == 200 and isinstance(answer, dict):
                return answer
            if "status" in answer["error"]:
                error = parse_status(answer["error"])
        raise error or self._build_proxy_error(response, endpoint)

    def convert_failure(self, failure: NoAnswer, endpoint: Endpoint) -> SchedulerError:
        why = failure.explain(endpoint)
        if not failure.was_sent:
            return SchedulerError("UNAVAILABLE", f"no connection to {endpoint}: {why}", "yes")
        if failure.is_timeout:
            code = "OUTCOME_UNKNOWN" if self.is_write else "DEADLINE_EXCEEDED"
            return SchedulerError(
                code, f"no answer from {endpoint} in time", self._try_again_if_lost
            )
        return SchedulerError(
            "UNAVAILABLE", f"no answer from {endpoint}: {why}", self._try_again_if_lost
        )

    def build_cancellation(self) -> SchedulerError:
        return build_cancellation(self.request_id, self._try_again_if_lost)

    def _build_proxy_error(self, response: HttpResponse, endpoint: Endpoint) -> SchedulerError:
        """Builds the error for a response from a proxy, which may have forwarded the request."""
        status = response.status
        message = f"{endpoint} answered with HTTP {status}, but not as a node of schedd does"
        seconds = response.headers.get("retry-after", "")
        wait = timedelta(seconds=int(seconds) if seconds.isdecimal() and len(seconds) < 9 else 0)
        if status in (408, 429):
            return SchedulerError("UNAVAILABLE", message, "yes", retry_after=wait)
        if status < 300 or status >= 500:
            return SchedulerError("UNAVAILABLE", message, self._try_again_if_lost, retry_after=wait)
        code = {401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED"}.get(status, "UNKNOWN")
        return SchedulerError(code, message, answered=True)

    @property
    def _try_again_if_lost(self) -> TryAgain:
        return "sameRequestId" if self.is_write else "yes"


class Retries:
    """The tries of one call so far, and whether one of them may have been applied."""

    def __init__(self, settings: Settings, wait: float = 0) -> None:
        self._settings = settings
        self._wait = wait
        self._ends = monotonic() + settings.timeout.total_seconds() + wait
        self._try_began = monotonic()
        self._failed_count = 0
        self._timeout_count = 0
        self.maybe_done: SchedulerError | None = None
        self.endpoint = settings.nodes.pick_first()
        self.is_wanted = True
        """If false, the call is retried only to learn whether an earlier try was applied."""

    def begin_try(self, call: Call) -> float:
        """Starts a try and returns its deadline.

        The time limit doubles after each timeout, or a slow node might never get to answer.
        """
        self._try_began = monotonic()
        if call.is_write and call.request_id is None:
            return self._ends
        seconds = self._settings.try_timeout.total_seconds() * (1 << min(self._timeout_count, 16))
        return min(self._ends, monotonic() + seconds + self._wait)

    def plan_retry(self, call: Call, error: SchedulerError) -> float:
        """Returns the seconds to wait before the next try, or raises if the call should give up."""
        error.request_id, error.endpoint = call.request_id, str(self.endpoint)
        if error.code in ("OUTCOME_UNKNOWN", "DEADLINE_EXCEEDED") and not error.answered:
            self._timeout_count += 1
        at_least = error.retry_after
        if error.try_again == "sameRequestId" and call.is_write:
            self.maybe_done = self.maybe_done or error
            # Wait out a lost long poll. Until it ends, its node may still lease a task under this
            # request id, and an earlier retry would miss that task.
            at_least = max(at_least, timedelta(seconds=self._try_began + call.wait - monotonic()))
        if error.try_again == "no" or error.code == "CLOSED":
            raise choose_final_error(error, self.maybe_done) from error.__cause__
        self.endpoint = self._settings.nodes.fail_over(self.endpoint, has_answered=error.answered)
        should_retry = self.is_wanted if self.maybe_done is None else call.request_id is not None
        seconds = self.next_wait(at_least) if should_retry else None
        if seconds is None:
            raise choose_final_error(error, self.maybe_done) from error.__cause__
        return seconds

    def next_wait(self, at_least: timedelta) -> float | None:
        """Counts a failed try and returns the backoff, or None if tries or time are used up."""
        backoff = self._settings.backoff
        growth = backoff.multiplier ** min(self._failed_count, 64)
        bound = min(backoff.longest.total_seconds(), backoff.first.total_seconds() * growth)
        seconds = max(at_least.total_seconds(), bound * random.random())
        self._failed_count += 1
        is_in_time = monotonic() + seconds + TRY_SECONDS_MIN <= self._ends
        has_tries = backoff.max_tries is None or self._failed_count < backoff.max_tries
        return seconds if is_in_time and has_tries else None


def escape_id(name: str, value: str, method: str = "") -> str:
    """Escapes an id for a URL path, and appends a `method` such as ":complete".

    An empty id, "." and ".." are refused, because they would address another resource.
    """
    if not isinstance(value, str) or value == "" or value + method in (".", ".."):
        raise invalid_argument(name, f"is {value!r}; give an id as a string")
    return quote(value, safe="", errors="replace") + method
