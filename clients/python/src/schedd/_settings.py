"""Validates a client's options."""

import os
import re
import ssl
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from schedd._errors import SchedulerError, invalid_argument
from schedd._nodes import Nodes
from schedd._tls import EnvironmentAuthority, TlsFiles
from schedd._warnings import OnWarning
from schedd._wire import encode

ApiKey = str | Callable[[], str] | None
Tls = bool | ssl.SSLContext | TlsFiles

TIMEOUT_MAX = timedelta(days=1)


@dataclass(frozen=True)
class Backoff:
    """How a client waits between the tries of one call: exponentially, with full jitter."""

    first: timedelta = timedelta(milliseconds=20)
    """The upper bound of the first wait, which is random."""
    longest: timedelta = timedelta(seconds=1)
    multiplier: float = 2
    max_tries: int | None = None
    """The maximum number of tries, including the first. By default only the timeout ends a call."""

    def __post_init__(self) -> None:
        check_duration("backoff.first", self.first, timedelta(), TIMEOUT_MAX)
        check_duration("backoff.longest", self.longest, self.first, TIMEOUT_MAX)
        if not 1 <= self.multiplier <= 100:
            raise invalid_argument("backoff.multiplier", "must be 1 to 100")
        if self.max_tries is not None and self.max_tries < 1:
            raise invalid_argument("backoff.max_tries", "must be 1 or more")


@dataclass(frozen=True)
class Settings:
    nodes: Nodes
    namespace: str
    api_key: ApiKey = field(repr=False)
    timeout: timedelta
    try_timeout: timedelta
    backoff: Backoff
    on_warning: OnWarning

    def __post_init__(self) -> None:
        check_duration("timeout", self.timeout, timedelta(milliseconds=1), TIMEOUT_MAX)
        check_duration("try_timeout", self.try_timeout, timedelta(milliseconds=1), TIMEOUT_MAX)
        if not callable(self.api_key):
            self.authorization()

    def authorization(self) -> dict[str, str]:
        try:
            key = self.api_key() if callable(self.api_key) else self.api_key
        except Exception as error:
            # The error is retryable, because a brief outage of the token issuer must not stop a
            # worker.
            message = f"no key to send: api_key has raised {type(error).__name__}"
            raise SchedulerError("UNAVAILABLE", message, "yes") from error
        if key is None:
            return {}
        # The key is stripped, because one that was read from a file ends with a newline. The error
        # message must not show the key.
        if not isinstance(key, str) or not re.fullmatch(r"[!-~]+", key.strip()):
            refusal = invalid_argument("api_key", "must be a string of visible ASCII characters")
            if not callable(self.api_key):
                raise refusal
            # A function may have read a file that is being replaced. A worker would mistake
            # INVALID_ARGUMENT for the refusal of its report, and drop the outcome.
            raise SchedulerError("UNAVAILABLE", f"no key to send: {refusal.message}", "yes")
        return {"authorization": f"Bearer {key.strip()}"}


def add_environment(options: Mapping[str, Any]) -> dict[str, Any]:
    """Fills in the connection options that an application leaves to the SCHEDD_ variables."""
    filled = {
        "endpoints": os.environ.get("SCHEDD_ENDPOINTS") or "127.0.0.1:7402",
        "api_key": os.environ.get("SCHEDD_API_KEY") or None,
        "namespace": os.environ.get("SCHEDD_NAMESPACE") or "default",
        **options,
    }
    if "tls" not in options and (path := os.environ.get("SCHEDD_AUTHORITY")):
        if "http://" in str(filled["endpoints"]).lower():
            why = "turns on TLS, but an endpoint begins with http://: write https://"
            raise invalid_argument("SCHEDD_AUTHORITY", why)
        filled["tls"] = EnvironmentAuthority(path)
    return filled


def check_duration(name: str, value: timedelta, least: timedelta, most: timedelta) -> float:
    """Checks that a duration is within bounds, and returns it in seconds."""
    if encode(timedelta, value, name) is None or not least <= value <= most:
        bounds = f"{least.total_seconds():g} to {most.total_seconds():g} seconds"
        raise invalid_argument(name, f"must be a timedelta of {bounds}")
    return value.total_seconds()
