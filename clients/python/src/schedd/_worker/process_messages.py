"""The messages between a worker and its job processes: pickles, each after its length.

They travel over a socket pair that only those two processes have.
"""

import pickle
import struct
from collections.abc import Sequence
from typing import NamedTuple

from schedd._outcomes import AbortCause, Outcome
from schedd._results import Progress
from schedd._worker.task import Assignment, WorkerTask

# This variable tells a job process the number of its socket.
SOCKET_VARIABLE = "SCHEDD_JOB_PROCESS"
# This variable tells a job process which code its worker has loaded. See `Changed`.
CODE_VARIABLE = "SCHEDD_WORKER_CODE"
LENGTH = struct.Struct("!Q")

# Messages name an attempt, not a position in the current run. A thread that an earlier job has left
# behind may still be logging, and its lines must not end up with the next job.
AttemptKey = tuple[str, int]


def key_of(task: WorkerTask) -> AttemptKey:
    return task.task_id, task.fencing_token


class Offer(NamedTuple):
    """Comes just before each `Run`, and is answered with `Accepted` (PROCESS-5)."""


class Run(NamedTuple):
    """Asks the process to run one task, or the tasks of one batch."""

    assignments: Sequence[Assignment]


class Abort(NamedTuple):
    key: AttemptKey
    cause: AbortCause


class Stopping(NamedTuple):
    """Says that the worker has begun to shut down."""


class Exit(NamedTuple):
    """Asks an idle process to exit."""


class Changed(NamedTuple):
    """Comes before `Ready` if the application's revision or version is not the worker's."""


class Ready(NamedTuple):
    """Says that the process has imported the application."""


class Accepted(NamedTuple):
    """Says that the offered tasks may have begun, so that they pay if the process ends."""


class Logged(NamedTuple):
    key: AttemptKey
    level: int
    text: str


class Progressed(NamedTuple):
    key: AttemptKey
    progress: Progress


class Stepped(NamedTuple):
    """Says that the job has stored a step, which restarts its timeout."""

    key: AttemptKey


class Done(NamedTuple):
    outcomes: Sequence[Outcome]
    memory_bytes: int


ToProcess = Offer | Run | Abort | Stopping | Exit
ToWorker = Changed | Ready | Accepted | Logged | Progressed | Stepped | Done


def pack(message: ToProcess | ToWorker) -> bytes:
    data = pickle.dumps(message)
    return LENGTH.pack(len(data)) + data
