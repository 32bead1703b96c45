# Generated from _async/job_schedules.py by `npm run generate`; do not edit.
"""Reads and writes the schedules that a program gives a job at run time.

All jobs of a namespace share the ids of schedules, so a schedule belongs to the job that its tasks
name as their handler.
"""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime

from schedd._sync.schedules import Schedules
from schedd._errors import SchedulerError, invalid_argument
from schedd._fields import ScheduleFields
from schedd._jobs.options import find_chosen_zone
from schedd._jobs.strictness import Strictness
from schedd._retries import escape_id
from schedd.models import Schedule

# Creating a schedule and starting its first run are two calls. This key in the schedule's metadata
# lets the next caller start the run if the creator died between them. It is also the run's request
# id, which each schedule remembers, so callers that race start only one run.
_FIRST_RUN = "schedd-first-run"


class JobSchedules:
    def __init__(
        self, schedules: Schedules, job: str, queue: str, strictness: Strictness
    ) -> None:
        self._schedules = schedules
        self._job = job
        self._queue = queue
        self._strictness = strictness

    def apply(self, schedule_id: str, fields: ScheduleFields, immediately: bool) -> None:
        # Other calls need no read, since the server refuses to replace another job's schedule.
        if immediately or self._strictness.is_strict:
            before = self._read_and_check_owner(schedule_id)
            if immediately and (before is None or _lacks_first_run(before)):
                fields = {**fields, "metadata": {_FIRST_RUN: "immediately"}}
        stored = self._schedules.apply(schedule_id, **fields)
        if _lacks_first_run(stored) and stored.state == "ACTIVE":
            self._schedules.trigger(schedule_id, request_id=_FIRST_RUN)

    def require_defaults(
        self, schedule_id: str, left_out: Mapping[str, tuple[str, str]]
    ) -> None:
        """Refuses a call that leaves out these options, unless it would not change them.

        A program may repeat the call for a stored schedule at each start. `left_out` has the
        default of each option, and the reason for a refusal.
        """
        stored = self._find(schedule_id)
        kept: dict[str, str] = {}
        if stored is not None and _find_handler(stored) == self._job:
            kept = {
                "overlap_policy": stored.overlap_policy,
                "catchup": stored.catchup.mode if stored.catchup else "ONCE",
                "time_zone": find_chosen_zone(stored.spec),
            }
        for name, (default, why) in left_out.items():
            if kept.get(name) != default:
                raise invalid_argument(name, why)

    def delete(self, schedule_id: str) -> list[str]:
        self._read_and_check_owner(schedule_id)
        path = self._schedules._path(schedule_id)
        fields = {"allowMissing": True, "jobId": self._job, "jobQueue": self._queue}
        try:
            answer = self._schedules._calls.write(path, fields, None, "DELETE")
        except SchedulerError as error:
            # A server of 0.12.0 does not check the owner, and names the field only in its words.
            if 'there is no parameter "job' not in error.message:
                raise
            self._schedules.delete(schedule_id, allow_missing=True)
            return []
        return [*answer.get("runningTaskIds", ())]

    def update(self, schedule_id: str, changes: ScheduleFields, has_input: bool) -> None:
        self._require_own(schedule_id)
        self._schedules.update(schedule_id, update_pending_tasks=has_input, **changes)

    def pause(self, schedule_id: str, reason: str | None, until: datetime | None) -> None:
        self._require_own(schedule_id)
        self._schedules.pause(schedule_id, reason=reason, until=until)

    def resume(self, schedule_id: str, catch_up: bool) -> None:
        self._require_own(schedule_id)
        self._schedules.resume(schedule_id, catch_up=catch_up)

    def list(self, application: str, known_queues: Sequence[str]) -> Iterator[Schedule]:
        queues = sorted({*known_queues, *self._read_queues(application=application)})
        for one in self._schedules.list(target=self._job, queues=queues):
            # The filter also matches a webhook's host or a broker connection with the job's name.
            if _find_handler(one) == self._job and "schedd/declared" not in one.labels:
                yield one

    def _read_queues(self, **where: str) -> Sequence[str]:
        """Asks for the job's queues, which include those that a deploy has moved it out of."""
        calls = self._schedules._calls
        path = calls.path(f"jobs/{escape_id('name', self._job)}/queues")
        answer = calls.read(path, where)
        return tuple(answer.get("queues", ()))

    def _require_own(self, schedule_id: str) -> None:
        schedule = self._schedules.get(schedule_id)
        if _find_handler(schedule) != self._job:
            raise invalid_argument("schedule_id", _describe_owner(schedule))
        queue = (schedule.task_template and schedule.task_template.queue) or "default"
        if queue == self._queue:
            return
        # Either a deploy has moved the job, or another application has a job of the same name.
        queues = self._read_queues(queue=queue)
        if queues and self._queue not in queues:
            why = f"the schedule {schedule_id} belongs to another application's job {self._job}"
            raise invalid_argument("schedule_id", why)

    def _find(self, schedule_id: str) -> Schedule | None:
        try:
            return self._schedules.get(schedule_id)
        except SchedulerError as error:
            if error.code != "SCHEDULE_NOT_FOUND":
                raise
            return None

    def _read_and_check_owner(self, schedule_id: str) -> Schedule | None:
        schedule = self._find(schedule_id)
        if schedule is not None and _find_handler(schedule) != self._job:
            why = _describe_owner(schedule)
            self._strictness.warn_or_refuse("FOREIGN_SCHEDULE", "schedule_id", why)
        return schedule


def _lacks_first_run(schedule: Schedule) -> bool:
    return _FIRST_RUN in schedule.metadata and not (schedule.stats and schedule.stats.run_count)


def _find_handler(schedule: Schedule) -> str:
    target = schedule.task_template.target if schedule.task_template else None
    return target.worker.handler if target and target.worker else ""


def _describe_owner(schedule: Schedule) -> str:
    handler = _find_handler(schedule)
    owner = f"the job {handler}" if handler else "no job"
    advice = "schedules() lists this job's own"
    return f"the schedule {schedule.schedule_id} belongs to {owner}; {advice}"
