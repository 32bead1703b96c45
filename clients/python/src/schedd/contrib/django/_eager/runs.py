"""Takes a task from its creation to its end: its members, its attempts and its failure handler."""

import base64
import json
from collections.abc import Callable
from dataclasses import replace

from schedd import App, RetryAfter
from schedd._jobs.input_form import CONTENT_TYPE_PREFIX, JSON
from schedd._wire import Json, decode, without_unset
from schedd._worker.options import FAILURE_SUFFIX
from schedd._worker.task import Assignment, WorkerTask
from schedd.contrib.django._eager.attempts import run_eagerly
from schedd.contrib.django._eager.records import Members, Record, format_now
from schedd.contrib.django._eager.steps import count_ended_steps, fail_retrying_steps, sort_steps
from schedd.models import InFlightAttempt, JobStep, RetryPolicy, Task

# Retries and snoozes do not wait, so a job that waits for a later time would never end.
RUNS_MAX = 100


class Run:
    """Runs tasks one after another. `errors` collects the exceptions that have ended one."""

    def __init__(self, app: App, store: Callable[[Json], Record]) -> None:
        self.errors: list[Exception] = []
        self._app = app
        self._store = store
        self._handlers = app._build_handlers()

    def finish(self, record: Record) -> None:
        if record.has_ended:
            return
        reason = self._wait_for(record, record.awaited) or self._attempt_until_ended(record)
        if reason == "SUCCEEDED":
            reason = self._wait_for(record, record.started) or reason
        else:
            # In a cluster too, the jobs that a failed job has started run all the same.
            self._finish_all(record.started)
        record.end(reason)
        self.errors += record.enqueued_errors
        if reason != "SUCCEEDED":
            self._call_failure_handler(record)

    def _finish_all(self, members: Members | None) -> None:
        for member in members.by_name.values() if members else ():
            self.finish(member)

    def _wait_for(self, record: Record, members: Members | None) -> str | None:
        """Runs the members. If too many of them fail, it returns the reason for the task's end."""
        self._finish_all(members)
        if members is None or members.is_tolerable():
            return None
        first = members.list_failures()[0]
        message = first.task["lastError"]["message"]
        if first.task["endReason"] != "END_REASON_DEPENDENCY_FAILED":
            message = f"the step {first.handler} failed: {message}"
        record.task["lastError"] = {"message": message}
        return "DEPENDENCY_FAILED"

    def _attempt_until_ended(self, record: Record) -> str:
        attempts_max = self._find_attempts_max(record)
        run = uncounted = 0
        while (run := run + 1) <= RUNS_MAX:
            number, ended_count = len(record.attempts) + 1, count_ended_steps(record)
            # Without a stated number, an attempt is the last unless the job asks for another.
            is_last = number - uncounted >= (attempts_max or 1) or run == RUNS_MAX
            task = self._begin_attempt(record, number, is_last)
            task._has_one_attempt = (attempts_max or 1) == 1
            handler = self._handlers[record.handler]
            outcome, error = run_eagerly(handler, self._app._fetch_input, task)
            del record.task["inFlightAttempt"]
            if count_ended_steps(record) > ended_count:
                # Each step gets all the attempts (STEP-2).
                run, uncounted, is_last = 1, number - 1, task._has_one_attempt
            if outcome.verb == "snooze":
                continue
            fields = without_unset(outcome.fields)
            record.attempts.append({"attemptNumber": number, "error": fields.get("failed")})
            record.task.update(result=fields.get("completed"), lastError=fields.get("failed"))
            if outcome.verb == "complete":
                return "SUCCEEDED"
            asks_for_more = attempts_max is None and isinstance(error, RetryAfter)
            is_permanent = fields["failed"].get("permanent")
            if is_permanent or (is_last and not asks_for_more):
                if fail_retrying_steps(record):
                    run, uncounted = 0, number
                    continue
                self.errors += [error] if error else []
                return "PERMANENT_ERROR" if is_permanent else "MAX_ATTEMPTS"
        message = f"the job {record.handler} still asks to run later after {RUNS_MAX} eager runs"
        record.task["lastError"] = {"message": message}
        self.errors.append(RuntimeError(message))
        return "MAX_ATTEMPTS"

    def _begin_attempt(self, record: Record, number: int, is_last: bool) -> WorkerTask:
        attempt = {"attemptNumber": number, "leaseToken": number}
        record.task.setdefault("startTime", format_now())
        record.task.update(state="TASK_STATE_RUNNING", attemptCount=number, inFlightAttempt=attempt)
        task = decode(Task, record.to_json())
        if task.content_type.startswith(CONTENT_TYPE_PREFIX):
            task = replace(task, content_type=JSON)
        sort_steps(record)
        flight, key = decode(InFlightAttempt, attempt), record.task_id
        steps = [decode(JobStep, one) for one in record.steps.values()]
        scope = f"{key} {task.create_time}"
        assignment = Assignment(
            task, flight, key, is_last, steps=steps, step_scope=scope, accepts_step_sequence=True
        )
        return WorkerTask(assignment)

    def _find_attempts_max(self, record: Record) -> int | None:
        """Returns the number of attempts that the task or its queue states, if one does."""
        task = decode(Task, record.task)
        if task.delivery_guarantee == "AT_MOST_ONCE":
            return 1
        of_queue = self._app._queues.get(task.queue, {}).get("retry")
        for policy in (task.retry_policy or RetryPolicy(), of_queue or RetryPolicy()):
            if policy.max_attempts < 0:
                return None
            if policy.max_attempts or policy.waits:
                return policy.max_attempts or len(policy.waits) + 1
        return None

    def _call_failure_handler(self, failed: Record) -> None:
        handler = failed.handler + FAILURE_SUFFIX
        if handler not in self._handlers:
            return
        event = {
            "task": failed.to_json(),
            "attempt": failed.attempts[-1] if failed.attempts else {},
        }
        task = {
            "target": {"worker": {"handler": handler}},
            "queue": failed.task["queue"],
            "labels": failed.task.get("labels"),
            "payload": base64.b64encode(json.dumps(event).encode()).decode(),
            "contentType": "application/json",
        }
        callback = self._store(task)
        # The handler reads the members of the failed task, but does not depend on their success.
        has_succeeded = failed.task.get("result") is not None
        members = failed.started if has_succeeded else failed.awaited
        callback.awaited = members and Members(members.by_name, tolerated_failures=-1)
        self.finish(callback)
