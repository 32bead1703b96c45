"""A worker that runs until SIGTERM or Ctrl-C: python3 worker.py 127.0.0.1:7402 ..."""

import sys
from datetime import timedelta

from schedd import Client, Worker, WorkerTask


def greet(task: WorkerTask) -> dict[str, str]:
    return {"greeting": f"hello {task.payload['name']}"}


def count(task: WorkerTask) -> int:
    """A long handler should report its progress, and stop when its task is cancelled."""
    to: int = task.payload["to"]
    for number in range(1, to + 1):
        task.report_progress(f"{number} of {to}")
        task.sleep(timedelta(milliseconds=100))
    return to


Worker(Client(sys.argv[1:]), {"greet": greet, "count": count}, concurrency=4).run()
