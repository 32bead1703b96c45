"""Runs jobs against a node of 0.6.0, which refuses declared jobs and the flag `unreadable`."""

from schedd import App, JobFailed, chain

app = App("older")


@app.job
def double(number: int) -> int:
    return 2 * number


app.declare()
with app.worker():
    print(chain(double.prepare(1), double, double).enqueue().result("60s"))
    unreadable = app.client.tasks.create(worker="double", payload={"number": "one"})
    try:
        double.handle(unreadable.task_id).result("60s")
    except JobFailed as failure:
        print(failure.error_type, failure.end_reason)
