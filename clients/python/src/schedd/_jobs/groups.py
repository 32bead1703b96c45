"""Describes groups of jobs: members that run concurrently, followed by one final job.

These are plain values. Nothing is sent before `enqueue` or `app.start_jobs` is called.
"""

import inspect
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass, replace
from typing import Any, Literal, Unpack

from schedd import _blocking
from schedd._async import runtime
from schedd._async.handles import AsyncHandle
from schedd._children import POSITION_MARK, AnyIterable, Child, claim_name, ensure_unread
from schedd._durations import Duration, parse_duration
from schedd._errors import invalid_argument
from schedd._jobs.calls import Submission
from schedd._jobs.chain_options import (
    ChainChildren,
    ChainOptions,
    apply_chain_fields,
    parse_chain_options,
)
from schedd._jobs.producer import JobCall
from schedd._sync.handles import Handle
from schedd.models import GroupPolicy

type Member = JobCall[object] | Group[object] | Child


class All:
    """Jobs that run concurrently.

    Args:
        members: Results of `job.prepare`, groups, or `Child` objects. The iterable is read while it
            is sent, so a generator can supply a million members in constant memory.
        tolerate: How many members may fail, expire or be cancelled.
        timeout: How long to wait for the members before the group fails. The default is 30 days.
    """

    def __init__(
        self,
        members: AnyIterable[Member],
        *,
        tolerate: int | Literal["all"] = 0,
        timeout: Duration | None = None,
    ) -> None:
        if tolerate != "all" and (type(tolerate) is not int or tolerate < 0):
            raise invalid_argument("tolerate", 'must be a number of members, or "all"')
        self._members = members
        if isinstance(members, Iterator) and not inspect.isgenerator(members):
            # Wrap the iterator in a generator, because `ensure_unread` can only detect the reuse of
            # objects that support weak references.
            self._members = (one for one in members)
        span = None if timeout is None else parse_duration(timeout, "timeout")
        self._policy = GroupPolicy(-1 if tolerate == "all" else tolerate, span)

    def next[R](self, last: JobCall[R]) -> Group[R]:
        """Adds the job that runs after all members. It reads their results with `app.awaited()`."""
        if not isinstance(last, JobCall):
            raise invalid_argument("next", "give what job.prepare(…) returns")
        return Group(self, last)


class Group[R]:
    """Members and their final job. As a member of another group, it takes that job's name."""

    def __init__(self, before: All, last: JobCall[R], *, is_chain: bool = False) -> None:
        self._before = before
        self._last = last
        self._is_chain = is_chain

    def enqueue(
        self,
        *,
        task_id: str | None = None,
        if_exists: Literal["keep"] | None = None,
        **options: Unpack[ChainOptions],
    ) -> Handle[R]:
        """Stores the group and all its members, and returns the handle of the final job.

        With `if_exists="keep"`, an existing group with this id is completed if a crash left it
        incomplete, and is otherwise left unchanged. A chain also takes `at` or `delay`, and
        `priority`, which apply to all its steps.
        """
        app, fields = self._last.app, self._parse_options(options)
        submission = self._build_submission(task_id, if_exists, fields)
        children = self._list_children(fields)
        if not app._join_transaction(lambda: self._send(submission, children), submission):
            self._send(submission, children)
        return Handle(app.client, submission.receipts[0], self._last.signature)

    async def aenqueue(
        self,
        *,
        task_id: str | None = None,
        if_exists: Literal["keep"] | None = None,
        **options: Unpack[ChainOptions],
    ) -> AsyncHandle[R]:
        """The asyncio version of `enqueue`. The members may be an async iterable."""
        app, fields = self._last.app, self._parse_options(options)
        submission = self._build_submission(task_id, if_exists, fields)
        children = self._list_children(fields)
        if not await app._ajoin_transaction(lambda: self._send(submission, children), submission):
            submission.receipts[0].task_id = await app.async_client.groups.create(
                submission.tasks[0], children, policy=self._before._policy
            )
        return AsyncHandle(app.async_client, submission.receipts[0], self._last.signature)

    def _parse_options(self, options: ChainOptions) -> dict[str, Any]:
        fields = parse_chain_options(options)
        if fields and not self._is_chain:
            why = "applies only to chains: give it to the members of a group"
            raise invalid_argument(next(iter(fields)), why)
        return fields

    def _list_children(self, fields: dict[str, Any]) -> AnyIterable[Child]:
        children = Children(self._before)
        return ChainChildren(children, fields) if fields else children

    def _build_submission(
        self, task_id: str | None, if_exists: str | None, fields: dict[str, Any]
    ) -> Submission:
        if self._last.name is not None or self._last.predecessors:
            why = "only a member can have a name or run after others: give this group a task_id"
            raise invalid_argument("named", why)
        if if_exists not in (None, "keep"):
            raise invalid_argument("if_exists", 'can only be "keep" for a group')
        submission = Submission(
            [apply_chain_fields(self._last.fields, fields)], None, is_group=True
        )
        if task_id is not None:
            submission.tasks[0]["task_id"] = task_id
        if if_exists:
            submission.tasks[0]["if_exists"] = "KEEP"
        return submission

    def _send(self, submission: Submission, children: AnyIterable[Child]) -> None:
        submission.receipts[0].task_id = self._last.app.client.groups.create(
            submission.tasks[0], children, policy=self._before._policy
        )
        submission.receipts[0].stage = "created"


@dataclass
class Children:
    """Converts members to the `Child` objects of the plain client, blocking or asyncio."""

    of: All
    prefix: str = ""
    """Keeps the positional names of several `start_jobs` calls under one parent distinct."""
    names: dict[str, object] | None = None
    """The names that all of those calls have used so far."""

    def __iter__(self) -> Iterator[Child]:
        for position, member in enumerate(_blocking.each(ensure_unread(self.of._members))):
            yield self._claim_name(self._to_child(member, position))

    async def __aiter__(self) -> AsyncIterator[Child]:
        position = 0
        async for member in runtime.each(ensure_unread(self.of._members)):
            yield self._claim_name(self._to_child(member, position))
            position += 1

    def _claim_name(self, child: Child) -> Child:
        if self.names is not None:
            claim_name(self.names, child)
        return child

    def _to_child(self, member: object, position: int) -> Child:
        if isinstance(member, Child):
            return member
        if isinstance(member, Group):
            last = self._to_child(member._last, position)
            return replace(last, children=Children(member._before), policy=member._before._policy)
        if not isinstance(member, JobCall):
            fix = "give job.prepare(…), All(…).next(job.prepare(…)) or a Child"
            raise invalid_argument(f"members[{position}]", fix)
        if member.name is None and member.fields.get("if_exists"):
            why = "needs a name: in an earlier try, this position may have held another member"
            raise invalid_argument("if_exists", why)
        name = f"{POSITION_MARK}{self.prefix}{position}" if member.name is None else member.name
        return Child(name, member.fields, member.predecessors, member.run_if_failed)
