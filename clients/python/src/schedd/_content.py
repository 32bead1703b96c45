"""Converts payloads and results between Python values and bytes with a content type."""

import json
from typing import Any, NamedTuple

from schedd._raised import format_message

RESULT_BYTES_MAX = 64 * 1024
BINARY = "application/octet-stream"
TEXT = "text/plain; charset=utf-8"
OMITTED_PREFIX = "the result was left out: "


class Content(NamedTuple):
    data: bytes
    content_type: str
    truncated: bool = False


def encode_content(value: object) -> Content:
    """Encodes bytes and strings as they are, None as empty content, and other values as JSON.

    Raises TypeError or ValueError if JSON cannot represent the value.
    """
    if isinstance(value, Content):
        return value
    if value is None:
        return Content(b"", "")
    if isinstance(value, (bytes, bytearray, memoryview)):
        return Content(bytes(value), BINARY)
    if isinstance(value, str):
        return Content(value.encode(), TEXT)
    text = json.dumps(value, separators=(",", ":"), ensure_ascii=False, allow_nan=False)
    return Content(text.encode(), "application/json")


def encode_result(value: object, bytes_max: int = RESULT_BYTES_MAX) -> Content:
    """Encodes a handler's result, and truncates it if necessary.

    It never raises, because a return value must not turn finished work into a failure (CLIENT-13).
    """
    try:
        data, content_type, truncated = encode_content(value)
    except Exception as error:
        return omitted_result(format_message(error))
    if len(data) <= bytes_max:
        return Content(data, content_type, truncated)
    cut = data[:bytes_max]
    if content_type != BINARY:
        cut = cut.decode(errors="ignore").encode()
    return Content(cut, content_type, truncated=True)


def omitted_result(why: str) -> Content:
    """Returns a note that is stored in place of a result that cannot be stored."""
    return Content(truncate_text(OMITTED_PREFIX + why, 4096).encode(), TEXT, truncated=True)


def truncate_text(text: str, bytes_max: int) -> str:
    """Truncates at a character boundary, and replaces characters that UTF-8 cannot encode."""
    return text.encode(errors="replace")[:bytes_max].decode(errors="ignore")


def decode_result(data: bytes, content_type: str, truncated: bool) -> Any:
    """Raises ValueError if the result was left out, or is JSON that has lost its end."""
    if truncated and data.startswith(OMITTED_PREFIX.encode()):
        raise ValueError(data.decode(errors="replace"))
    try:
        return decode_content(data, content_type)
    except ValueError:
        if truncated:
            raise ValueError("the result was truncated at 64 KiB; store it elsewhere") from None
        raise


def decode_content(data: bytes, content_type: str) -> Any:
    """Decodes data by its content type. Raises ValueError if JSON is malformed."""
    media_type = content_type.partition(";")[0].strip().lower()
    if media_type.startswith("text/"):
        return data.decode(errors="replace")
    if media_type == "application/json" or media_type.endswith("+json"):
        return json.loads(data) if data else None
    return data if data or media_type else None
