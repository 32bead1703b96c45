"""The tasks of eager mode, which are kept in memory as the JSON of the API."""

import uuid
from dataclasses import dataclass, field
from datetime import UTC, datetime

from schedd._wire import Json, encode


@dataclass(eq=False)
class Members:
    """The tasks that another one waits for, by name and in the order in which they were added."""

    by_name: dict[str, Record] = field(default_factory=dict)
    tolerated_failures: int = 0

    def list_failures(self) -> list[Record]:
        return [one for one in self.by_name.values() if one.state == "FAILED"]

    def is_tolerable(self) -> bool:
        return self.tolerated_failures < 0 or len(self.list_failures()) <= self.tolerated_failures

    def to_progress(self) -> Json:
        failed = len(self.list_failures())
        unfinished = sum(not one.has_ended for one in self.by_name.values())
        return {
            "totalCount": len(self.by_name),
            "unfinishedCount": unfinished,
            "completedCount": len(self.by_name) - unfinished - failed,
            "failedCount": failed,
            "toleratedFailures": self.tolerated_failures,
        }


class Record:
    def __init__(self, task: Json) -> None:
        self.task_id: str = task.get("taskId") or str(uuid.uuid4())
        self.task: Json = {
            **task,
            "taskId": self.task_id,
            "queue": task.get("queue") or "default",
            "state": "TASK_STATE_PENDING",
            "createTime": format_now(),
        }
        self.handler: str = task.get("target", {}).get("worker", {}).get("handler", "")
        self.attempts: list[Json] = []
        self.steps: dict[str, Json] = {}
        self.sequences: dict[str, float] = {}
        """The sequence numbers of the steps that the present pass has stored, by their names."""
        self.enqueued_errors: list[Exception] = []
        """The exceptions that have ended the jobs which its steps enqueued."""
        self.awaited: Members | None = None
        """Its group, or the siblings that it runs after."""
        self.started: Members | None = None

    @property
    def state(self) -> str:
        return str(self.task["state"]).removeprefix("TASK_STATE_")

    @property
    def has_ended(self) -> bool:
        return "endTime" in self.task

    def end(self, reason: str) -> None:
        state = "COMPLETED" if reason == "SUCCEEDED" else "FAILED"
        self.task.update(
            state=f"TASK_STATE_{state}", endReason=f"END_REASON_{reason}", endTime=format_now()
        )

    def to_json(self) -> Json:
        awaited, started = (one and one.to_progress() for one in (self.awaited, self.started))
        return {**self.task, "awaited": awaited, "started": started}


def format_now() -> str:
    return str(encode(datetime, datetime.now(UTC), "time"))
