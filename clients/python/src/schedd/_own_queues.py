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
    texts = (one.description for error in errors for one in error.violations)
    return {match[1] for match in map(_MISSING.match, texts) if match}


def encode_own_queue(application: str, queue_id: str, fields: QueueFields) -> Json:
    """The labels let the application's next declaration update or remove the queue."""
    queue = encode_queue(fields)
    owner = {"schedd/application": application, "schedd/declared": "early"}
    return {**queue, "queueId": queue_id, "labels": {**(queue.get("labels") or {}), **owner}}
