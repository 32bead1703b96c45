"""The options of a worker, and how they divide its slots into pools.

Each pool polls on its own and has its own slots. A task is therefore leased only when it can start,
and slow tasks in one pool never take the slots of another.
"""

import hashlib
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple, TypedDict

from schedd._durations import Duration
from schedd._errors import SchedulerError, invalid_argument
from schedd._wire import encode
from schedd._worker.batches import Batch
from schedd._worker.handlers import Handler
from schedd._worker.task import WorkerTask

CONCURRENCY_DEFAULT = 10
CONCURRENCY_MAX = 10_000
PROCESSES_MAX = 256
WORKER_ID_CHARACTERS_MAX = 128
FAILURE_SUFFIX = ":failure"


class WorkerOptions(TypedDict, total=False):
    """The options of a worker."""

    queues: Sequence[str]
    """The queues to poll, in the client's namespace. The default is the queue `default`."""
    concurrency: int
    """How many attempts run at once. The default is 10, or the largest batch size if greater."""
    queue_concurrency: Mapping[str, int]
    """Gives each of these queues a number of slots of its own, in addition to `concurrency`."""
    job_concurrency: Mapping[str, int]
    """Gives each of these jobs or handlers a number of slots of its own, whatever its queue."""
    lease_ttl: Duration
    """How long the worker may be silent before it loses its tasks. The default is 15 seconds."""
    stop_timeout: Duration
    """How long `stop` waits before it aborts handlers, by default 30 s. That costs no attempt."""
    idle_timeout: Duration
    """Stops the worker once it has had no task for this long. An outage begins that time again."""
    health_port: int
    """The port on which the worker answers `/healthz` and `/readyz`. By default there is none."""
    health_host: str
    """The address on which `health_port` listens. The default is all interfaces."""
    worker_id: str
    """The worker's name. The default consists of the host, the process id and a random part."""
    labels: Mapping[str, str]
    """Labels that `schedctl worker list` shows with the worker."""
    capture_logging: bool
    """Whether to copy `logging` output to the log of the attempt. By default only jobs do."""
    on_error: Callable[[SchedulerError], None]
    """Receives errors outside handlers, such as a lost connection. By default they are logged."""
    on_handler_error: Callable[[BaseException, WorkerTask], None]
    """Receives the exceptions that fail attempts. By default they are logged with a traceback."""


class PoolPlan(NamedTuple):
    """Says which tasks one pool takes, and how many of them at a time."""

    suffix: str
    """Is appended to the worker's id, as in ":queue:mail". It is empty for the main pool."""
    queues: Sequence[str]
    handlers: Sequence[str]
    concurrency: int
    """The number of slots or, if jobs run in processes, the number of processes."""

    def name_worker(self, worker_id: str) -> str:
        name = worker_id + self.suffix
        if len(name) <= WORKER_ID_CHARACTERS_MAX or not self.suffix:
            return name
        digest = hashlib.sha256(name.encode()).hexdigest()[:8]
        return f"{name[: WORKER_ID_CHARACTERS_MAX - len(digest) - 1]}~{digest}"


def plan_pools(
    options: WorkerOptions,
    handlers: Mapping[str, Handler],
    home_queues: Mapping[str, str],
    processes: int | None,
) -> list[PoolPlan]:
    """Divides the handlers and queues among pools. `home_queues` has the queue of each job."""
    queues: list[str] = encode(Sequence[str], options.get("queues", ["default"]), "queues") or []
    if not queues:
        raise invalid_argument("queues", "give at least one")
    most = CONCURRENCY_MAX if processes is None else PROCESSES_MAX
    by_queue = _check_counts("queue_concurrency", options.get("queue_concurrency"), queues, most)
    by_job = _check_counts("job_concurrency", options.get("job_concurrency"), list(handlers), most)
    if by_job and "*" in handlers:
        raise invalid_argument("job_concurrency", 'cannot be combined with the handler "*"')
    sizes = {name: one.size for name, one in handlers.items() if isinstance(one, Batch)}

    def find_sizes(names: Sequence[str], served: Sequence[str]) -> list[int]:
        """Returns the sizes of the batches that have to fit into a pool for these queues."""
        return [
            sizes[name]
            for name in names
            if name in sizes and (name not in home_queues or home_queues[name] in served)
        ]

    plans = []
    if processes is not None:
        # A process runs one batch at a time, so a pool for batches counts its room differently from
        # a pool for single tasks. Each batch job therefore gets a pool that it does not share.
        counts = {name: by_job.pop(name, int(bool(find_sizes([name], queues)))) for name in sizes}
        plans = [PoolPlan(f":job:{name}", queues, [name], n) for name, n in counts.items() if n]
        handlers, sizes = {name: one for name, one in handlers.items() if name not in sizes}, {}

    rest = list(handlers)
    for job, count in by_job.items():
        _check_room(f"job_concurrency.{job}", count, [sizes.get(job, 1)])
        own = [name for name in rest if name in (job, job + FAILURE_SUFFIX)]
        rest = [name for name in rest if name not in own]
        plans.append(PoolPlan(f":job:{job}", queues, own, count))

    def plan_shared(option: str, suffix: str, served: Sequence[str], count: int) -> PoolPlan:
        _check_room(option, count, find_sizes(rest, served))
        return PoolPlan(suffix, served, [one for one in rest if sizes.get(one, 1) <= count], count)

    for queue, count in by_queue.items():
        plans.append(plan_shared(f"queue_concurrency.{queue}", f":queue:{queue}", [queue], count))
    others = [queue for queue in queues if queue not in by_queue]
    if processes is None:
        default = max([CONCURRENCY_DEFAULT, *find_sizes(rest, others)])
        count = _check_count("concurrency", options.get("concurrency", default), most)
    else:
        count = _check_count("processes", processes, most)
    if others:
        plans.insert(0, plan_shared("concurrency", "", others, count))
    plans = [plan for plan in plans if plan.handlers]
    if not plans:
        raise invalid_argument("queues", f"this worker has no job for {', '.join(queues)}")
    return plans


def _check_counts(option: str, given: object, known: Sequence[str], most: int) -> dict[str, int]:
    counts: dict[str, int] = encode(Mapping[str, int], given, option) or {}
    for name, count in counts.items():
        if name not in known:
            why = f"is not served by this worker, which has {', '.join(known)}"
            raise invalid_argument(f"{option}.{name}", why)
        _check_count(f"{option}.{name}", count, most)
    return counts


def _check_count(option: str, given: object, most: int) -> int:
    count: int = encode(int, given, option) or 0
    if not 1 <= count <= most:
        raise invalid_argument(option, f"must be 1 to {most}")
    return count


def _check_room(option: str, count: int, sizes: Sequence[int]) -> None:
    if count < max(sizes, default=1):
        why = f"leaves no room for a batch of {max(sizes)}: raise it, or make the batch smaller"
        raise invalid_argument(option, why)
