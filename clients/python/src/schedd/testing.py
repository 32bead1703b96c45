"""A cluster for tests, whose clock moves only when the test advances it. Runs `schedd-testing`."""

import contextlib
import uuid
from datetime import UTC, datetime, timedelta

from schedd._durations import Duration, parse_duration
from schedd._jobs.app import App
from schedd._jobs.producer import Connection
from schedd._sync.client import Client
from schedd._testing.job_errors import ErrorTypes, JobErrors
from schedd._testing.server import TestServer
from schedd._wire import encode, parse_time, to_milliseconds
from schedd._worker.blocking import Worker

__all__ = ["TestCluster", "TestServer"]

# A call of `advance` takes as long as the jobs that become due, so its timeout is generous.
ADVANCE_TIMEOUT = timedelta(hours=1)
STOP_TIMEOUT = timedelta(seconds=2)


class TestCluster:
    """An in-memory node that runs for a `with` block. With pytest, use the fixture `schedd`.

    Args:
        start_time: The initial time of the cluster's clock. The default is now.
        attempt_wait: How long, in real time, the clock waits for a running attempt before it moves
            on. The default is 10 seconds.
        allow_errors: The exceptions that jobs may raise. `advance` raises any other, with the job's
            traceback. The default allows all. With None, which is the default of the fixture
            `schedd`, it raises the exceptions of `strict` jobs.
        server: The process to run in. By default the cluster starts one of its own.
    """

    __test__ = False

    def __init__(
        self,
        *,
        start_time: datetime | str | None = None,
        attempt_wait: Duration | None = None,
        allow_errors: ErrorTypes | None = BaseException,
        server: TestServer | None = None,
    ) -> None:
        # The default is this process's time, so that it follows a clock that the test has frozen.
        start = datetime.now(UTC) if start_time is None else start_time
        options = {"startTime": _format_time(start, "start_time")}
        if attempt_wait is not None:
            wait = parse_duration(attempt_wait, "attempt_wait")
            options["attemptWait"] = f"{to_milliseconds(wait)}ms"
        self._workers: list[Worker] = []
        with contextlib.ExitStack() as stack:
            server = server or stack.enter_context(TestServer())
            self.url: str = server._open_cluster(options)
            stack.callback(server._release_cluster)
            self.client: Client = stack.enter_context(Client(self.url))
            patient = Client(self.url, timeout=ADVANCE_TIMEOUT, try_timeout=ADVANCE_TIMEOUT)
            self._clock = stack.enter_context(patient)
            self._errors = JobErrors(allow_errors, self.client)
            self._stack = stack.pop_all()

    def run(self, app: App) -> None:
        """Connects `app` to this cluster, declares its resources and starts its worker."""
        self._stack.callback(app._connect, app._connection, app._test_id)
        connection = Connection(endpoints=self.url, api_key=None, namespace="default", tls=False)
        app._connect(connection, test_id=f"{uuid.uuid4()}/")
        self._stack.callback(app.client.close)
        for client in (app.client, app.async_client):
            client._calls.watch_result = self._errors.watch_result
        for name, job in app._jobs.items():
            if job._definition.signature.strictness.is_strict:
                self._errors.strict_jobs.add(name)
        app.declare()
        if any(job._definition.run or job._definition.on_failure for job in app._jobs.values()):
            self._workers.append(app.worker(declare=False, on_handler_error=self._errors.record))
            self._workers[-1].start()

    @property
    def now(self) -> datetime:
        """The time on the cluster's clock. Advancing it does not affect `datetime.now`."""
        return parse_time(self._clock.request("GET", "/v1/testing/clock")["time"])

    def advance(self, duration: Duration = timedelta(), /, **units: float) -> None:
        """Moves the clock, as in `advance(days=30)`, and returns when all that was due has run.

        Without arguments it waits for the jobs that are due now.
        """
        __tracebackhide__ = True
        span = parse_duration(duration, "duration") + timedelta(**units)
        self._move_clock({"duration": f"{to_milliseconds(span)}ms"})

    def advance_to(self, time: datetime | str) -> None:
        """Works like `advance`, but moves the clock to the given time."""
        __tracebackhide__ = True
        self._move_clock({"time": _format_time(time, "time")})

    def advance_to_timeout(self, task_id: str) -> None:
        """Runs what is due, and advances to the timeout of the job's newest wait for a signal.

        Of several waits that began together, it takes the first to end.
        """
        __tracebackhide__ = True
        self.advance()
        task = self.client.tasks.get(task_id)
        if task.steps is None or task.steps.signal_timeout_time is None or task.end_time:
            raise LookupError(f"the job {task_id} waits for no signal: it is {task.state}")
        self.advance_to(task.steps.signal_timeout_time)

    def _move_clock(self, move: dict[str, str]) -> None:
        # pytest leaves a frame with this variable out of the traceback that it shows.
        __tracebackhide__ = True
        self._clock.request("POST", "/v1/testing/clock:advance", move)
        self._errors.raise_unseen()

    def close(self) -> None:
        with self._stack:
            for worker in self._workers:
                worker._abandon_poll()
                worker.stop(STOP_TIMEOUT)

    def __enter__(self) -> TestCluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _format_time(time: datetime | str, name: str) -> str:
    return time if isinstance(time, str) else str(encode(datetime, time, name))
