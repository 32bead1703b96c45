"""Rebuilds the exception of a step that has failed in an earlier pass, or in another process."""

import contextlib


class _Rebuilt(Exception):
    """Shows the stored message, whatever its other base class would make of its arguments."""

    def __str__(self) -> str:
        return str(self.args[0])


def rebuild_cause(error_type: str, message: str) -> BaseException:
    """Uses the real class if exactly one of that name is loaded. Its `__init__` is not called."""
    name = error_type if error_type.isidentifier() else "Exception"
    real = _find_class(name)
    if real is not None:
        with contextlib.suppress(Exception):
            if str(error := _instantiate(real, message)) == message:
                return error
        with contextlib.suppress(Exception):
            return _instantiate(_derive_class(name, real), message)
    return _instantiate(_derive_class(name, Exception), message)


def _instantiate(kind: type[Exception], message: str) -> Exception:
    error = kind.__new__(kind)
    error.args = (message,)
    return error


def _derive_class(name: str, base: type[Exception]) -> type[Exception]:
    return type(name, (_Rebuilt, base), {"__module__": base.__module__})


def _find_class(name: str) -> type[Exception] | None:
    seen: set[type[Exception]] = set()
    unread = [Exception]
    while unread:
        kind = unread.pop()
        if kind not in seen and not issubclass(kind, _Rebuilt):
            seen.add(kind)
            unread += type.__subclasses__(kind)
    named = [kind for kind in seen if kind.__name__ == name]
    return named[0] if len(named) == 1 else None
