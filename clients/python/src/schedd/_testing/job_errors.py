"""Carries the exceptions of jobs from a test cluster's workers to the test."""

import threading
from collections.abc import Callable, Sequence
from typing import NamedTuple

from schedd._errors import SchedulerError
from schedd._jobs.calls import build_job_failure
from schedd._outcomes import RetryAfter
from schedd._sync.client import Client
from schedd._worker.handlers import handler_name_of, log_failure
from schedd._worker.options import FAILURE_SUFFIX
from schedd._worker.task import WorkerTask, running_tasks
from schedd.models import Task

ErrorTypes = type[BaseException] | Sequence[type[BaseException]]


class JobError(NamedTuple):
    error: BaseException
    task_id: str
    job: str
    fails_test: bool
    """If this is False, the test gets a warning instead (CLIENT-26)."""


class JobErrors:
    """The exceptions that the test has neither allowed nor seen. Each is raised at most once."""

    def __init__(self, allowed: ErrorTypes | None, client: Client) -> None:
        """If `allowed` is None, only the exceptions of strict jobs fail the test."""
        self._is_strict = allowed is not None
        self.strict_jobs: set[str] = set()
        allowed = () if allowed is None else allowed
        kinds = tuple(allowed) if isinstance(allowed, (list, tuple)) else (allowed,)
        if not all(isinstance(one, type) and issubclass(one, BaseException) for one in kinds):
            raise TypeError("allow_errors: give a class of exceptions, or a list of them")
        # A job that raises RetryAfter has not gone wrong: it asks for a later attempt.
        self._allowed = (RetryAfter, *kinds)
        self._client = client
        self._lock = threading.Lock()
        self._unseen: list[JobError] = []

    def record(self, error: BaseException, task: WorkerTask) -> None:
        log_failure(error, task)
        if not isinstance(error, self._allowed):
            job = handler_name_of(task)
            fails_test = self._is_strict or job.removesuffix(FAILURE_SUFFIX) in self.strict_jobs
            with self._lock:
                self._unseen.append(JobError(error, task.task_id, job, fails_test))

    def can_fail_test(self) -> bool:
        return BaseException not in self._allowed and (self._is_strict or bool(self.strict_jobs))

    def take_unseen(self) -> list[JobError]:
        return self._take(lambda _: True)

    def raise_unseen(self, *, from_any_job: bool = False) -> None:
        """Raises the first exception. The others have been logged, and count as seen with it."""
        __tracebackhide__ = True
        unseen = self._take(lambda one: from_any_job or one.fails_test)
        if not unseen:
            return
        error, task_id, job, _ = unseen[0]
        more = f", and {len(unseen) - 1} more attempts have failed" if len(unseen) > 1 else ""
        note = (
            f"The job {job} has raised this in task {task_id}{more}. If the test expects that, "
            f"mark it with @pytest.mark.schedd(allow_errors={type(error).__name__})."
        )
        if not isinstance(error, Exception):
            # A KeyboardInterrupt or SystemExit would end the whole run of tests.
            raise RuntimeError(note) from error
        # `add_note` would fail on an exception that is a frozen dataclass.
        vars(error).setdefault("__notes__", []).append(note)
        raise error

    def watch_result(self, ended: Task | None, has_timeout: bool) -> None:
        """Is called while a handle waits for a result, and with the task once that has ended."""
        __tracebackhide__ = True
        if running_tasks.get():
            return
        if ended is None:
            # A retry is not due until the test moves the clock, so the wait might never end.
            with self._lock:
                task_ids = {one.task_id for one in self._unseen}
            if any(map(self._is_retrying, task_ids)):
                self.raise_unseen(from_any_job=not has_timeout)
        elif ended.state == "FAILED":
            is_for_others = ended.end_reason == "DEPENDENCY_FAILED"
            causes = self._take(lambda one: is_for_others or one.task_id == ended.task_id)
            if causes:
                raise build_job_failure(ended) from causes[0].error

    def _is_retrying(self, task_id: str) -> bool:
        try:
            return self._client.tasks.get(task_id).state == "RETRYING"
        except SchedulerError:
            return False

    def _take(self, is_wanted: Callable[[JobError], bool]) -> list[JobError]:
        with self._lock:
            taken = [one for one in self._unseen if is_wanted(one)]
            self._unseen = [one for one in self._unseen if not is_wanted(one)]
        return taken
