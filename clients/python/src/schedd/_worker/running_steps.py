"""Lists a job's running steps for its heartbeats, so that an operator learns which one hangs."""

import contextlib
from collections.abc import Callable, Iterator
from datetime import timedelta

from schedd._clock import monotonic
from schedd._wire import Json, encode


class RunningSteps:
    """Steps write from any thread, and the event loop reads. Each access is one dict operation."""

    def __init__(self) -> None:
        self.is_accepted = False
        """Nodes before 0.11.0 refuse a report with running steps."""
        self._starts: dict[str, float] = {}

    @contextlib.contextmanager
    def track(self, name: str, is_stopped: Callable[[], bool]) -> Iterator[None]:
        """Lists a step while its function runs. A stopped one stays, for the attempt's outcome."""
        self._starts[name] = monotonic()
        try:
            yield
        finally:
            if not is_stopped():
                del self._starts[name]

    def build_report(self) -> list[Json]:
        starts = self._starts.copy() if self.is_accepted else {}
        now = monotonic()
        return [
            {"name": name, "runTime": encode(timedelta, timedelta(seconds=now - start), "run_time")}
            for name, start in starts.items()
        ]
