"""Uses one feature of the Python client for features.ts, and prints the number of its items."""

import sys
from datetime import timedelta

from schedd import Client

url, namespace, feature, count = sys.argv[1:]
client = Client(url, namespace=namespace, timeout=timedelta(minutes=1))
tasks = [{"worker": "nobody", "delay": timedelta(hours=6)}] * int(count)
schedule = {"cron": "0 3 29 2 *", "task": {"worker": "nobody"}}
schedules = {f"python-{number}": schedule for number in range(int(count))}
features = {
    "create tasks": lambda: (one.error is None for one in client.tasks.create_many(tasks)),
    "create schedules": lambda: (
        one.error is None for one in client.schedules.create_many(schedules)
    ),
    "list tasks": lambda: (1 for _ in client.tasks.list()),
    "list schedules": lambda: (1 for _ in client.schedules.list()),
}
print(sum(features[feature]()))
