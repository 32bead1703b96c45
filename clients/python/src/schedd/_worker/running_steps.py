"""Lists a job's running steps for its heartbeats, so that an operator learns which one hangs."""

import contextlib
from collections.abc import Callable, Iterator
from datetime import timedelta

from schedd._clock import monotonic
from schedd._wire import Json, encode

# A step that has run this long is worth a heartbeat before the next one is due.
REPORT_AFTER_SECONDS = 1.0


class RunningSteps:
    """Steps write from any thread, and the event loop reads. Each access is one dict operation."""

    def __init__(self) -> None:
        self._starts: dict[str, float] = {}
        self._announced: set[str] = set()

    @contextlib.contextmanager
    def track(self, name: str, is_stopped: Callable[[], bool]) -> Iterator[None]:
        """Lists a step while its function runs. A stopped one stays, for the attempt's outcome."""
        self._starts[name] = monotonic()
        try:
            yield
        finally:
            if not is_stopped():
                del self._starts[name]

    def take_news(self) -> bool:
        """Returns whether a step has become long enough to report since the last call."""
        latest = monotonic() - REPORT_AFTER_SECONDS
        long = {name for name, start in self._starts.copy().items() if start <= latest}
        has_news, self._announced = not long <= self._announced, long
        return has_news

    def build_report(self) -> list[Json]:
        starts = self._starts.copy()
        now = monotonic()
        return [
            {"name": name, "runTime": encode(timedelta, timedelta(seconds=now - start), "run_time")}
            for name, start in starts.items()
        ]
