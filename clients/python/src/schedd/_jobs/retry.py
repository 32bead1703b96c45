"""A short way to write a job's retry policy. Jobs also accept a full `models.RetryPolicy`."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, cast

from schedd import models
from schedd._durations import Duration, parse_duration
from schedd._errors import invalid_argument
from schedd._zero_limits import UNSET_INT, check_limit


@dataclass(frozen=True)
class Retry:
    """How a job is retried. The queue's policy supplies whatever is not set."""

    attempts: int | None = None
    """The maximum number of attempts, including the first. -1 means as many as `max_age` allows."""
    after: Sequence[Duration] | None = None
    """The wait before each retry, such as `["1d", "3d"]`. An empty list means no retries."""
    min_backoff: Duration | None = None
    max_backoff: Duration | None = None
    backoff_multiplier: float = 0.0
    max_age: Duration | None = None
    jitter: float | None = None
    """The random share of each backoff, from 0 to 1."""
    rules: Sequence[models.RetryRule | Mapping[str, object]] = ()
    """The server's rules for failures, as in `{"kinds": ["timeout"], "action": "fail"}`."""


def to_retry_policy(retry: Retry, name: str = "retry") -> models.RetryPolicy:
    """Converts the options. The rules are left as they were written, for `dialect.py`."""
    if isinstance(retry.after, str):
        raise invalid_argument("retry.after", f'give a list, as in ["{retry.after}"]')
    spans: dict[str, Any] = {
        key: parse_duration(getattr(retry, key), f"retry.{key}")
        for key in ("min_backoff", "max_backoff", "max_age")
        if getattr(retry, key) is not None
    }
    has_no_retries = retry.after is not None and not retry.after
    attempts = check_limit("attempts", retry.attempts, f"{name}.")
    return models.RetryPolicy(
        max_attempts=attempts or (1 if has_no_retries else UNSET_INT),
        waits=[
            parse_duration(one, f"retry.after[{at}]") for at, one in enumerate(retry.after or ())
        ],
        backoff_multiplier=retry.backoff_multiplier,
        jitter=retry.jitter,
        rules=cast(Sequence[models.RetryRule], retry.rules),
        **spans,
    )
