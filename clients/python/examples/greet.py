"""Creates a task and waits for its result: python3 greet.py Ada 127.0.0.1:7402 ..."""

import sys

from schedd import Client

name, *endpoints = sys.argv[1:]
with Client(endpoints) as client:
    created = client.tasks.create(worker="greet", payload={"name": name})
    task = client.tasks.wait(created.task_id)
    print(task.state, task.result and task.result.decoded())
