"""Builds a job's worker handlers, which decode the payload, call the job and encode its result."""

import contextlib
import functools
import inspect
from collections.abc import Awaitable, Callable, Iterator, Sequence
from datetime import timedelta
from typing import Any, NamedTuple

from schedd._async.runtime import await_fully
from schedd._callbacks import get_logger
from schedd._dedupe import dedupe
from schedd._errors import invalid_argument
from schedd._jobs.failures import call_failure_handler
from schedd._jobs.job import Definition
from schedd._jobs.middleware import Around, Invoker, JobRun, Middleware, forbids_retry
from schedd._jobs.producer import Producer
from schedd._jobs.retry_arguments import store_arguments
from schedd._jobs.signature import InvalidPayload, to_content
from schedd._jobs.starts import check_starts
from schedd._outcomes import UnknownField
from schedd._steps.errors import StepDeferred
from schedd._steps.guard import StepGuard
from schedd._steps.plans import StepPlans
from schedd._steps.runner import StepRunner
from schedd._worker.batches import Batch, check_outcomes
from schedd._worker.handlers import Handler
from schedd._worker.task import WorkerTask, current_batch, current_task

logger = get_logger("schedd.worker")


class Surroundings(NamedTuple):
    """What an application adds around each of its jobs."""

    middleware: Sequence[Middleware]
    around: Around
    """Lets a framework wrap each coroutine."""
    once_scope: str
    app: Producer


class JobHandlers:
    """Builds the handlers of one job. An async job gets async handlers, which need no thread."""

    def __init__(self, job: Definition, store: Any, surroundings: Surroundings) -> None:
        """`store` deduplicates jobs with `once`."""
        job.signature.check()
        self._job = job
        self._store = store
        self._app = surroundings.app
        self._scope = surroundings.once_scope
        self._around = surroundings.around
        self._invoker = Invoker(surroundings.middleware, surroundings.around, job.may_retry)
        self._store_arguments = functools.partial(
            store_arguments, lambda: surroundings.app.client, job.signature
        )
        self._has_warned = False
        self._has_warned_of_field = False
        self._has_warned_of_wait = False

    def by_name(self, batch_wait_max: timedelta) -> dict[str, Handler]:
        job, handlers = self._job, dict[str, Handler]()
        if job.run is not None:
            batch, run = job.batch, job.run
            handlers[job.name] = (
                self._build_batch_handler(run, batch, batch_wait_max)
                if batch
                else self._build_single_handler(run)
            )
        if job.on_failure is not None:
            handlers[job.failure_handler_name] = self._build_failure_handler(job.on_failure)
        elif job.run is not None and job.has_failure_handler:
            why = f"the job {job.name} declares one that is missing here: import its module"
            raise invalid_argument("on_failure", why)
        return handlers

    def _build_single_handler(self, run: Callable[..., Any]) -> Handler:
        def call(task: WorkerTask, transaction: object = None) -> Any:
            task.transaction = transaction
            exempt = self._job.options.get("exempt_waits", ())
            guard = StepGuard(task, exempt, self._warn_of_unknown_wait)
            if guard.is_open:
                return run_pass(task, guard)
            return _repeat_if_deferred(task, lambda: run_pass(task, guard))

        def run_pass(task: WorkerTask, guard: StepGuard) -> Any:
            name, signature = self._job.name, self._job.signature
            with self._reading(task) as payload:
                if self._job.digest is not None:
                    args, kwargs = signature.arrange_call((signature.decode_events(payload),), {})
                    this = JobRun(name, "digest", args, kwargs, task)
                else:
                    arguments = signature.decode_arguments(payload)
                    named = signature.flatten(arguments)
                    args, kwargs = signature.arrange_call(arguments.args, arguments.kwargs)
                    this = JobRun(name, "run", args, kwargs, task, named)
                    task._store_arguments = self._store_arguments
            is_final = functools.partial(forbids_retry, self._job.may_retry, task)
            plans = StepPlans(task, is_final, guard, has_once=self._store is not None)
            task._steps = StepRunner(task, self._app, plans)
            return self._invoker.invoke(run, this)

        def check(returned: object) -> object:
            check_starts(current_task())
            return self._job.signature.dump_result(returned)

        # The starts are checked inside the store's transaction, so a failed one rolls it back.
        checked = self._chain(call, check, like=run)
        if self._store is None:
            return self._chain(checked, to_content, like=run, is_outermost=True)
        once = dedupe(checked, self._store, scope=self._scope)
        return self._chain(once, to_content, like=once, is_outermost=True)

    def _build_batch_handler(
        self, run: Callable[..., Any], batch: Batch, wait_max: timedelta
    ) -> Handler:
        def read(task: WorkerTask) -> object:
            with self._reading(task) as payload:
                (item,) = self._job.signature.decode_arguments(payload).arguments.values()
            return item

        def call(items: list[object]) -> Any:
            args, kwargs = self._job.signature.arrange_call((items,), {})
            this = JobRun(self._job.name, "batch", args, kwargs, current_batch()[0])
            return self._invoker.invoke(run, this)

        def encode_outcome(task: WorkerTask, returned: object) -> object:
            if isinstance(returned, BaseException):
                self._invoker.judge(task, returned)
                return returned
            try:
                check_starts(task)
                if returned is None:
                    return None
                return to_content(self._job.signature.dump_result(returned))
            except Exception as error:
                return error

        def check(returned: object) -> object:
            tasks = current_batch()
            return list(
                map(encode_outcome, tasks, check_outcomes(returned, len(tasks)), strict=True)
            )

        handler = self._chain(call, check, like=run, is_outermost=True)
        return Batch(handler, size=batch.size, wait=min(batch.wait, wait_max), read=read)

    def _build_failure_handler(self, on_failure: Callable[..., Any]) -> Handler:
        def call(callback: WorkerTask) -> Any:
            return call_failure_handler(self._job, self._invoker, callback)

        return self._chain(
            call, lambda _: check_starts(current_task()), like=on_failure, is_outermost=True
        )

    def _chain(
        self,
        first: Callable[..., Any],
        then: Callable[[Any], object],
        *,
        like: Callable[..., Any],
        is_outermost: bool = False,
    ) -> Callable[..., Any]:
        """Composes `then(first(…))`. The result is a coroutine function if `like` is one.

        `is_outermost` marks the outermost function, which is the only one that `around` wraps.
        """

        async def finish(begin: Callable[[], Awaitable[Any]]) -> object:
            return then(await await_fully(self._around(begin) if is_outermost else begin()))

        async def coroutine(*given: Any) -> object:
            return await finish(lambda: first(*given))

        def plain(*given: Any) -> object:
            returned = first(*given)
            # A decorator can make a coroutine function look like a plain function.
            return finish(lambda: returned) if inspect.iscoroutine(returned) else then(returned)

        return coroutine if inspect.iscoroutinefunction(like) else plain

    @contextlib.contextmanager
    def _reading(self, task: WorkerTask) -> Iterator[bytes]:
        """Yields the input to decode. If it does not fit, the task is offered to other workers."""
        job = self._job
        if job.on_failure is not None and not self._has_warned:
            targets = (one.target.worker for one in task.record.callbacks if one.target)
            if not any(one and one.handler == job.failure_handler_name for one in targets):
                self._has_warned = True
                text = "task %s was enqueued without the failure handler of %s, which will not run"
                logger.warning(text, task.task_id, job.name)
        try:
            yield task._input
            self._check_form(task)
        except (InvalidPayload, UnknownField) as error:
            task._verdict = (error, "unreadable")
            raise

    def _warn_of_unknown_wait(self, task: WorkerTask, why: str) -> None:
        if not self._has_warned_of_wait:
            self._has_warned_of_wait = True
            text = "the job %s (%s) goes back to other workers: %s"
            logger.warning(text, self._job.name, task.task_id, why)

    def _check_form(self, task: WorkerTask) -> None:
        """Gives back a valid task if this version would ignore a part of it (CLIENT-35)."""
        job, form = self._job, task._assignment.comparable_form
        # The events of a digest may come from several versions, but the task names only one form.
        if not form or (form == job.signature.form.id and job.digest is None):
            return
        field = job.signature.find_ignored_field(task._input, is_digest=job.digest is not None)
        if field is not None and not task._assignment.may_ignore_fields:
            raise UnknownField(f"the job {job.name} has no argument {field} here")
        if field is not None and not self._has_warned_of_field:
            self._has_warned_of_field = True
            text = "the job %s (%s) runs without its argument %s, which no worker knows"
            logger.warning(text, job.name, task.task_id, field)


def _repeat_if_deferred(task: WorkerTask, run_pass: Callable[[], Any]) -> Any:
    """Runs a pass, and a second one if the first has deferred a step until it knew the job's waits.

    They share their guard, which the first has opened, so the second defers nothing.
    """

    def repeat() -> Any:
        task._starts = []
        return run_pass()

    async def finish(first: Awaitable[object]) -> object:
        try:
            return await first
        except StepDeferred:
            if not task._steps.plans.may_repeat_pass:
                raise
        return await repeat()

    try:
        returned = run_pass()
        return finish(returned) if inspect.iscoroutine(returned) else returned
    except StepDeferred:
        if not task._steps.plans.may_repeat_pass:
            raise
    return repeat()
