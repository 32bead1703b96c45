"""Validates a client's options, and tracks which node the client is using."""

import os
import re
import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Optional, Union
from urllib.parse import urlsplit

from schedd._errors import SchedulerError, invalid_argument
from schedd._http import Endpoint
from schedd._warnings import OnWarning
from schedd._wire import encode

ApiKey = Union[str, Callable[[], str], None]
Tls = Union[bool, ssl.SSLContext]

TIMEOUT_MAX = timedelta(days=1)


@dataclass(frozen=True)
class Backoff:
    """How a client waits between the tries of one call: exponentially, with full jitter."""

    first: timedelta = timedelta(milliseconds=20)
    """The upper bound of the first wait, which is random."""
    longest: timedelta = timedelta(seconds=1)
    multiplier: float = 2
    max_tries: Optional[int] = None
    """The maximum number of tries, including the first. By default only the timeout ends a call."""

    def __post_init__(self) -> None:
        check_duration("backoff.first", self.first, timedelta(), TIMEOUT_MAX)
        check_duration("backoff.longest", self.longest, self.first, TIMEOUT_MAX)
        if not 1 <= self.multiplier <= 100:
            raise invalid_argument("backoff.multiplier", "must be 1 to 100")
        if self.max_tries is not None and self.max_tries < 1:
            raise invalid_argument("backoff.max_tries", "must be 1 or more")


class Nodes:
    """The cluster's endpoints. Calls use one node until it fails, as any node can forward them."""

    def __init__(self, endpoints: Union[str, Sequence[str]], tls: Tls) -> None:
        if not isinstance(tls, (bool, ssl.SSLContext)):
            raise invalid_argument("tls", "give True, or ssl.create_default_context(cafile=...)")
        texts = re.findall(r"[^,\s]+", endpoints) if isinstance(endpoints, str) else endpoints
        self._all = list(dict.fromkeys(_parse_endpoint(text, tls is not False) for text in texts))
        if not self._all:
            raise invalid_argument("endpoints", "give at least one, such as 127.0.0.1:7402")
        self.current = self._all[0]
        self.tls: Optional[ssl.SSLContext] = None
        if any(endpoint.is_tls for endpoint in self._all):
            self.tls = tls if isinstance(tls, ssl.SSLContext) else ssl.create_default_context()

    def fail_over(self, failed: Endpoint) -> Endpoint:
        """Returns the next node to try. Concurrent failures advance the current node only once."""
        following = self._all[(self._all.index(failed) + 1) % len(self._all)]
        if self.current == failed:
            self.current = following
        return following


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
            raise invalid_argument("api_key", "must be a string of visible ASCII characters")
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
        try:
            filled["tls"] = ssl.create_default_context(cafile=path)
        except OSError as error:
            is_malformed = isinstance(error, ssl.SSLError)
            cause = "is not a PEM certificate" if is_malformed else error.strerror
            fix = "give the path of the cluster's CA file"
            raise invalid_argument("SCHEDD_AUTHORITY", f"{path}: {cause}; {fix}") from None
    return filled


def check_duration(name: str, value: timedelta, least: timedelta, most: timedelta) -> float:
    """Checks that a duration is within bounds, and returns it in seconds."""
    if encode(timedelta, value, name) is None or not least <= value <= most:
        bounds = f"{least.total_seconds():g} to {most.total_seconds():g} seconds"
        raise invalid_argument(name, f"must be a timedelta of {bounds}")
    return value.total_seconds()


def _parse_endpoint(text: str, is_tls: bool) -> Endpoint:
    # The message does not quote the endpoint, because a mistyped one may contain a password.
    wrong = invalid_argument("endpoints", "give the admin port's URL, as in http://10.0.0.1:7402")
    try:
        text = text.strip()
        url = urlsplit(text if "://" in text else f"//{text}")
        port = url.port or {"http": 80, "https": 443}[url.scheme]
        host = (url.hostname or "").encode("idna").decode()
    except (AttributeError, KeyError, ValueError):
        raise wrong from None
    has_more = url.username is not None or url.path.strip("/") or url.query
    if has_more or url.scheme not in ("", "http", "https") or not re.fullmatch(r"[\w.:-]+", host):
        raise wrong
    if is_tls and url.scheme == "http":
        raise invalid_argument("endpoints", "http:// contradicts tls: write https://, or no scheme")
    return Endpoint(host, port, is_tls or url.scheme == "https")
