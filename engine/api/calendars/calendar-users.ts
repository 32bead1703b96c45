// Which schedules use a calendar: without it their times would change under them.
// Owns: the question to all shards.  Does not: judge.

import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import type { ScheduleRecord } from '#machine'
import { schedulesThat } from '../request/schedule-users.ts'
import type { CallContext } from '../request/status.ts'
import type { ServiceContext } from '../tasks/task-service.ts'

/** Ids of schedules; with `isAll` every one, otherwise a few to name. */
export type CalendarUsers = (
  calendar: { readonly namespace: string; readonly id: string; readonly isAll: boolean },
  call: CallContext,
) => Promise<readonly string[]>

export function calendarUsers(
  context: Pick<ServiceContext, 'router' | 'clock' | 'shardCount'>,
): CalendarUsers {
  return ({ namespace, id, isAll }, call) => {
    const isUser = ({ spec }: ScheduleRecord): boolean =>
      (decodeSchedule(spec).message.spec?.calendars ?? []).some((use) => use.calendarId === id)
    return schedulesThat(context, { namespace, isUser, isAll }, call)
  }
}
