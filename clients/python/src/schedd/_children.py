"""The children of a group, and their JSON."""

import contextlib
import json
import re
import weakref
from collections.abc import AsyncIterable, AsyncIterator, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Optional, TypeVar, Union

from schedd._batch import new_task_json
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskFields
from schedd._wire import Json, encode
from schedd.models import GroupPolicy

T = TypeVar("T")
AnyIterable = Union[Iterable[T], AsyncIterable[T]]

# Begins a name that tells a child's position, and not what it works on.
POSITION_MARK = "#"
PART_COUNT_MAX = 1000
PART_BYTES_MAX = 1024 * 1024
# Beyond these, only the names of groups are remembered, so that a stream needs little memory.
REMEMBERED_NAMES_MAX = 10_000


@dataclass(frozen=True)
class Child:
    """A task in a group. Adding its name again changes nothing."""

    name: str
    task: TaskFields
    after: Sequence[str] = ()
    """It runs when these earlier siblings are over."""
    run_if_failed: bool = False
    """It runs even if some of `after` did not succeed."""
    children: Optional[AnyIterable["Child"]] = None
    """Makes it a group, whose `task` runs after these."""
    policy: Optional[GroupPolicy] = None


@dataclass
class Part:
    """The children of one call."""

    children: list[Json] = field(default_factory=list)
    size: int = 0
    inner: Optional[Child] = None
    """Its last child, if that is a group."""
    is_last: bool = False

    def take(self, child: Json) -> bool:
        """False if it has no room."""
        self.size += len(json.dumps(child))
        if len(self.children) == PART_COUNT_MAX or (self.children and self.size > PART_BYTES_MAX):
            return False
        self.children.append(child)
        return True

    def naming(self, error: SchedulerError) -> SchedulerError:
        """The server names a child by its place in one call, which the caller does not know."""
        names = {str(at): f'"{one["name"]}"' for at, one in enumerate(self.children)}

        def by_name(said: str) -> str:
            return re.sub(r"(?<=children\[)\d+", lambda at: names.get(at[0], at[0]), said)

        violations = [replace(one, field=by_name(one.field)) for one in error.violations]
        message = by_name(error.message)
        place = re.match(r"children\[(\d+)\]\.after", error.message)
        if place and error.metadata.get("rule") == "NO_PREDECESSOR":
            after = self.children[int(place[1])]["after"]
            message += f" (after: {json.dumps(after, ensure_ascii=False)})"
        return replace(error, message=message, violations=violations)


def claim_name(names: dict[str, object], child: Child) -> None:
    """In another call, the server would take a second child of this name for a retry."""
    is_kept = child.children is not None or len(names) < REMEMBERED_NAMES_MAX
    claim = object()
    # In one step, since the threads of a handler share the names.
    holder = names.setdefault(child.name, claim) if is_kept else names.get(child.name, claim)
    if holder is not claim:
        why = "is that of an earlier child; choose another"
        raise invalid_argument(f'children["{child.name}"].name', why)


def child_json(child: Child) -> Json:
    if not isinstance(child, Child):
        raise invalid_argument("children", "give Child(name, task) for each")
    path = f'children["{child.name}"].'
    if child.policy is not None and child.children is None:
        raise invalid_argument(f"{path}policy", "needs children")
    policy = None if child.children is None else child.policy or GroupPolicy()
    return {
        "name": encode(str, child.name, f"{path}name"),
        "task": new_task_json(child.task, f"{path}task."),
        "after": encode(Sequence[str], child.after, f"{path}after"),
        "runIfFailed": encode(bool, child.run_if_failed, f"{path}run_if_failed"),
        "group": encode(GroupPolicy, policy, f"{path}policy"),
    }


_begun: "weakref.WeakSet[object]" = weakref.WeakSet()


def unread(items: AnyIterable[T]) -> AnyIterable[T]:
    """A generator that has raised or ended looks empty, which would seal its group too soon."""
    if isinstance(items, (Iterator, AsyncIterator)):
        # Built-in iterators such as `map` have no weak references.
        with contextlib.suppress(TypeError):
            if items in _begun:
                raise invalid_argument("members", "were read before: make a new iterator")
            _begun.add(items)
    return items
