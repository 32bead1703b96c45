"""Defines Delivery, the request that a webhook handler receives."""

import json
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from schedd._wire import parse_time

# This is the largest token that all clients and stores can represent.
COUNT_MAX = 2**53 - 1


class AwaitedCounts(NamedTuple):
    completed: int
    failed: int
    cancelled: int
    unfinished: int


@dataclass(frozen=True)
class Delivery:
    """One attempt of a task, received as an HTTP request."""

    headers: Mapping[str, str] = field(repr=False)
    """The request's headers, with names in lower case."""
    body: bytes = field(repr=False)
    deadline: float = float("inf")
    """The `time.monotonic` value at which the handler's time is up."""

    @property
    def task_id(self) -> str:
        """The task's id, which is the same in all attempts."""
        # The sender escapes full stops, which separate the parts of the signed content.
        return self.headers["webhook-id"].replace("%2E", ".")

    @property
    def attempt_number(self) -> int:
        """The number of this attempt, starting at 1."""
        return self._parse_count("task-attempt") or 1

    @property
    def fencing_token(self) -> int:
        """A number that grows with every attempt. A store can use it to refuse stale writes."""
        return self._parse_count("task-fencing-token")

    @property
    def content_type(self) -> str:
        return self.headers.get("content-type", "")

    @property
    def scheduled_time(self) -> datetime | None:
        """When the task was due."""
        try:
            return parse_time(self.headers.get("scheduled-time", ""))
        except ValueError:
            return None

    @property
    def schedule_id(self) -> str | None:
        """The id of the schedule that created the task, if any."""
        return self.headers.get("schedule-id")

    @property
    def report_token(self) -> str | None:
        """The token for `client.reports`, needed after answering 202 with `task-report-within`."""
        return self.headers.get("task-report-token")

    @property
    def awaited(self) -> AwaitedCounts | None:
        """The counts of the children or predecessors that the task has waited for, if any."""
        if "task-awaited" not in self.headers:
            return None
        counts = dict(re.findall(r"(\w+)=([0-9]{1,16})", self.headers["task-awaited"]))
        return AwaitedCounts(*(int(counts.get(name, 0)) for name in AwaitedCounts._fields))

    def time_left(self) -> timedelta:
        """Returns what remains of `work_timeout`. A blocking handler should not wait longer."""
        return timedelta(seconds=min(max(self.deadline - time.monotonic(), 0), 86_400))

    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        return json.loads(self.body)

    def _parse_count(self, name: str) -> int:
        text = self.headers.get(name, "")
        return int(text) if re.fullmatch(r"[0-9]{1,16}", text) and int(text) <= COUNT_MAX else 0
