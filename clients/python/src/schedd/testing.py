"""A cluster for tests, whose clock moves only when the test advances it. Runs `schedd-testing`."""

import contextlib
import json
import os
import shutil
import subprocess
import sysconfig
import uuid
from datetime import datetime, timedelta
from typing import Optional, Union

from schedd._durations import Duration, parse_duration
from schedd._jobs.app import App
from schedd._jobs.producer import Connection
from schedd._sync.client import Client
from schedd._wire import encode, parse_time, to_milliseconds
from schedd._worker.blocking import Worker

__all__ = ["TestCluster"]

# A call of `advance` takes as long as the jobs that become due, so its timeout is generous.
ADVANCE_TIMEOUT = timedelta(hours=1)
STOP_TIMEOUT = timedelta(seconds=2)


class TestCluster:
    """An in-memory node that runs for a `with` block. With pytest, use the fixture `schedd`.

    Args:
        start_time: The initial time of the cluster's clock. The default is now.
        attempt_wait: How long, in real time, the clock waits for a running attempt before it moves
            on. The default is 10 seconds.
    """

    __test__ = False

    def __init__(
        self,
        *,
        start_time: Union[datetime, str, None] = None,
        attempt_wait: Optional[Duration] = None,
    ) -> None:
        command = [_find_program()]
        if start_time is not None:
            command += ["--start-time", _format_time(start_time, "start_time")]
        if attempt_wait is not None:
            command += [
                "--attempt-wait",
                f"{to_milliseconds(parse_duration(attempt_wait, 'attempt_wait'))}ms",
            ]
        self._workers: list[Worker] = []
        with contextlib.ExitStack() as stack:
            server = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
            stack.callback(server.terminate)
            ready = server.stdout and server.stdout.readline()
            if not ready:
                raise RuntimeError(f"{command[0]} has not started: see its standard error")
            self.url: str = json.loads(ready)["url"]
            self.client: Client = stack.enter_context(Client(self.url))
            patient = Client(self.url, timeout=ADVANCE_TIMEOUT, try_timeout=ADVANCE_TIMEOUT)
            self._clock = stack.enter_context(patient)
            self._stack = stack.pop_all()

    def run(self, app: App) -> None:
        """Connects `app` to this cluster, declares its resources and starts its worker."""
        self._stack.callback(app._connect, app._connection, app._test_id)
        connection = Connection(endpoints=self.url, api_key=None, namespace="default")
        app._connect(connection, test_id=f"{uuid.uuid4()}/")
        self._stack.callback(app.client.close)
        app.declare()
        if any(job._definition.run or job._definition.on_failure for job in app._jobs.values()):
            self._workers.append(app.worker(declare=False))
            self._workers[-1].start()

    @property
    def now(self) -> datetime:
        """The time on the cluster's clock. Advancing it does not affect `datetime.now`."""
        return parse_time(self._clock.request("GET", "/v1/testing/clock")["time"])

    def advance(self, duration: Duration = timedelta(), /, **units: float) -> None:
        """Moves the clock, as in `advance(days=30)`, and returns when all that was due has run.

        Without arguments it waits for the jobs that are due now.
        """
        span = parse_duration(duration, "duration") + timedelta(**units)
        self._clock.request(
            "POST", "/v1/testing/clock:advance", {"duration": f"{to_milliseconds(span)}ms"}
        )

    def advance_to(self, time: Union[datetime, str]) -> None:
        """Works like `advance`, but moves the clock to the given time."""
        self._clock.request(
            "POST", "/v1/testing/clock:advance", {"time": _format_time(time, "time")}
        )

    def close(self) -> None:
        with self._stack:
            for worker in self._workers:
                worker._abandon_poll()
                worker.stop(STOP_TIMEOUT)

    def __enter__(self) -> "TestCluster":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _find_program() -> str:
    # The scripts of a virtual environment are not in the path unless it is activated.
    path = os.pathsep.join([sysconfig.get_path("scripts"), *os.get_exec_path()])
    program = os.environ.get("SCHEDD_TESTING_BIN") or shutil.which("schedd-testing", path=path)
    if program is None:
        fix = "pip install the wheel schedd_server, or set SCHEDD_TESTING_BIN"
        raise FileNotFoundError(f"the program schedd-testing is missing: {fix}")
    return program


def _format_time(time: Union[datetime, str], name: str) -> str:
    return time if isinstance(time, str) else str(encode(datetime, time, name))
