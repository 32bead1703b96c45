"""Gives a whole chain a start time and a priority.

Every task of the chain gets them, including the members of a group that is its first step. The
later steps need the time too, because the limit on their wait counts from when they are due.
"""

from collections.abc import AsyncIterator, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any, TypedDict, cast

from schedd import _blocking
from schedd._async import runtime
from schedd._children import AnyIterable, Child, ensure_unread
from schedd._durations import Duration
from schedd._errors import invalid_argument
from schedd._fields import TaskFields
from schedd._inputs import encode_task
from schedd._jobs.options import to_task_fields
from schedd._wire import check_names


class ChainOptions(TypedDict, total=False):
    """The options of `enqueue` that only a chain takes."""

    at: datetime
    """The time at which the chain starts. A step that has a later time of its own keeps that."""
    delay: Duration
    """How long from now the chain starts. Give either a delay or a time."""
    priority: int
    """The priority of all steps, from 0 to 9. By default each step has its own."""


def parse_chain_options(options: ChainOptions) -> dict[str, Any]:
    check_names(ChainOptions, options)
    fields = to_task_fields(options)
    encode_task(TaskFields, fields)
    if "at" in fields and "delay" in fields:
        raise invalid_argument("delay", "and at are two times: give one")
    return fields


def apply_chain_fields(task: TaskFields, fields: Mapping[str, Any]) -> TaskFields:
    def drop_time(one: Mapping[str, Any]) -> dict[str, Any]:
        return {key: value for key, value in one.items() if key not in ("at", "delay")}

    if _estimate_due_time(task) < _estimate_due_time(fields):
        return cast(TaskFields, {**drop_time(task), **fields})
    return cast(TaskFields, {**task, **drop_time(fields)})


@dataclass
class ChainChildren:
    """Applies a chain's fields to its children while they are read, blocking or with asyncio."""

    children: AnyIterable[Child]
    fields: Mapping[str, Any]

    def __iter__(self) -> Iterator[Child]:
        return map(self._apply, _blocking.each(ensure_unread(self.children)))

    async def __aiter__(self) -> AsyncIterator[Child]:
        async for child in runtime.each(ensure_unread(self.children)):
            yield self._apply(child)

    def _apply(self, child: Child) -> Child:
        inner = None if child.children is None else ChainChildren(child.children, self.fields)
        return replace(child, task=apply_chain_fields(child.task, self.fields), children=inner)


def _estimate_due_time(fields: Mapping[str, Any]) -> float:
    """Returns seconds since 1970. A task without a time of its own comes before any time."""
    delay, at = fields.get("delay"), fields.get("at")
    due = at if delay is None else datetime.now(UTC) + delay
    return -float("inf") if due is None else float(due.timestamp())
