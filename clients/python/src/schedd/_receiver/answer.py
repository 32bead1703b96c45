"""Converts a webhook handler's return value to a response that can be sent and stored.

If a handler returns, its work counts as done unless its status is 300 or more. Parts that cannot be
sent, such as an invalid header, are dropped and reported instead of failing it (RECEIVER-9).
"""

import base64
import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from schedd._content import RESULT_BYTES_MAX, TEXT, encode_result

# This is slightly more than the server stores, so that the server marks a body that was cut here as
# truncated.
BODY_BYTES_MAX = RESULT_BYTES_MAX + 4
HEADER_CHARS_MAX = 8 * 1024

# The HTTP server sets these headers itself.
_FRAMING = {
    "connection",
    "content-length",
    "keep-alive",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
}


@dataclass(frozen=True)
class Answer:
    """A handler's return value with its own status or headers. A 2xx status completes the task."""

    status: int | None = None
    """The default is 200, or 204 if there is no body."""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: object = None
    """Bytes and strings are sent as they are, and other values as JSON. The limit is 64 KiB."""


class Response(NamedTuple):
    """The HTTP response that your server should send."""

    status: int
    headers: dict[str, str]
    body: bytes

    @property
    def is_final(self) -> bool:
        """Whether the task is done, so that later attempts only get this response again.

        A promise to report later is not final: if no report comes, the next attempt has to run.
        """
        is_later = self.status == 202 and "task-report-within" in self.headers
        return 200 <= self.status < 300 and not is_later


def build_response(returned: Any, warn: Callable[[str], None]) -> Response:
    answer = _to_answer(returned)
    status = answer.status
    if status is not None and not (isinstance(status, int) and 200 <= status <= 599):
        warn(f"the status {status!r} is not between 200 and 599: the work counts as done")
        status = None
    status = int(status or (204 if answer.body is None else 200))
    headers = _filter_headers(answer.headers, warn)
    if answer.body is None or status in (204, 205, 304):
        return Response(status, headers, b"")
    content = encode_result(answer.body, BODY_BYTES_MAX)
    return Response(status, {"content-type": content.content_type, **headers}, content.data)


def build_text_response(status: int, text: str) -> Response:
    wait = {"retry-after": "1"} if status == 503 else {}
    return Response(status, {"content-type": TEXT, **wait}, text.encode())


def serialize_response(response: Response, stamp: str | None = None) -> str:
    """Serializes a response in the TypeScript receiver's format, so both can share a table."""
    body = base64.b64encode(response.body).decode()
    stored = {"status": response.status, "headers": response.headers, "base64": body}
    return json.dumps(stored if stamp is None else {**stored, "stamp": stamp})


def is_of_another_task(answer: str, stamp: str) -> bool:
    """Whether a stored answer is that of an earlier task with the same id (RECEIVER-15)."""
    stored: str = json.loads(answer).get("stamp", "")
    return stored != stamp and stored.partition(":")[0] == stamp.partition(":")[0]


def parse_stored_response(text: str) -> Response:
    stored = json.loads(text)
    headers = _filter_headers(stored["headers"], lambda _: None)
    return Response(stored["status"], headers, base64.b64decode(stored["base64"]))


def _to_answer(returned: Any) -> Answer:
    if isinstance(returned, (Answer, Response)):
        return Answer(returned.status, returned.headers, returned.body)
    # Recognize a web framework's response object. If its status were ignored, an error response
    # would count as a success.
    if hasattr(returned, "status_code"):
        status = returned.status_code
    elif hasattr(returned, "status") and hasattr(returned, "headers"):
        status = returned.status
    else:
        return Answer(body=returned)
    body = getattr(returned, "body", None) or getattr(returned, "content", None)
    return Answer(status, getattr(returned, "headers", {}), body or None)


def _filter_headers(given: Mapping[str, str], warn: Callable[[str], None]) -> dict[str, str]:
    headers: dict[str, str] = {}
    chars = 0
    for key, value in given.items() if hasattr(given, "items") else ():
        name, text = str(key).lower(), str(value).strip(" \t")
        if name in _FRAMING or value is None:
            continue
        chars += len(name) + len(text)
        is_name = re.fullmatch(r"[a-z0-9_!#$%&'*+.^`|~-]+", name)
        if is_name and re.fullmatch(r"[\t\x20-\x7e\x80-\xff]*", text) and chars <= HEADER_CHARS_MAX:
            headers[name] = text
        else:
            warn(f"the header {name!r} was left out: it cannot be sent")
    return headers
