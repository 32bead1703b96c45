"""The Python worker of failures.cluster.ts. trial.ts says what its jobs do."""

import os
import time

from schedd import App, WorkerTask, current_task

app = App("trial", defaults={"retry_on": [ZeroDivisionError]})


def begin() -> WorkerTask:
    task = current_task()
    with open("began", "a") as file:
        file.write(f"{task.task_id}\n")
    return task


def wait_for_release() -> None:
    while os.path.exists("hold"):
        time.sleep(0.2)


@app.job
def hold() -> None:
    task, has_noticed = begin(), False
    while os.path.exists("hold"):
        task.sleep("200ms")
        if task.stopping.is_set() and not has_noticed:
            task.log.info("noticed the stop")
            has_noticed = True


@app.job
def save() -> None:
    task = begin()
    task.stopping.wait()
    task.raise_if_stopping()


@app.job
def ignore() -> None:
    begin()
    wait_for_release()


@app.job
async def block() -> None:
    begin()
    wait_for_release()


@app.job
def crash() -> None:
    os._exit(9)
