"""Describes what a user's code has raised, even if the exception's own methods fail (CLIENT-42)."""

import contextlib
import traceback
from dataclasses import FrozenInstanceError

GROUPED_ERRORS_MAX = 3
NESTING_MAX = 5


def format_message(error: BaseException, depth: int = NESTING_MAX) -> str:
    """Returns a message that is never empty."""
    text = ""
    with contextlib.suppress(Exception):
        # The arguments still say something if a custom `__str__` is broken.
        text = BaseException.__str__(error)
    with contextlib.suppress(Exception):
        text = str(error)
    # An ExceptionGroup, as from a TaskGroup, only says how many exceptions it has.
    if depth > 0 and (members := list_grouped(error)[:GROUPED_ERRORS_MAX]):
        text = f"{text}: {'; '.join(format_message(one, depth - 1) for one in members)}"
    return text or type(error).__name__


def list_grouped(error: BaseException) -> tuple[BaseException, ...]:
    return error.exceptions if isinstance(error, BaseExceptionGroup) else ()


def format_stack(error: BaseException) -> str:
    try:
        return "".join(traceback.format_exception(error))
    except Exception:
        # `traceback` reads optional attributes, for which a custom `__getattr__` may raise.
        frames = "".join(traceback.format_tb(error.__traceback__))
        return f"{frames}{type(error).__name__}: {format_message(error)}\n"


def unwrap_frozen(error: BaseException) -> BaseException:
    """Returns the exception that the user's code has raised, if that is a frozen dataclass.

    `contextlib.contextmanager` assigns the traceback of an exception that passes through it. A
    frozen one refuses that, and is replaced by the error of the assignment.
    """
    is_refusal = isinstance(error, FrozenInstanceError) and "__traceback__" in str(error)
    return error.__context__ if is_refusal and error.__context__ is not None else error
