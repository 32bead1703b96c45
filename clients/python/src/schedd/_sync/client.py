# Generated from _async/client.py by `npm run generate`; do not edit.
"""The client class, which holds the connection settings and an attribute for each resource."""

import copy
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any, Literal

from schedd._sync.calls import Calls
from schedd._sync.dead_letters import DeadLetters, Operations
from schedd._sync.groups import Groups
from schedd._sync.queues import Queues
from schedd._sync.reports import Reports
from schedd._blocking import Transport
from schedd._sync.schedules import Schedules
from schedd._sync.tasks import Tasks
from schedd._errors import invalid_argument
from schedd._nodes import Nodes
from schedd._retries import Call
from schedd._settings import ApiKey, Backoff, Settings, Tls
from schedd._warnings import OnWarning, new_warning_log


class Client:
    """A client of one cluster. Create one per process; it connects when it is first used.

    Args:
        endpoints: `host:port` of the nodes' admin ports, as a list or separated by commas.
        namespace: The namespace of all calls.
        api_key: An API key or a JWT, or a function that returns the current one.
        tls: True trusts the system's CAs. `TlsFiles` names another CA or a client certificate,
            and follows changes to the files. An `ssl.SSLContext` is used as it is. Without TLS
            the key is sent in the clear.
        timeout: The time limit of a whole call, retries included.
        try_timeout: The time limit of one try. It doubles after each try that timed out.
        backoff: The waits between tries.
        on_warning: Receives the warnings of successful calls. By default each is logged once.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        *,
        namespace: str = "default",
        api_key: ApiKey = None,
        tls: Tls = False,
        timeout: timedelta = timedelta(seconds=10),
        try_timeout: timedelta = timedelta(seconds=4),
        backoff: Backoff | None = None,
        on_warning: OnWarning | None = None,
    ) -> None:
        nodes = Nodes(endpoints, tls)
        backoff, on_warning = backoff or Backoff(), on_warning or new_warning_log()
        settings = Settings(nodes, namespace, api_key, timeout, try_timeout, backoff, on_warning)
        self._bind_resources(Calls(settings, Transport(nodes.tls)))

    def _bind_resources(self, calls: Calls) -> None:
        self._calls = calls
        self.tasks = Tasks(calls)
        self.groups = Groups(calls)
        self.schedules = Schedules(calls)
        self.queues = Queues(calls)
        self.dead_letters = DeadLetters(calls)
        self.operations = Operations(calls)
        self.reports = Reports(calls)

    def with_options(
        self, *, namespace: str | None = None, timeout: timedelta | None = None
    ) -> Client:
        """Returns a client with other options. Both share their connections and close together."""
        settings = self._calls.settings
        if namespace is not None:
            settings = replace(settings, namespace=namespace)
        if timeout is not None:
            settings = replace(settings, timeout=timeout)
        other = copy.copy(self)
        other._bind_resources(Calls(settings, self._calls.transport))
        return other

    def request(
        self,
        verb: Literal["GET", "POST", "PUT", "PATCH", "DELETE"],
        path: str,
        fields: Mapping[str, Any] | None = None,
    ) -> dict[str, Any]:
        """Makes any call of the REST API, and passes the JSON through unchanged.

        A write that may have been applied is retried only if `fields` has a `requestId`.
        """
        if verb not in ("GET", "POST", "PUT", "PATCH", "DELETE"):
            raise invalid_argument("verb", "give GET, POST, PUT, PATCH or DELETE")
        if not re.fullmatch(r"/[!-~]*", path) or "?" in path:
            raise invalid_argument("path", "give a percent-encoded path such as /v1/namespaces")
        given = dict(fields or {})
        request_id = given.get("requestId") or None
        return self._calls.call(Call(verb, path, given, verb != "GET", request_id))

    def close(self) -> None:
        """Closes the connections. Requests in flight get their answers; later ones fail."""
        self._calls.transport.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
