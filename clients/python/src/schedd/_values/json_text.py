"""Converts between the data that codecs produce and the bytes of a payload or result."""

import json
from typing import Any

from schedd._values.changes import report_change
from schedd._values.codec import TypeMismatch

# Codecs are recursive. Without a limit, a producer could accept a value for which the worker, whose
# stack is deeper already, has no room.
DEPTH_MAX = 150


def serialize_json(data: object) -> bytes:
    text = json.dumps(data, separators=(",", ":"), ensure_ascii=False)
    # UTF-8 cannot encode a lone surrogate. backslashreplace writes it as a valid JSON escape.
    return text.encode(errors="backslashreplace")


def parse_json(text: bytes) -> Any:
    try:
        return json.loads(text) if text else None
    except (RecursionError, ValueError) as error:
        raise TypeMismatch("", f"it is not JSON ({error})") from None


def check_json(data: object) -> bytes:
    """Serializes data, and reports a change if a worker might not read the same data."""
    try:
        text = serialize_json(data)
    except ValueError as error:
        # Python refuses to write an integer of more than 4,300 digits.
        raise TypeMismatch("", f"cannot be written as JSON: {error}") from None
    if text.count(b"[") + text.count(b"{") > DEPTH_MAX and _measure_depth(data) > DEPTH_MAX:
        report_change("", TypeMismatch("", f"is nested more than {DEPTH_MAX} levels deep"))
    if b"\\ud" in text and parse_json(text) != data:
        report_change("", TypeMismatch("", "has two surrogates, which would become one character"))
    return text


def _measure_depth(data: object) -> int:
    depth, level = 0, [data]
    while level := [one for one in level if isinstance(one, (list, dict))]:
        depth += 1
        level = [item for one in level for item in (one.values() if isinstance(one, dict) else one)]
    return depth
