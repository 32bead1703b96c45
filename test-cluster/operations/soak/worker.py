"""The soak run's Python worker. It prints a line for each job that it starts."""

import os
import sys
import time

from schedd import Client, Worker, WorkerTask


def work(task: WorkerTask) -> None:
    # A single write keeps the lines of different threads apart.
    os.write(1, f"{task.payload['id']} {len(task.payload['filler'])}\n".encode())
    time.sleep(task.payload["ms"] / 1000)


Worker(Client(sys.argv[1]), {"python": work}, concurrency=20).run()
