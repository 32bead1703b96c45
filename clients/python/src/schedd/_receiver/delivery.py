"""What a webhook's handler is given."""

import json
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, NamedTuple, Optional

from schedd._wire import parse_time

# The other clients and the SQL stores hold no larger token.
COUNT_MAX = 2**53 - 1


class AwaitedCounts(NamedTuple):
    completed: int
    failed: int
    cancelled: int
    unfinished: int


@dataclass(frozen=True)
class Delivery:
    """One attempt of a task, as it came by HTTP."""

    headers: Mapping[str, str] = field(repr=False)
    """With their names in lower case."""
    body: bytes = field(repr=False)
    deadline: float = float("inf")
    """When the handler's time is up, by `time.monotonic`."""

    @property
    def task_id(self) -> str:
        """The same in all attempts."""
        # The sender escapes full stops, which separate the parts of the signed content.
        return self.headers["webhook-id"].replace("%2E", ".")

    @property
    def attempt_number(self) -> int:
        """From 1."""
        return self._count("task-attempt") or 1

    @property
    def fencing_token(self) -> int:
        """Grows with every attempt; pass it to stores that can refuse stale writes."""
        return self._count("task-fencing-token")

    @property
    def content_type(self) -> str:
        return self.headers.get("content-type", "")

    @property
    def scheduled_time(self) -> Optional[datetime]:
        """When the task was due."""
        try:
            return parse_time(self.headers.get("scheduled-time", ""))
        except ValueError:
            return None

    @property
    def schedule_id(self) -> Optional[str]:
        """Set if a schedule created the task."""
        return self.headers.get("schedule-id")

    @property
    def report_token(self) -> Optional[str]:
        """For `client.reports`, after a 202 with `task-report-within`."""
        return self.headers.get("task-report-token")

    @property
    def awaited(self) -> Optional[AwaitedCounts]:
        """The counts of the children or predecessors that the task has waited for, if any."""
        if "task-awaited" not in self.headers:
            return None
        counts = dict(re.findall(r"(\w+)=([0-9]{1,16})", self.headers["task-awaited"]))
        return AwaitedCounts(*(int(counts.get(name, 0)) for name in AwaitedCounts._fields))

    def time_left(self) -> timedelta:
        """Of the receiver's `work_timeout`. A blocking handler bounds its own waits by it."""
        return timedelta(seconds=min(max(self.deadline - time.monotonic(), 0), 86_400))

    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        return json.loads(self.body)

    def _count(self, name: str) -> int:
        text = self.headers.get(name, "")
        return int(text) if re.fullmatch(r"[0-9]{1,16}", text) and int(text) <= COUNT_MAX else 0
