"""Tracks the tasks that a transaction has enqueued and the cluster does not have yet."""

import base64
import contextlib
import json
import logging
import warnings
import weakref
from collections.abc import Callable
from typing import Any

from django.db import transaction

from schedd import SchedulerError
from schedd._jobs.calls import Submission
from schedd.models import AttemptError, Target, Task, WorkerTarget
from schedd.outbox import TABLE

TEST_CASE_WARNING = (
    "{} will not run, or will not see this test's data, because a TestCase never commits. Add "
    '"EAGER": True to the setting SCHEDD, or use a TransactionTestCase with a TestCluster'
)

logger = logging.getLogger("schedd.app")


class CommitHook:
    """Sends one call after the commit.

    Django skips all later hooks if one raises. A hook whose call the cluster refuses therefore
    leaves its error to the last hook, so that the valid jobs behind it are still sent. In an outage
    it raises at once, because each further hook would make the request wait for another timeout.
    """

    def __init__(
        self,
        write: Callable[[], object],
        submission: Submission | None,
        pending: weakref.WeakSet[CommitHook],
    ) -> None:
        self.submission = submission
        self._write = write
        self._pending = pending
        self._refusal: SchedulerError | None = None

    def __call__(self) -> None:
        self._pending.discard(self)
        try:
            self._write()
        except SchedulerError as error:
            if error.try_again != "no" or not (self._pending or self._refusal):
                self._pending.clear()
                raise
            logger.error("a call was refused after its transaction had committed: %s", error)
            if self._refusal is None:
                for later in self._pending:
                    later._refusal = later._refusal or error
        if self._refusal is not None and not self._pending:
            raise self._refusal


# The hooks that have not run yet, by connection. Only Django holds on to a hook, so one that a
# rollback has discarded disappears from here too.
_pending_hooks: weakref.WeakKeyDictionary[Any, weakref.WeakSet[CommitHook]] = (
    weakref.WeakKeyDictionary()
)


def send_on_commit(
    connection: Any, write: Callable[[], object], submission: Submission | None
) -> None:
    pending = _pending_hooks.setdefault(connection, weakref.WeakSet())
    hook = CommitHook(write, submission, pending)
    pending.add(hook)
    transaction.on_commit(hook, using=connection.alias)


def warn_if_in_test_case(connection: Any, submission: Submission | None) -> None:
    # Django has no public way to ask this. If it renames these, only the warning is lost.
    blocks = getattr(connection, "atomic_blocks", ())
    if not any(getattr(block, "_from_testcase", False) for block in blocks):
        return
    job = submission.tasks[0].get("worker") if submission and submission.tasks else None
    text = TEST_CASE_WARNING.format(f"the job {job}" if job else "a schedule's job")
    # A suite that turns warnings into errors has to keep passing.
    with contextlib.suppress(RuntimeWarning):
        warnings.warn(text, RuntimeWarning, stacklevel=1)
        return
    logger.warning(text)


def find_uncommitted(connection: Any, task_id: str) -> Task | None:
    submissions = (hook.submission for hook in _pending_hooks.get(connection, ()))
    for fields in (fields for one in submissions if one for fields in one.tasks):
        if fields.get("task_id") == task_id:
            payload = fields.get("payload")
            return Task(
                task_id=task_id,
                queue=fields.get("queue") or "default",
                target=Target(worker=WorkerTarget(fields.get("worker") or "")),
                payload=payload if isinstance(payload, bytes) else b"",
            )
    return None


def find_in_outbox(connection: Any, task_id: str) -> Task | None:
    """Reads a row of the outbox. One that the cluster has refused is a task that has failed."""
    with connection.cursor() as cursor:
        query = f"select task::text, created_at, refused from {TABLE} where task->>'taskId' = %s"
        cursor.execute(query, [task_id])
        found = cursor.fetchone()
    if found is None:
        return None
    text, created, refusal = found
    row = json.loads(text)
    return Task(
        task_id=task_id,
        queue=row.get("queue", "default"),
        target=Target(worker=WorkerTarget(row.get("worker", {}).get("handler", ""))),
        payload=base64.b64decode(row.get("payloadBase64", "")),
        create_time=created,
        end_time=created if refusal else None,
        last_error=AttemptError(message=refusal) if refusal else None,
    )
