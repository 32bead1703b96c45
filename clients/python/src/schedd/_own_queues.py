"""Lets a producer create a queue of its application that the cluster does not have yet.

In a deploy, the web server of a new version often starts before the worker that declares its new
queue. The producer cannot declare the application itself: it may have imported only some of the
jobs, and its declaration would remove the others.
"""

import re
from collections.abc import Iterable

from schedd._errors import SchedulerError
from schedd._fields import QueueFields
from schedd._inputs import encode_queue
from schedd._wire import Json

_MISSING = re.compile(r"there is no queue (\S+) in namespace")


def find_missing_queues(errors: Iterable[SchedulerError]) -> set[str]:
    return {name for error in errors for name in _list_missing_queues(error) if name}


def _list_missing_queues(error: SchedulerError) -> list[str]:
    if any(one.reason == "QUEUE_NOT_FOUND" for one in error.violations):
        return error.metadata.get("missing_queues", "").split(",")
    # A server of 0.12.0 sends no reason, so only its words tell.
    return [match[1] for one in error.violations if (match := _MISSING.match(one.description))]


def encode_own_queue(application: str, queue_id: str, fields: QueueFields) -> Json:
    """The labels let the application's next declaration update or remove the queue."""
    queue = encode_queue(fields)
    owner = {"schedd/application": application, "schedd/declared": "early"}
    return {**queue, "queueId": queue_id, "labels": {**(queue.get("labels") or {}), **owner}}
