"""Refuses handlers that are generator functions.

Calling one runs none of its code, so its task would complete although nothing was done.
"""

import inspect
from types import FunctionType, MethodType

from schedd._outcomes import NonRetryableError

# This completes a sentence whose subject is the function.
GENERATOR_TEXT = (
    "is a generator function, so calling it would run none of its code: "
    "use an ordinary function, which may loop over the generator"
)


def is_generator_function(handler: object) -> bool:
    """An ordinary function that returns a generator has run, and does not count."""
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        return True
    if isinstance(handler, (FunctionType, MethodType)):
        return False
    call = getattr(type(handler), "__call__", None)  # noqa: B004
    return inspect.isgeneratorfunction(call) or inspect.isasyncgenfunction(call)


def refuse_generator(handler: object, what: str = "the handler") -> None:
    if is_generator_function(handler):
        raise NonRetryableError(f"{what} {GENERATOR_TEXT}")
