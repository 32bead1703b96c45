# Generated from _async/schedules.py by `npm run generate`; do not edit.
"""Implements `client.schedules`. A schedule creates a task at each of its times."""

import builtins
from collections.abc import Iterator, Mapping, Sequence
from datetime import date, datetime
from typing import Unpack

from schedd._sync.batches import Batches
from schedd._sync.calls import Calls, new_request_id, view
from schedd._batch import build_schedule_items
from schedd._errors import SchedulerError
from schedd._fields import DEFINITION_MASK, Overrides, ScheduleFields, TimeFields
from schedd._inputs import (
    build_update_mask,
    check_kept_dates,
    encode_overrides,
    encode_schedule,
    encode_spec,
    list_unnamed_timing,
    plan_timing_change,
)
from schedd._results import CreatedSchedule, ScheduleBatchResult
from schedd._retries import Call, escape_id
from schedd._wire import Json, decode, encode, encode_fields
from schedd._zero_limits import check_limit
from schedd.models import (
    Explanation,
    MatchingTime,
    Operation,
    OverlapPolicy,
    Schedule,
    ScheduleFilter,
    Task,
    TaskState,
)


class Schedules:
    """The calls for schedules. `request_id` and `etag` work as they do in `client.tasks`."""

    def __init__(self, calls: Calls) -> None:
        self._calls = calls

    def create(
        self,
        schedule_id: str | None = None,
        *,
        allow_existing: bool = False,
        request_id: str | None = None,
        **fields: Unpack[ScheduleFields],
    ) -> CreatedSchedule:
        """Creates a schedule. With `allow_existing`, an identical existing one is not an error."""
        schedule = {**encode_schedule(fields), "scheduleId": schedule_id}
        body = {"schedule": schedule, "allowExisting": allow_existing}
        answer = self._calls.write(self._calls.path("schedules"), body, request_id)
        created = answer.get("schedule")
        return decode(CreatedSchedule, created and {**created, "existing": answer.get("existing")})

    def create_many(
        self,
        schedules: Mapping[str, ScheduleFields],
        *,
        allow_existing: bool = False,
        request_id: str | None = None,
    ) -> builtins.list[ScheduleBatchResult]:
        """Creates any number of schedules, keyed by id. It works like `tasks.create_many`."""
        request_id = request_id or new_request_id()
        items = build_schedule_items(schedules, request_id)
        batches = Batches(self._calls, "schedule", {"allowExisting": allow_existing})
        batches.create(items, request_id)
        return [ScheduleBatchResult(item.id, item.existing, item.error) for item in items]

    def get(self, schedule_id: str) -> Schedule:
        """Returns the schedule with its next run times."""
        return decode(Schedule, (self._calls.read(self._path(schedule_id))).get("schedule"))

    def list(
        self, *, full: bool = False, page_size: int = 100, **where: Unpack[ScheduleFilter]
    ) -> Iterator[Schedule]:
        """Yields all matching schedules, page by page. `full` includes payloads."""
        fields = {"filter": encode_fields(ScheduleFilter, where), "view": view(full)}
        path = self._calls.path("schedules")
        return self._calls.items(path, {**fields, "pageSize": page_size}, "schedules", Schedule)

    def apply(
        self,
        schedule_id: str,
        *,
        update_pending_tasks: bool = False,
        request_id: str | None = None,
        **fields: Unpack[ScheduleFields],
    ) -> Schedule:
        """Creates the schedule, or replaces its whole definition. Omitted fields are cleared.

        A paused schedule stays paused. It is safe for every instance of an application to call this
        at startup.
        """
        body = {
            "schedule": encode_schedule(fields),
            "updateMask": DEFINITION_MASK,
            "allowMissing": True,
            "updatePendingTasks": update_pending_tasks,
        }
        answer = self._calls.write(self._path(schedule_id), body, request_id, "PATCH")
        return decode(Schedule, answer.get("schedule"))

    def update(
        self,
        schedule_id: str,
        *,
        allow_missing: bool = False,
        update_pending_tasks: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
        **changes: Unpack[ScheduleFields],
    ) -> Schedule:
        """Changes the given fields, also inside `task` and policies. None clears a field.

        A new `cron`, `every` or `rrule` replaces the schedule's timing. If that combines several
        kinds, give each of them, or [] to remove it. `allow_missing` creates the schedule.
        """
        schedule = encode_schedule(changes)
        spec = schedule.get("spec", {})
        may_miss_dates = "exclude_times" in changes and "exclude_dates" not in changes
        if may_miss_dates or list_unnamed_timing(spec):
            stored = self._find(schedule_id)
            if may_miss_dates:
                check_kept_dates(stored.get("spec", {}), spec.get("excludeDates", ()))
            spec |= dict.fromkeys(plan_timing_change(stored, spec))
        body = {
            "schedule": {**schedule, "etag": etag},
            "updateMask": build_update_mask(schedule),
            "allowMissing": allow_missing,
            "updatePendingTasks": update_pending_tasks,
        }
        answer = self._calls.write(self._path(schedule_id), body, request_id, "PATCH")
        return decode(Schedule, answer.get("schedule"))

    def delete(
        self,
        schedule_id: str,
        *,
        cancel_tasks: bool = False,
        allow_missing: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> None:
        """Deletes the schedule. `cancel_tasks` also cancels its unfinished and failed runs."""
        fields = {"cancelTasks": cancel_tasks, "allowMissing": allow_missing, "etag": etag}
        self._calls.write(self._path(schedule_id), fields, request_id, "DELETE")

    def pause(
        self,
        schedule_id: str,
        *,
        reason: str | None = None,
        until: datetime | None = None,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> Schedule:
        """Pauses the schedule. Its runs are skipped until `resume` or `until`."""
        body = {"reason": reason, "until": encode(datetime, until, "until"), "etag": etag}
        answer = self._post_action(schedule_id, "pause", body, request_id)
        return decode(Schedule, answer.get("schedule"))

    def resume(
        self,
        schedule_id: str,
        *,
        catch_up: bool = False,
        etag: str | None = None,
        request_id: str | None = None,
    ) -> Schedule:
        """Ends a pause. With `catch_up`, the catch-up policy applies to the runs of the pause."""
        body = {"catchUp": catch_up, "etag": etag}
        answer = self._post_action(schedule_id, "resume", body, request_id)
        return decode(Schedule, answer.get("schedule"))

    def trigger(
        self, schedule_id: str, *, request_id: str | None = None, **overrides: Unpack[Overrides]
    ) -> Task:
        """Starts an extra run now, and returns its task."""
        body = {"overrides": encode_overrides(overrides)}
        return decode(
            Task, (self._post_action(schedule_id, "trigger", body, request_id)).get("task")
        )

    def backfill(
        self,
        schedule_id: str,
        *,
        from_: datetime,
        until: datetime,
        force: bool = False,
        dry_run: bool = False,
        overlap_policy: OverlapPolicy | None = None,
        newest_first: bool = False,
        max_affected: int | None = None,
        per_second: float | None = None,
        request_id: str | None = None,
        **overrides: Unpack[Overrides],
    ) -> Operation:
        """Runs the missed occurrences from `from_` up to `until`, and none that has run.

        If it cannot tell whether a time has run, the call or its operation fails with
        `BACKFILL_REFUSED` before anything runs. With `force`, such times run too.
        """
        body = {
            "startTime": encode(datetime, from_, "from_"),
            "endTime": encode(datetime, until, "until"),
            "force": force or None,
            "dryRun": dry_run,
            "overlapPolicy": encode(OverlapPolicy, overlap_policy, "overlap_policy"),
            "newestFirst": newest_first,
            "maxAffected": check_limit("max_affected", max_affected),
            "maxPerSecond": check_limit("per_second", per_second),
            "overrides": encode_overrides(overrides),
        }
        answer = self._post_action(schedule_id, "backfill", body, request_id)
        return decode(Operation, answer.get("operation"))

    def occurrences(
        self,
        schedule_id: str,
        *,
        states: Sequence[TaskState] = (),
        from_: datetime | None = None,
        until: datetime | None = None,
        full: bool = False,
    ) -> Iterator[Task]:
        """Yields the runs and skipped occurrences from `from_` to before `until`, newest first.

        The schedule remembers its newest 400 outcomes after their tasks are gone. Those have
        `remembered` set, and no payload or result. `explain` says if a time is older.
        """
        fields = {
            "states": encode(Sequence[TaskState], states, "states"),
            "nominalTime": {
                "from": encode(datetime, from_, "from_"),
                "until": encode(datetime, until, "until"),
            },
            "view": view(full),
        }
        return self._calls.items(f"{self._path(schedule_id)}/occurrences", fields, "tasks", Task)

    def explain(
        self,
        schedule_id: str,
        *,
        at: datetime | date | str | None = None,
        time_zone: str | None = None,
    ) -> builtins.list[Explanation]:
        """Says why the schedule did or did not run `at` a time, or else describes its state.

        `at` can also be a day, or a month such as "2027-03". Those are taken in `time_zone`, which
        is the schedule's by default.
        """
        body = {"scheduleId": schedule_id, "periodTimeZone": encode(str, time_zone, "time_zone")}
        if at and isinstance(at, (date, str)) and not isinstance(at, datetime):
            body["period"] = str(at)
        else:
            body["atTime"] = encode(datetime, at, "at")
        answer = self._calls.call(Call("POST", self._calls.path("schedules:explain"), body))
        return [decode(Explanation, one) for one in answer.get("explanations", ())]

    def preview(
        self, *, count: int = 10, after: datetime | None = None, **times: Unpack[TimeFields]
    ) -> builtins.list[MatchingTime]:
        """Returns when a schedule with these `times` would run, starting now or at `after`."""
        start = encode(datetime, after, "after")
        body = {"spec": encode_spec(times), "count": count, "startTime": start}
        path = self._calls.path("schedules:matchingTimes")
        answer = self._calls.call(Call("POST", path, body))
        return [decode(MatchingTime, one) for one in answer.get("times", ())]

    def _find(self, schedule_id: str) -> Json:
        """Returns {} for a missing schedule, which an update reports or creates."""
        try:
            answer = self._calls.read(self._path(schedule_id))
        except SchedulerError as error:
            if error.code != "SCHEDULE_NOT_FOUND":
                raise
            return {}
        schedule: Json = answer.get("schedule", {})
        return schedule

    def _path(self, schedule_id: str) -> str:
        return self._calls.path(f"schedules/{escape_id('schedule_id', schedule_id)}")

    def _post_action(self, name: str, verb: str, body: Json, request_id: str | None) -> Json:
        return self._calls.write(f"{self._path(name)}:{verb}", body, request_id)
