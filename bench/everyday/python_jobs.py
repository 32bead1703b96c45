"""The job of the Python scenes, for schedd or Celery. Workers import this module.

As a program it is the producer. It reads commands such as `enqueue 3000` from python-queue.ts,
and answers each with the number of jobs that it has enqueued.
"""

import itertools
import os
import struct
import sys
import time

NAME = os.environ["BENCH_QUEUE"]
URLS = os.environ["BENCH_URLS"].split(",")
IS_SCHEDD = os.environ["BENCH_LIBRARY"] == "schedd"
NOTE = "x" * 80
numbers = itertools.count()


def work(number: int, note: str) -> int:
    with open(os.environ["BENCH_RUNS"], "ab", buffering=0) as runs:
        runs.write(struct.pack("<dd", number, time.monotonic() * 1000))
    return number


if IS_SCHEDD:
    from schedd import App

    app = App(NAME, endpoints=URLS)
    job = app.job(name=NAME, queue=NAME)(work)
    enqueue = job.enqueue
else:
    from celery import Celery

    app = Celery(NAME, broker=URLS[0], backend=URLS[0])
    # Without late acknowledgement, Celery loses the jobs of a worker that dies.
    app.conf.update(task_acks_late=True, task_default_queue=NAME)
    enqueue = app.task(name=NAME)(work).delay


def enqueue_many(count: int) -> int:
    if IS_SCHEDD:
        app.enqueue_many(job.prepare(next(numbers), NOTE) for _ in range(count))
    else:
        for _ in range(count):
            enqueue(next(numbers), NOTE)
    return count


def loop(call: str, duration_ms: int) -> int:
    count, until = 0, time.monotonic() + duration_ms / 1000
    while count == 0 or time.monotonic() < until:
        number = next(numbers)
        handle = enqueue(number, NOTE)
        if call == "result":
            result = handle.result() if IS_SCHEDD else handle.get()
            assert result == number
        count += 1
    return count


if __name__ == "__main__":
    if IS_SCHEDD:
        app.declare()
    for line in sys.stdin:
        command, amount = line.split()
        done = enqueue_many(int(amount)) if command == "many" else loop(command, int(amount))
        print(done, flush=True)
