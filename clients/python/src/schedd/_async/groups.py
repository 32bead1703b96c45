"""Implements `client.groups`. A group is a parent task that runs after its children have ended.

Children are read from an iterable and sent in parts, so a group can have any size. The last part
seals the group, which tells the server that no more children follow. Sealing comes last so that a
crash cannot make the parent run after only some of its children (CLIENT-23).
"""

from collections.abc import AsyncIterator, Sequence
from typing import NamedTuple

from schedd._async.calls import AsyncCalls
from schedd._async.runtime import each
from schedd._batch import encode_new_task
from schedd._children import (
    POSITION_MARK,
    AnyIterable,
    Child,
    Part,
    claim_name,
    encode_child,
    ensure_unread,
)
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskFields
from schedd._receiver.delivery import Delivery
from schedd._retries import Call, escape_id
from schedd._wire import Json, decode, encode
from schedd._worker.task import WorkerTask
from schedd.models import AwaitedTask, GroupPolicy, Task, TaskState

Attempt = WorkerTask | Delivery
Children = AnyIterable[Child]


class _Parent(NamedTuple):
    task_id: str
    seals: bool
    lease: Json | None = None
    checks_sealed: bool = False
    """Whether to resend the children of sealed inner groups, so that the server compares them."""
    is_resumable: bool = True
    """Whether repeating the call would continue this group instead of creating another."""


class AsyncGroups:
    """The calls for groups. The client's timeout applies to each request, not to a method."""

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    async def create(
        self,
        task: TaskFields,
        children: Children,
        *,
        policy: GroupPolicy | None = None,
        leave_open: bool = False,
    ) -> str:
        """Creates a task that runs when its children have ended, and returns its id.

        If the task has a `task_id` and `if_exists` is KEEP, repeating an interrupted call completes
        the same group.
        """
        body = {"task": encode_new_task(task), "policy": encode(GroupPolicy, policy, "policy")}
        # Unless `if_exists` is KEEP, a repeated call creates a second group, and any children that
        # this call has stored would run twice.
        parent = _Parent("", not leave_open, is_resumable=task.get("if_exists") == "KEEP")
        async for part in _split_into_parts(parent, children):
            if parent.task_id:
                await self._send(parent, part)
                continue
            body["leaveOpen"] = leave_open or not part.is_last
            made = await self._write(self._calls.path("tasks:createGroup"), body, part)
            parent = parent._replace(task_id=decode(Task, made.get("task")).task_id)
            if not made.get("existing"):
                await self._send_inner_group(parent, part, made, may_exist=False)
            elif _is_sealed(made):
                break
            else:
                await self._send(parent, part)
        return parent.task_id

    async def add(self, task_id: str, children: Children) -> None:
        """Adds children to a group that was left open."""
        await self._send_children(_Parent(task_id, seals=False, checks_sealed=True), children)

    async def seal(self, task_id: str) -> None:
        """Tells the server that no more children will be added to the group."""
        await self._send_children(_Parent(task_id, seals=True), ())

    async def start(
        self,
        attempt: Attempt,
        children: Children,
        *,
        policy: GroupPolicy | None = None,
    ) -> None:
        """Starts children of a running task. The task does not complete before they have ended.

        If this raises, let the attempt fail. A successful attempt would seal the group with only
        some of its children.
        """
        token = attempt.fencing_token
        if not token:
            raise invalid_argument("attempt", "has no fencing token")
        lease = {"leaseToken": str(token), "policy": encode(GroupPolicy, policy, "policy")}
        await self._send_children(_Parent(attempt.task_id, seals=False, lease=lease), children)

    async def awaited(
        self,
        attempt: Attempt,
        *,
        states: Sequence[TaskState] = (),
    ) -> AsyncIterator[AwaitedTask]:
        """Yields the children or predecessors that a running task waited for, with results."""
        report: Json = {"leaseToken": str(attempt.fencing_token)}
        if isinstance(attempt, Delivery):
            report = {"reportToken": attempt.report_token}
        wanted = encode(Sequence[TaskState], states, "states")
        fields = {"report": report, "states": wanted, "pageSize": 1000}
        path = self._path(attempt.task_id, "listAwaited")
        while True:
            page = await self._calls.call(Call("POST", path, fields))
            for one in page.get("tasks", ()):
                yield decode(AwaitedTask, one)
            if not page.get("nextPageToken"):
                return
            fields["pageToken"] = page["nextPageToken"]

    async def _send_children(self, parent: _Parent, children: Children) -> None:
        async for part in _split_into_parts(parent, children):
            await self._send(parent, part)

    async def _send(self, parent: _Parent, part: Part) -> None:
        body = {**(parent.lease or {}), "seal": parent.seals and part.is_last}
        if part.children or body["seal"]:
            added = await self._write(self._path(parent.task_id), body, part)
            may_exist = added.get("addedCount", 0) < len(part.children)
            await self._send_inner_group(parent, part, added, may_exist=may_exist)

    async def _send_inner_group(
        self,
        outer: _Parent,
        part: Part,
        answer: Json,
        *,
        may_exist: bool,
    ) -> None:
        if part.inner is None or part.inner.children is None:
            return
        task_id = answer["childIds"][-1]
        # An inner group that is named by its position may be a different group than in an earlier
        # try. Only its children can reveal that, so they are sent even if it is sealed.
        checks_sealed = outer.checks_sealed or part.inner.name.startswith(POSITION_MARK)
        may_skip = may_exist and not checks_sealed
        if not (may_skip and _is_sealed(await self._write(self._path(task_id), {}, Part()))):
            parent = outer._replace(
                task_id=task_id, seals=True, lease=None, checks_sealed=checks_sealed
            )
            await self._send_children(parent, part.inner.children)

    async def _write(self, path: str, body: Json, part: Part) -> Json:
        try:
            return await self._calls.write(path, {**body, "children": part.children}, None)
        except SchedulerError as error:
            raise part.name_children_in(error) from error.__cause__

    def _path(self, task_id: str, method: str = "addChildren") -> str:
        return self._calls.path(f"tasks/{escape_id('task_id', task_id)}:{method}")


def _is_sealed(answer: Json) -> bool:
    counts = decode(Task, answer.get("task")).awaited
    return counts is not None and counts.sealed


async def _split_into_parts(parent: _Parent, children: Children) -> AsyncIterator[Part]:
    """Splits the children into requests. The final part has `is_last` set, and may be empty."""
    part = Part()
    names: dict[str, object] = {}
    try:
        async for child in each(ensure_unread(children)):
            json = encode_child(child)
            claim_name(names, child)
            while not part.take(json):
                yield part
                part = Part()
            # An inner group ends the part, so that its children are read right away. They may come
            # from a cursor that reading the next sibling would advance.
            if child.children is not None:
                yield Part(part.children, inner=child)
                part = Part()
    except Exception as error:
        # The iterable has raised. A cursor does not return its rows twice, so the children read so
        # far are stored. That does not apply if a child is invalid, because the caller has to
        # correct the list before any child of this part runs.
        is_invalid = isinstance(error, SchedulerError) and error.code == "INVALID_ARGUMENT"
        if parent.is_resumable and part.children and not is_invalid:
            yield part
        raise
    yield Part(part.children, is_last=True)
