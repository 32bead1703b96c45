"""`client.groups`: writes groups of any size from iterables, and seals each last (CLIENT-23)."""

from collections.abc import AsyncIterator, Sequence
from typing import NamedTuple, Optional, Union

from schedd._async.calls import AsyncCalls
from schedd._async.runtime import each
from schedd._batch import new_task_json
from schedd._children import POSITION_MARK, AnyIterable, Child, Part, child_json, claim_name, unread
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskFields
from schedd._receiver.delivery import Delivery
from schedd._retries import Call, segment
from schedd._wire import Json, decode, encode
from schedd._worker.task import WorkerTask
from schedd.models import AwaitedTask, GroupPolicy, Task, TaskState

Attempt = Union[WorkerTask, Delivery]
Children = AnyIterable[Child]


class _Parent(NamedTuple):
    task_id: str
    seals: bool
    lease: Optional[Json] = None
    checks_sealed: bool = False
    """Sends the children of a sealed inner group, so that the server refuses those that differ."""
    is_resumable: bool = True
    """A second try would add to this same group."""


class AsyncGroups:
    """The client's timeout holds for each of the calls that a method makes."""

    def __init__(self, calls: AsyncCalls) -> None:
        self._calls = calls

    async def create(
        self,
        task: TaskFields,
        children: Children,
        *,
        policy: Optional[GroupPolicy] = None,
        leave_open: bool = False,
    ) -> str:
        """Creates a task that runs when its children are over, and returns its id.

        With a `task_id` and `if_exists` KEEP, a second call finishes what the first left open.
        """
        body = {"task": new_task_json(task), "policy": encode(GroupPolicy, policy, "policy")}
        # Without KEEP a second try makes another group, and what this one stored would run twice.
        parent = _Parent("", not leave_open, is_resumable=task.get("if_exists") == "KEEP")
        async for part in _parts_of(parent, children):
            if parent.task_id:
                await self._send(parent, part)
                continue
            body["leaveOpen"] = leave_open or not part.is_last
            made = await self._write(self._calls.path("tasks:createGroup"), body, part)
            parent = parent._replace(task_id=decode(Task, made.get("task")).task_id)
            if not made.get("existing"):
                await self._fill_inner(parent, part, made, may_exist=False)
            elif _is_sealed(made):
                break
            else:
                await self._send(parent, part)
        return parent.task_id

    async def add(self, task_id: str, children: Children) -> None:
        """Adds children to a group that was left open."""
        await self._fill(_Parent(task_id, seals=False, checks_sealed=True), children)

    async def seal(self, task_id: str) -> None:
        """Says that no more children follow."""
        await self._fill(_Parent(task_id, seals=True), ())

    async def start(
        self,
        attempt: Attempt,
        children: Children,
        *,
        policy: Optional[GroupPolicy] = None,
    ) -> None:
        """Starts children of a running task, which then lasts until they are over.

        If it raises, let the attempt fail: its success would seal half a group.
        """
        token = attempt.fencing_token
        if not token:
            raise invalid_argument("attempt", "has no fencing token")
        lease = {"leaseToken": str(token), "policy": encode(GroupPolicy, policy, "policy")}
        await self._fill(_Parent(attempt.task_id, seals=False, lease=lease), children)

    async def awaited(
        self,
        attempt: Attempt,
        *,
        states: Sequence[TaskState] = (),
    ) -> AsyncIterator[AwaitedTask]:
        """The children or predecessors that a running task has waited for, with their results."""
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

    async def _fill(self, parent: _Parent, children: Children) -> None:
        async for part in _parts_of(parent, children):
            await self._send(parent, part)

    async def _send(self, parent: _Parent, part: Part) -> None:
        body = {**(parent.lease or {}), "seal": parent.seals and part.is_last}
        if part.children or body["seal"]:
            added = await self._write(self._path(parent.task_id), body, part)
            may_exist = added.get("addedCount", 0) < len(part.children)
            await self._fill_inner(parent, part, added, may_exist=may_exist)

    async def _fill_inner(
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
        # Another group may have had this position before. Only its children tell, so they are sent.
        checks_sealed = outer.checks_sealed or part.inner.name.startswith(POSITION_MARK)
        may_skip = may_exist and not checks_sealed
        if not (may_skip and _is_sealed(await self._write(self._path(task_id), {}, Part()))):
            parent = outer._replace(
                task_id=task_id, seals=True, lease=None, checks_sealed=checks_sealed
            )
            await self._fill(parent, part.inner.children)

    async def _write(self, path: str, body: Json, part: Part) -> Json:
        try:
            return await self._calls.write(path, {**body, "children": part.children}, None)
        except SchedulerError as error:
            raise part.naming(error) from error.__cause__

    def _path(self, task_id: str, method: str = "addChildren") -> str:
        return self._calls.path(f"tasks/{segment('task_id', task_id)}:{method}")


def _is_sealed(answer: Json) -> bool:
    counts = decode(Task, answer.get("task")).awaited
    return counts is not None and counts.sealed


async def _parts_of(parent: _Parent, children: Children) -> AsyncIterator[Part]:
    """Ends with a part that `is_last`, which may be empty."""
    part = Part()
    names: dict[str, object] = {}
    try:
        async for child in each(unread(children)):
            json = child_json(child)
            claim_name(names, child)
            while not part.take(json):
                yield part
                part = Part()
            # Its children may come from the cursor that the next sibling moves on.
            if child.children is not None:
                yield Part(part.children, inner=child)
                part = Part()
    except Exception as error:
        # A cursor does not give its rows twice, so those that were read are stored. An invalid
        # child is another matter: the caller has to correct the list before any of this part runs.
        is_invalid = isinstance(error, SchedulerError) and error.code == "INVALID_ARGUMENT"
        if parent.is_resumable and part.children and not is_invalid:
            yield part
        raise
    yield Part(part.children, is_last=True)
