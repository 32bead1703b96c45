"""Chooses the node for each try of a call, and avoids nodes that do not answer (CLIENT-36)."""

import contextlib
import re
import ssl
import threading
from collections.abc import Sequence
from urllib.parse import urlsplit

from schedd._blocking import Transport
from schedd._clock import monotonic
from schedd._errors import invalid_argument
from schedd._http import IDLE_SECONDS_MAX, Endpoint, NoAnswer, format_request
from schedd._tls import TlsContext, TlsFiles

PROBE_SECONDS_MAX = 2.0
PROBE_GAP_SECONDS = 1.0
CALLS_UNTIL_SPREAD = 10


class Nodes:
    """The cluster's endpoints. Any node can forward a call, so no shard map is needed."""

    def __init__(
        self, endpoints: str | Sequence[str], tls: bool | ssl.SSLContext | TlsFiles
    ) -> None:
        if not isinstance(tls, (bool, ssl.SSLContext, TlsFiles)):
            raise invalid_argument("tls", "give True, TlsFiles(authority=...) or an ssl.SSLContext")
        texts = re.findall(r"[^,\s]+", endpoints) if isinstance(endpoints, str) else endpoints
        self._all = list(dict.fromkeys(_parse_endpoint(text, tls is not False) for text in texts))
        if not self._all:
            raise invalid_argument("endpoints", "give at least one, such as 127.0.0.1:7402")
        self.current = self._all[0]
        self._picked_at = float("-inf")
        self._frequent_count = 0
        # This maps each avoided node to the time of its next probe. Threads share it without a
        # lock, which a fork could leave locked. At worst, a race causes one more probe.
        self._avoided: dict[Endpoint, float] = {}
        self.tls = TlsContext(tls) if any(one.is_tls for one in self._all) else None

    def pick_first(self) -> Endpoint:
        """Returns the node for a new call.

        Frequent calls go to the nodes in turn, so that an import does not load just one. Rare calls
        stay with one node, because its connection would expire before its next turn.
        """
        earlier, self._picked_at = self._picked_at, monotonic()
        is_frequent = (self._picked_at - earlier) * len(self._all) < IDLE_SECONDS_MAX
        count = self._frequent_count + 1 if is_frequent else 0
        if count == CALLS_UNTIL_SPREAD:
            # The other nodes must pass a probe first, or a call could wait for a dead machine.
            self._avoided.update({one: earlier for one in self._all if one != self.current})
        elif count > CALLS_UNTIL_SPREAD:
            self.current = self._find_next(self.current) or self.current
        self._frequent_count = count
        self._start_due_probes()
        return self.current

    def _find_next(self, after: Endpoint) -> Endpoint | None:
        at = self._all.index(after) + 1
        in_turn = self._all[at:] + self._all[:at]
        return next((one for one in in_turn if one not in self._avoided), None)

    def fail_over(self, failed: Endpoint, *, has_answered: bool) -> Endpoint:
        """Returns the next node to try. Concurrent failures advance the current node only once."""
        if not has_answered and len(self._all) > 1:
            self._avoided.setdefault(failed, monotonic() + PROBE_GAP_SECONDS)
        self._start_due_probes()
        neighbour = self._all[(self._all.index(failed) + 1) % len(self._all)]
        following = self._find_next(failed) or neighbour
        if self.current == failed:
            self.current = following
        return following

    def leave(self, sick: Endpoint) -> None:
        """Avoids a node that says that it is sick, unless no other is left."""
        if any(one != sick and one not in self._avoided for one in self._all):
            self.fail_over(sick, has_answered=False)

    def _start_due_probes(self) -> None:
        """Only calls start probes, so an idle or closed client has nothing to stop."""
        for endpoint, due in self._avoided.copy().items():
            if monotonic() < due:
                continue
            self._avoided[endpoint] = monotonic() + PROBE_SECONDS_MAX + PROBE_GAP_SECONDS
            # No thread can start while the interpreter exits, but the call must still go on.
            with contextlib.suppress(RuntimeError):
                threading.Thread(
                    target=self._probe, args=(endpoint,), name="schedd-probe", daemon=True
                ).start()

    def _probe(self, endpoint: Endpoint) -> None:
        request = format_request("GET", "/servingz", {"host": str(endpoint)}, b"")
        with contextlib.closing(Transport(self.tls)) as transport, contextlib.suppress(NoAnswer):
            # A proxy that does not pass this path on answers 404.
            if transport.exchange(endpoint, request, monotonic() + PROBE_SECONDS_MAX).status < 500:
                self._avoided.pop(endpoint, None)


def _parse_endpoint(text: str, is_tls: bool) -> Endpoint:
    # The message does not quote the endpoint, because a mistyped one may contain a password.
    wrong = invalid_argument("endpoints", "give the admin port's URL, as in http://10.0.0.1:7402")
    try:
        text = text.strip()
        url = urlsplit(text if "://" in text else f"//{text}")
        port = url.port or {"http": 80, "https": 443}[url.scheme]
        host = (url.hostname or "").encode("idna").decode()
    except AttributeError, KeyError, ValueError:
        raise wrong from None
    has_more = url.username is not None or url.path.strip("/") or url.query
    if has_more or url.scheme not in ("", "http", "https") or not re.fullmatch(r"[\w.:-]+", host):
        raise wrong
    if is_tls and url.scheme == "http":
        raise invalid_argument("endpoints", "http:// contradicts tls: write https://, or no scheme")
    return Endpoint(host, port, is_tls or url.scheme == "https")
