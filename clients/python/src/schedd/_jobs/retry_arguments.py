"""Stores the new arguments of `RetryAfter(arguments=…)` in the task, before the attempt ends.

The task stays the same, so there is never a second one that could run beside it. If the worker
dies before the change, the task is retried with its old arguments, as after any crash. If it dies
after the change, the lease expires and the task is retried with the new ones.
"""

from collections.abc import Callable, Mapping

from schedd._errors import SchedulerError
from schedd._jobs.signature import Signature
from schedd._outcomes import NonRetryableError
from schedd._sync.client import Client
from schedd._worker.task import WorkerTask

PAUSE_SECONDS = 0.1


def store_arguments(
    get_client: Callable[[], Client],
    signature: Signature,
    task: WorkerTask,
    changes: Mapping[str, object],
) -> None:
    """Changes the named arguments. It blocks, and keeps trying until the attempt is aborted."""
    while True:
        try:
            payload = signature.change_payload(task._input, changes)
            _replace_payload(get_client(), task, payload, signature.form.content_type)
            return
        except SchedulerError as error:
            # The attempt's own first heartbeat can change the task's version.
            if error.try_again == "no" and error.code != "VERSION_MISMATCH":
                # A retry with the old arguments would repeat the work and end here again.
                why = f"the arguments of RetryAfter cannot be stored: {error}"
                raise NonRetryableError(why) from error
            if task._stop.event.wait(PAUSE_SECONDS):
                raise


def _replace_payload(client: Client, task: WorkerTask, payload: bytes, content_type: str) -> None:
    stored = client.tasks.get(task.task_id)
    running = stored.in_flight_attempt
    # An attempt that has lost its lease must not undo the progress of a later one. The etag makes
    # sure that the lease has not changed hands between this check and the update.
    if running and running.lease_token == task.fencing_token and not running.cancel_requested:
        client.tasks.update(
            task.task_id, etag=stored.etag, payload=payload, content_type=content_type
        )
