"""Groups of jobs as values. Nothing is sent before `enqueue` or `app.start_jobs`."""

import inspect
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, replace
from typing import Generic, Literal, Optional, TypeVar, Union

from schedd import _blocking
from schedd._async import runtime
from schedd._async.handles import AsyncHandle
from schedd._children import POSITION_MARK, AnyIterable, Child, claim_name, unread
from schedd._durations import Duration, duration_of
from schedd._errors import invalid_argument
from schedd._jobs.calls import Shipment
from schedd._jobs.producer import JobCall, R_co
from schedd._sync.handles import Handle
from schedd.models import GroupPolicy

R = TypeVar("R")
Member = Union[JobCall[object], "Group[object]", Child]


class All:
    """Jobs that run side by side.

    Args:
        members: What `job.prepare` returns, groups, or plain children. Any iterable, which is read
            as it is sent: a generator needs no more memory for a million.
        tolerate: How many may fail, expire or be cancelled.
        timeout: The wait for them fails after this. Default 30 days.
    """

    def __init__(
        self,
        members: AnyIterable[Member],
        *,
        tolerate: Union[int, Literal["all"]] = 0,
        timeout: Optional[Duration] = None,
    ) -> None:
        if tolerate != "all" and (type(tolerate) is not int or tolerate < 0):
            raise invalid_argument("tolerate", 'must be a number of members, or "all"')
        self._members = members
        if isinstance(members, Iterator) and not inspect.isgenerator(members):
            # `unread` can remember a generator.
            self._members = (one for one in members)
        span = None if timeout is None else duration_of(timeout, "timeout")
        self._policy = GroupPolicy(-1 if tolerate == "all" else tolerate, span)

    def next(self, last: JobCall[R]) -> "Group[R]":
        """The job that runs when all are over, and reads their results from `app.awaited()`."""
        if not isinstance(last, JobCall):
            raise invalid_argument("next", "give what job.prepare(…) returns")
        return Group(self, last)


class Group(Generic[R_co]):
    """Members, and the job after them. It can be a member in turn, named as that job's call is."""

    def __init__(self, before: All, last: JobCall[R_co]) -> None:
        self._before = before
        self._last = last

    def enqueue(
        self, *, task_id: Optional[str] = None, if_exists: Optional[Literal["keep"]] = None
    ) -> Handle[R_co]:
        """Returns the handle of the last job, once all members are stored.

        "keep" finishes a group of this id that a crash left open, and leaves a sealed one alone.
        """
        app, shipment = self._last.app, self._shipment(task_id, if_exists)
        if not app._join_transaction(lambda: self._send(shipment), shipment):
            self._send(shipment)
        return Handle(app.client, shipment.receipts[0], self._last.signature)

    async def aenqueue(
        self, *, task_id: Optional[str] = None, if_exists: Optional[Literal["keep"]] = None
    ) -> AsyncHandle[R_co]:
        """`enqueue` for asyncio. The members may be an async iterable."""
        app, shipment = self._last.app, self._shipment(task_id, if_exists)
        if not await app._ajoin_transaction(lambda: self._send(shipment), shipment):
            shipment.receipts[0].task_id = await app.async_client.groups.create(
                shipment.tasks[0], Children(self._before), policy=self._before._policy
            )
        return AsyncHandle(app.async_client, shipment.receipts[0], self._last.signature)

    def _shipment(self, task_id: Optional[str], if_exists: Optional[str]) -> Shipment:
        if self._last.name is not None or self._last.predecessors:
            raise invalid_argument("named", "and after are for a member: this one takes a task_id")
        if if_exists not in (None, "keep"):
            raise invalid_argument("if_exists", 'can only be "keep" for a group')
        shipment = Shipment([self._last.fields], None, is_group=True)
        if task_id is not None:
            shipment.tasks[0]["task_id"] = task_id
        if if_exists:
            shipment.tasks[0]["if_exists"] = "KEEP"
        return shipment

    def _send(self, shipment: Shipment) -> None:
        shipment.receipts[0].task_id = self._last.app.client.groups.create(
            shipment.tasks[0], Children(self._before), policy=self._before._policy
        )
        shipment.receipts[0].stage = "created"


@dataclass
class Children:
    """The members as plain children, for either client."""

    of: All
    prefix: str = ""
    """Tells apart the positions of several sets under one parent."""
    names: Optional[dict[str, object]] = None
    """Those that all these sets have used."""

    def __iter__(self) -> Iterator[Child]:
        for position, member in enumerate(_blocking.each(unread(self.of._members))):
            yield self._claimed(self._child_of(member, position))

    async def __aiter__(self) -> AsyncIterator[Child]:
        position = 0
        async for member in runtime.each(unread(self.of._members)):
            yield self._claimed(self._child_of(member, position))
            position += 1

    def _claimed(self, child: Child) -> Child:
        if self.names is not None:
            claim_name(self.names, child)
        return child

    def _child_of(self, member: object, position: int) -> Child:
        if isinstance(member, Child):
            return member
        if isinstance(member, Group):
            last = self._child_of(member._last, position)
            return replace(last, children=Children(member._before), policy=member._before._policy)
        if not isinstance(member, JobCall):
            fix = "give job.prepare(…), All(…).next(job.prepare(…)) or a Child"
            raise invalid_argument(f"members[{position}]", fix)
        if member.name is None and member.fields.get("if_exists"):
            why = "needs a name: a position may have been that of another"
            raise invalid_argument("if_exists", why)
        name = f"{POSITION_MARK}{self.prefix}{position}" if member.name is None else member.name
        return Child(name, member.fields, member.predecessors, member.run_if_failed)
