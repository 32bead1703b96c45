"""The half of an application that enqueues jobs: its connection, and the calls that it sends.

Jobs and groups depend on this half only, so they need not import `App`, which imports them.
"""

import functools
import os
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Any, Generic, Optional, TypedDict, TypeVar, Union

from schedd._async import handles as async_handles
from schedd._async.client import AsyncClient
from schedd._async.handles import AsyncHandle
from schedd._errors import invalid_argument
from schedd._fields import TaskFields
from schedd._jobs.calls import Shipment
from schedd._jobs.signature import Signature
from schedd._settings import ApiKey, Tls
from schedd._sync.client import Client
from schedd._sync.handles import Handle, send

R = TypeVar("R")
R_co = TypeVar("R_co", covariant=True)


class Connection(TypedDict, total=False):
    """As the options of `Client`."""

    endpoints: Union[str, Sequence[str]]
    """Default: `SCHEDD_ENDPOINTS`, or else 127.0.0.1:7402."""
    api_key: ApiKey
    """Default: `SCHEDD_API_KEY`."""
    namespace: str
    """Default: `SCHEDD_NAMESPACE`, or else `default`."""
    tls: Tls
    timeout: timedelta


@dataclass(frozen=True)
class JobCall(Generic[R_co]):
    """A job with checked arguments, for `app.enqueue_many` or as a member of a group."""

    fields: TaskFields
    signature: Signature
    app: "Producer"
    name: Optional[str] = None
    predecessors: Sequence[str] = ()
    run_if_failed: bool = False

    def named(self, name: str) -> "JobCall[R_co]":
        """In a group: what it works on, such as a customer's id. Default: its position."""
        return replace(self, name=name)

    def after(self, *names: str, run_if_failed: bool = False) -> "JobCall[R_co]":
        """In a group: it runs when the earlier members of these names are over."""
        return replace(self, predecessors=(*self.predecessors, *names), run_if_failed=run_if_failed)


class Producer:
    """The base class of `App`. It creates its clients when they are first used."""

    def __init__(self, connection: Connection) -> None:
        self._client: Optional[Client]
        self._async_client: Optional[AsyncClient]
        self._connect(connection)

    @property
    def client(self) -> Client:
        """For all that jobs do not cover."""
        self._client = self._client or Client(**self._client_options())
        return self._client

    @property
    def async_client(self) -> AsyncClient:
        self._async_client = self._async_client or AsyncClient(**self._client_options())
        return self._async_client

    def enqueue_many(
        self, calls: Iterable[JobCall[R]], *, request_id: Optional[str] = None
    ) -> list[Handle[R]]:
        """Enqueues what `job.prepare` has returned, in few requests.

        If some are refused, it raises, and the others stay enqueued. Repeating it with the error's
        `request_id` creates only what is missing.
        """
        given = _checked(calls)
        shipment = Shipment([call.fields for call in given], request_id)
        if not self._join_transaction(functools.partial(send, self.client, shipment), shipment):
            send(self.client, shipment)
        pairs = zip(shipment.receipts, given)
        return [Handle(self.client, receipt, call.signature) for receipt, call in pairs]

    async def aenqueue_many(
        self, calls: Iterable[JobCall[R]], *, request_id: Optional[str] = None
    ) -> list[AsyncHandle[R]]:
        """`enqueue_many` for asyncio."""
        given = _checked(calls)
        shipment = Shipment([call.fields for call in given], request_id)
        later = functools.partial(send, self.client, shipment)
        if not await self._ajoin_transaction(later, shipment):
            await async_handles.send(self.async_client, shipment)
        pairs = zip(shipment.receipts, given)
        return [AsyncHandle(self.async_client, receipt, call.signature) for receipt, call in pairs]

    def _connect(self, connection: Connection, test_id: Optional[str] = None) -> None:
        """`test_id` keeps apart the keys of `once` of tests that share a database."""
        self._connection = connection
        self._test_id = test_id
        self._client = self._async_client = None

    def _client_options(self) -> dict[str, Any]:
        return {
            "endpoints": os.environ.get("SCHEDD_ENDPOINTS") or "127.0.0.1:7402",
            "api_key": os.environ.get("SCHEDD_API_KEY") or None,
            "namespace": os.environ.get("SCHEDD_NAMESPACE") or "default",
            **self._connection,
        }

    # The application of the Django integration overrides the methods below.

    def _join_transaction(
        self, write: Callable[[], object], shipment: Optional[Shipment] = None
    ) -> bool:
        """True if the caller is in a transaction, whose commit has taken over the write."""
        return False

    async def _ajoin_transaction(
        self, write: Callable[[], object], shipment: Optional[Shipment] = None
    ) -> bool:
        return False


def _checked(calls: Iterable[JobCall[R]]) -> list[JobCall[R]]:
    given = list(calls)
    for at, call in enumerate(given):
        if not isinstance(call, JobCall):
            raise invalid_argument(f"calls[{at}]", "give what job.prepare(…) returns")
        if call.name is not None or call.predecessors:
            raise invalid_argument(f"calls[{at}]", "named and after are for the members of All(…)")
    return given
