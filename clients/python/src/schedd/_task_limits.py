"""Checks a task against the limits that every cluster has, for a task that no node sees yet.

A job that is enqueued in a transaction is sent after the commit, when a refusal would come too late
to roll the data back. The limits are those of proto/limits.ts.
"""

import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from schedd._errors import invalid_argument
from schedd.models import RetryPolicy

SECOND, MINUTE, DAY = timedelta(seconds=1), timedelta(minutes=1), timedelta(days=1)
YEAR, HORIZON = 366 * DAY, 3653 * DAY


def check_limits(fields: Mapping[str, Any], now: datetime | None) -> None:
    """Raises INVALID_ARGUMENT for a worker's task. `now` is None under a test clock."""
    _check_span("timeout", fields.get("attempt_timeout"), SECOND, DAY)
    _check_span("start_deadline", fields.get("start_deadline"), SECOND, YEAR)
    _check_span("retention", fields.get("retention"), MINUTE, YEAR)
    _check_span("delay", fields.get("delay"), timedelta(), HORIZON)
    if now and fields.get("at") and fields["at"] > now + HORIZON:
        raise invalid_argument("at", "lies more than ten years ahead")
    for key in ("concurrency_key", "ordering_key"):
        _check_count(key, len((fields.get(key) or "").encode()), 128, "bytes")
    if dedupe := fields.get("dedupe"):
        _check_count("dedupe.key", len(dedupe.key.encode()), 200, "bytes")
        _check_span("dedupe.window", dedupe.window or None, SECOND, 30 * DAY)
    if fairness := fields.get("fairness"):
        _check_count("fairness.key", len(fairness.key.encode()), 128, "bytes")
    if jitter := fields.get("jitter"):
        _check_span("jitter.max", jitter.max, timedelta(), DAY)
    _check_retry(fields.get("retry") or RetryPolicy())
    _check_texts("labels", fields.get("labels") or {}, 255)
    metadata = dict(fields.get("metadata") or {})
    metadata.pop("schedd/tracking-id", None)  # A node does not count what the client has added.
    _check_texts("metadata", metadata, 4096)
    size = sum(len(f"{key}{value}".encode()) for key, value in metadata.items())
    _check_count("metadata", size, 16 * 1024, "bytes")


def _check_retry(retry: RetryPolicy) -> None:
    _check_count("retry.attempts", retry.max_attempts, 1000, "attempts")
    _check_count("retry.after", len(retry.waits), 32, "waits")
    _check_span("retry.max_age", retry.max_age or None, SECOND, YEAR)
    _check_span("retry.min_backoff", retry.min_backoff, SECOND / 10, DAY)
    _check_span("retry.max_backoff", retry.max_backoff, timedelta(), 7 * DAY)


def _check_texts(name: str, texts: Mapping[str, str], characters_max: int) -> None:
    _check_count(name, len(texts), 64, "keys")
    for key, value in texts.items():
        if not re.fullmatch(r"[A-Za-z0-9_./-]{1,63}", key):
            raise invalid_argument(f"{name}.{key}", "needs a key of 1 to 63 of [A-Za-z0-9_./-]")
        _check_count(f"{name}.{key}", len(value), characters_max, "characters")


def _check_count(name: str, count: int, count_max: int, unit: str) -> None:
    if count > count_max:
        raise invalid_argument(name, f"has {count} {unit}, and at most {count_max} are allowed")


def _check_span(name: str, span: timedelta | None, low: timedelta, high: timedelta) -> None:
    # A node rounds up to milliseconds.
    if span is not None and not low - timedelta(milliseconds=1) < span <= high:
        bounds = f"{low.total_seconds():g}s to {high.days}d"
        raise invalid_argument(name, f"must be from {bounds}")
