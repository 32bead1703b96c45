"""Reads and writes the schedules that a program gives a job at run time.

All jobs of a namespace share the ids of schedules, so a schedule belongs to the job that its tasks
name as their handler.
"""

from collections.abc import AsyncIterator, Sequence

from schedd._async.schedules import AsyncSchedules
from schedd._errors import SchedulerError
from schedd._fields import ScheduleFields
from schedd._jobs.strictness import Strictness
from schedd._retries import escape_id
from schedd.models import Schedule

# Creating a schedule and starting its first run are two calls. This key in the schedule's metadata
# lets the next caller start the run if the creator died between them. It is also the run's request
# id, which each schedule remembers, so callers that race start only one run.
_FIRST_RUN = "schedd-first-run"


class AsyncJobSchedules:
    def __init__(self, schedules: AsyncSchedules, job: str, strictness: Strictness) -> None:
        self._schedules = schedules
        self._job = job
        self._strictness = strictness

    async def apply(self, schedule_id: str, fields: ScheduleFields, immediately: bool) -> None:
        # Other calls need no read, since the server warns when a schedule changes its job.
        if immediately or self._strictness.is_strict:
            before = await self._read_and_check_owner(schedule_id)
            if immediately and (before is None or _lacks_first_run(before)):
                fields = {**fields, "metadata": {_FIRST_RUN: "immediately"}}
        stored = await self._schedules.apply(schedule_id, **fields)
        if _lacks_first_run(stored) and stored.state == "ACTIVE":
            await self._schedules.trigger(schedule_id, request_id=_FIRST_RUN)

    async def delete(self, schedule_id: str) -> None:
        await self._read_and_check_owner(schedule_id)
        await self._schedules.delete(schedule_id, allow_missing=True)

    async def list(self, application: str, known_queues: Sequence[str]) -> AsyncIterator[Schedule]:
        queues = sorted({*known_queues, *await self._read_queues(application)})
        async for one in self._schedules.list(target=self._job, queues=queues):
            # The filter also matches a webhook's host or a broker connection with the job's name.
            if _find_handler(one) == self._job and "schedd/declared" not in one.labels:
                yield one

    async def _read_queues(self, application: str) -> Sequence[str]:
        """Asks for the job's queues, which include those that a deploy has moved it out of."""
        calls = self._schedules._calls
        path = calls.path(f"jobs/{escape_id('name', self._job)}/queues")
        answer = await calls.read(path, {"application": application})
        return tuple(answer.get("queues", ()))

    async def _read_and_check_owner(self, schedule_id: str) -> Schedule | None:
        try:
            schedule = await self._schedules.get(schedule_id)
        except SchedulerError as error:
            if error.code != "SCHEDULE_NOT_FOUND":
                raise
            return None
        handler = _find_handler(schedule)
        if handler != self._job:
            owner = f"the job {handler}" if handler else "no job"
            why = f"the schedule {schedule_id} belongs to {owner}; schedules() lists this job's own"
            self._strictness.warn_or_refuse("FOREIGN_SCHEDULE", "schedule_id", why)
        return schedule


def _lacks_first_run(schedule: Schedule) -> bool:
    return _FIRST_RUN in schedule.metadata and not (schedule.stats and schedule.stats.run_count)


def _find_handler(schedule: Schedule) -> str:
    target = schedule.task_template.target if schedule.task_template else None
    return target.worker.handler if target and target.worker else ""
