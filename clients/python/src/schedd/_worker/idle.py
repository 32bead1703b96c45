"""Decides when a worker with an idle timeout stops (CLIENT-70).

Only a node's answers show idleness. A timer would also run out during an outage.
"""

from collections.abc import Callable

from schedd._clock import monotonic


class IdleWatch:
    """All pools of a worker share one watch."""

    def __init__(self, seconds: float, on_idle: Callable[[], object]) -> None:
        self._seconds = seconds
        self._on_idle = on_idle
        # For each pool, the times of the first and the last of its empty polls in a row.
        self._spans: dict[object, tuple[float, float] | None] = {}

    def restart(self, pool: object) -> None:
        """A pool calls this when it is created, when it gets a task, and in an outage."""
        self._spans[pool] = None

    def note_empty_poll(self, pool: object) -> None:
        now, before = monotonic(), self._spans[pool]
        self._spans[pool] = (before[0] if before else now, now)
        spans = [span for span in self._spans.values() if span]
        shared = min(last for _, last in spans) - max(first for first, _ in spans)
        if len(spans) == len(self._spans) and shared >= self._seconds:
            self._on_idle()
