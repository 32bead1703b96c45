"""Builds chains: jobs that run one after another, each with the result of the one before.

A chain is one flat group. Its last job is the parent, and each of the others is a member that runs
after the previous member.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, overload

from schedd._children import POSITION_MARK
from schedd._errors import invalid_argument
from schedd._jobs.groups import All, Group, Member
from schedd._jobs.job import Job, Step
from schedd._jobs.producer import JobCall

type First = JobCall[object] | Group[object]
type Later[R] = Job[..., R] | Step[R] | JobCall[R]

STEPS_MAX = 100


@overload
def chain[R](first: First, /, *later: *tuple[*tuple[Later[Any], ...], Later[R]]) -> Group[R]: ...
@overload
def chain(first: First, /, *later: Later[Any]) -> Group[Any]: ...
def chain(first: First, /, *later: Any) -> Group[Any]:  # type: ignore[misc]
    """Runs jobs in order, as in `chain(fetch.prepare(url), parse, store.step(bucket="b"))`.

    Args:
        first: What `job.prepare` returns, or a group.
        later: A job, which gets the previous result as its first argument; or `job.step(…)`, which
            also sets other arguments; or `job.prepare(…)`, which ignores the previous result.
    """
    if not 1 <= len(later) < STEPS_MAX:
        raise invalid_argument("chain", f"must have 2 to {STEPS_MAX} steps")
    if not isinstance(first, (JobCall, Group)):
        raise invalid_argument("chain[0]", "give job.prepare(…) or All(…).next(job.prepare(…))")
    calls = [_link(step, at) for at, step in enumerate(later, 1)]
    _check_order([first._last if isinstance(first, Group) else first, *calls])
    members: list[Member] = [first]
    members += [replace(call, predecessors=(_name(at),)) for at, call in enumerate(calls[:-1])]
    return Group(All(members), calls[-1], is_chain=True)


def _name(position: int) -> str:
    return f"{POSITION_MARK}{position}"


def _link(step: object, position: int) -> JobCall[object]:
    step = step.step() if isinstance(step, Job) else step
    if isinstance(step, Step):
        return step._link_to(_name(position - 1))
    if not isinstance(step, JobCall):
        fix = "give a job, job.step(…) or job.prepare(…); only the first step can be a group"
        raise invalid_argument(f"chain[{position}]", fix)
    return step


def _check_order(calls: Sequence[JobCall[object]]) -> None:
    for at, call in enumerate(calls):
        if call.predecessors or (call.name is not None and at < len(calls) - 1):
            why = "a chain orders its steps itself: leave out after, and name only the last step"
            raise invalid_argument(f"chain[{at}]", why)
