"""The jobs that clock_processes.py runs with `--processes`."""

import asyncio
import logging
import os
import re
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator

from schedd import App, JobRun, Retry, current_task, step
from schedd._worker.job_process import is_job_process

if is_job_process() and os.environ.get("BROKEN_IMPORT"):
    sys.exit(3)

app = App("processes", defaults={"retry": Retry(attempts=1), "timeout": "1m"})
kept: list[bytes] = []


def connect(port: int) -> socket.socket:
    """Tells the test that a job has begun. The connection ends with the last process to hold it."""
    return socket.create_connection(("127.0.0.1", port))


@app.middleware
def announce(run: JobRun) -> Iterator[None]:
    logging.info("beginning %s", run.job)
    yield


@app.job
def find_pid(keep_bytes: int = 0) -> int:
    assert threading.current_thread() is threading.main_thread()
    kept.append(b"x" * keep_bytes)
    return os.getpid()


@app.job
def wait_for_test(port: int) -> str:
    with connect(port) as connection:
        return connection.recv(100).decode()


@app.job
def crash() -> None:
    current_task().report_progress("half")
    os.kill(os.getpid(), signal.SIGKILL)


@app.job
def hang(port: int) -> None:
    with connect(port) as connection:
        sleep = [sys.executable, "-c", "import time; time.sleep(100)"]
        subprocess.Popen(sleep, pass_fds=[connection.fileno()])
        # This match holds the interpreter's lock for hours.
        re.match(r"(a+)+$", "a" * 60 + "b")


@app.job
async def litter(port: int) -> None:
    """Leaves a callback that blocks the event loop, and ends the process when the test says so."""

    def block_and_crash() -> None:
        connect(port).recv(1)
        os._exit(7)

    asyncio.get_running_loop().call_later(0.5, block_and_crash)


@app.job
async def wait_forever() -> None:
    await asyncio.Event().wait()


@app.batch_job(size=3, wait="30s")
def count(items: list[int]) -> list[int]:
    return [item * len(items) for item in items]


@app.job(timeout="3s")
def take_steps() -> None:
    def work() -> None:
        current_task().log.info("working")
        current_task().sleep("300ms")

    for _ in range(12):
        step.run("work", work)
    step.sleep("rest", "0s")
