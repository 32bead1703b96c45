"""The client class, which holds the connection settings and an attribute for each resource."""

import copy
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any, Literal

from schedd._async.calls import AsyncCalls
from schedd._async.dead_letters import AsyncDeadLetters, AsyncOperations
from schedd._async.groups import AsyncGroups
from schedd._async.queues import AsyncQueues
from schedd._async.reports import AsyncReports
from schedd._async.runtime import AsyncTransport
from schedd._async.schedules import AsyncSchedules
from schedd._async.tasks import AsyncTasks
from schedd._errors import invalid_argument
from schedd._nodes import Nodes
from schedd._retries import Call
from schedd._settings import ApiKey, Backoff, Settings, Tls
from schedd._warnings import OnWarning, new_warning_log


class AsyncClient:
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
        self._bind_resources(AsyncCalls(settings, AsyncTransport(nodes.tls)))

    def _bind_resources(self, calls: AsyncCalls) -> None:
        self._calls = calls
        self.tasks = AsyncTasks(calls)
        self.groups = AsyncGroups(calls)
        self.schedules = AsyncSchedules(calls)
        self.queues = AsyncQueues(calls)
        self.dead_letters = AsyncDeadLetters(calls)
        self.operations = AsyncOperations(calls)
        self.reports = AsyncReports(calls)

    def with_options(
        self, *, namespace: str | None = None, timeout: timedelta | None = None
    ) -> AsyncClient:
        """Returns a client with other options. Both share their connections and close together."""
        settings = self._calls.settings
        if namespace is not None:
            settings = replace(settings, namespace=namespace)
        if timeout is not None:
            settings = replace(settings, timeout=timeout)
        other = copy.copy(self)
        other._bind_resources(AsyncCalls(settings, self._calls.transport))
        return other

    async def request(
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
        return await self._calls.call(Call(verb, path, given, verb != "GET", request_id))

    async def close(self) -> None:
        """Closes the connections. Requests in flight get their answers; later ones fail."""
        await self._calls.transport.close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
