"""The base class of policies and limits, whose fields an update changes one by one."""

from typing import Any, Self


class Policy:
    """Remembers which fields its constructor was given.

    `DeadLetterPolicy(disabled=False)` equals `DeadLetterPolicy()`, yet as an update only the first
    is about `disabled`. The names are kept in a slot, so that `vars` shows only the fields.
    A policy that comes from a response or from `dataclasses.replace` was given all its fields.
    """

    __slots__ = ("_given",)
    _given: tuple[str, ...]

    def __new__(cls, *args: Any, **kwargs: Any) -> Self:
        policy = super().__new__(cls)
        positional = getattr(cls, "__match_args__", ())[: len(args)]
        object.__setattr__(policy, "_given", (*positional, *kwargs))
        return policy

    # `copy` and `pickle` cannot assign to the slot of a frozen dataclass, so `__new__` restores it.
    def __getnewargs_ex__(self) -> tuple[tuple[()], dict[str, None]]:
        return (), dict.fromkeys(self._given)

    def __getstate__(self) -> dict[str, Any]:
        return vars(self)


class PolicyJson(dict[str, Any]):
    """A policy's JSON, which leaves out zero values, and the JSON names of all given fields."""

    given: tuple[str, ...] = ()
