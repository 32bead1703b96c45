"""Defines the children of a group, checks their names, and packs them into requests."""

import contextlib
import json
import re
import weakref
from collections.abc import AsyncIterable, AsyncIterator, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from schedd._batch import encode_new_task
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import TaskFields
from schedd._wire import Json, encode
from schedd.models import GroupPolicy

type AnyIterable[T] = Iterable[T] | AsyncIterable[T]

# A child that the caller did not name gets this prefix followed by its position.
POSITION_MARK = "#"
PART_COUNT_MAX = 1000
# This leaves room for the rest of the request within nginx's default limit of 1 MiB.
PART_BYTES_MAX = 1_000_000
# Names are remembered to detect duplicates. Beyond this number only the names of inner groups are
# kept, so that a long stream of children needs little memory.
REMEMBERED_NAMES_MAX = 10_000


@dataclass(frozen=True)
class Child:
    """A task in a group. Sending the same child again, as after a crash, changes nothing."""

    name: str
    task: TaskFields
    after: Sequence[str] = ()
    """The names of earlier siblings that have to end before this child runs."""
    run_if_failed: bool = False
    """Whether the child runs even if a sibling in `after` did not succeed."""
    children: AnyIterable[Child] | None = None
    """If set, the child is itself a group, and its `task` runs after these children."""
    policy: GroupPolicy | None = None


@dataclass
class Part:
    """The children that are sent in one request."""

    children: list[Json] = field(default_factory=list)
    size: int = 0
    inner: Child | None = None
    """The part's last child, if that child is itself a group."""
    is_last: bool = False

    def take(self, child: Json) -> bool:
        """Adds a child. Returns False if the part is full."""
        self.size += len(json.dumps(child))
        if len(self.children) == PART_COUNT_MAX or (self.children and self.size > PART_BYTES_MAX):
            return False
        self.children.append(child)
        return True

    def name_children_in(self, error: SchedulerError) -> SchedulerError:
        """Replaces the children's indexes in an error by their names.

        The server refers to a child by its index in one request, which the caller does not know.
        """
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
    """Records the child's name, and raises if an earlier child has the same name.

    The server cannot detect this across requests, where it would treat the second child as a retry.
    """
    is_kept = child.children is not None or len(names) < REMEMBERED_NAMES_MAX
    claim = object()
    # setdefault checks and records atomically, because a handler's threads share `names`.
    holder = names.setdefault(child.name, claim) if is_kept else names.get(child.name, claim)
    if holder is not claim:
        why = "is that of an earlier child; choose another"
        raise invalid_argument(f'children["{child.name}"].name', why)


def encode_child(child: Child) -> Json:
    if not isinstance(child, Child):
        raise invalid_argument("children", "give Child(name, task) for each")
    path = f'children["{child.name}"].'
    if child.policy is not None and child.children is None:
        raise invalid_argument(f"{path}policy", "needs children")
    policy = None if child.children is None else child.policy or GroupPolicy()
    return {
        "name": encode(str, child.name, f"{path}name"),
        "task": encode_new_task(child.task, f"{path}task."),
        "after": encode(Sequence[str], child.after, f"{path}after"),
        "runIfFailed": encode(bool, child.run_if_failed, f"{path}run_if_failed"),
        "group": encode(GroupPolicy, policy, f"{path}policy"),
    }


_used_iterators: weakref.WeakSet[object] = weakref.WeakSet()


def ensure_unread[T](items: AnyIterable[T]) -> AnyIterable[T]:
    """Returns `items`, and raises if it is an iterator that was passed here before.

    A generator that has raised or ended looks empty. Using it again would seal its group although
    children are missing.
    """
    if isinstance(items, (Iterator, AsyncIterator)):
        # Built-in iterators such as `map` do not support weak references, so they are not checked.
        with contextlib.suppress(TypeError):
            if items in _used_iterators:
                raise invalid_argument("members", "were read before: make a new iterator")
            _used_iterators.add(items)
    return items
