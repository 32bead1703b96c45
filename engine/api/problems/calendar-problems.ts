// Finds the entries of the problem list for calendars that are in use and run out of dates. No
// index lists a calendar's users, so schedules are scanned, but only for a calendar near its end.

import {
  type CalendarEnd,
  describeCalendarEnd,
  findNearEnd,
  outlastsCalendar,
} from '#engine/catalog/calendar-end'
import type { ResourceView } from '#engine/catalog/resource-view'
import { decodeSchedule } from '#engine/shard/codec/schedule-spec'
import { idOf, joinKey, lifeOf, type ScheduleRecord } from '#machine'
import type { ShardContext } from '../request/context.ts'
import { findMatchingSchedules } from '../request/schedule-users.ts'
import type { Problem } from './problem.ts'
import { ignoreSchedulerError } from './survey.ts'

/** Maps a calendar's key to one schedule that uses it, or to '' if the scan did not finish. */
export type CalendarUsers = ReadonlyMap<string, string>

/** The problem list waits at most this long for all scans together. */
const scanMsMax = 2_000

const keyOf = ({ calendar }: CalendarEnd): string =>
  joinKey(calendar.namespace, calendar.calendarId)

export function listEndingCalendars(view: ResourceView, nowMs: number): CalendarEnd[] {
  return view.everyCalendar().flatMap(({ message }) => findNearEnd(message, nowMs) ?? [])
}

export async function findCalendarUsers(
  context: ShardContext,
  ends: readonly CalendarEnd[],
): Promise<CalendarUsers> {
  const users = new Map<string, string>()
  const byNamespace = Map.groupBy(ends, ({ calendar }) => calendar.namespace)
  const scans = [...byNamespace].map(async ([namespace, own]) => {
    const unseen = new Set(own)
    // One scan serves all calendars. It stops at its first matches, so report a match only when
    // each calendar has a user.
    const isUser = (schedule: ScheduleRecord): boolean => {
      if (lifeOf(schedule).isExhausted) return false
      const { spec } = decodeSchedule(schedule.spec).message
      for (const end of unseen) {
        if (!outlastsCalendar(spec, end)) continue
        users.set(keyOf(end), idOf(schedule.key))
        unseen.delete(end)
      }
      return unseen.size === 0
    }
    const scan = findMatchingSchedules(context, { namespace, isUser }, { timeoutMs: scanMsMax })
    const isFinished = (await scan.catch(ignoreSchedulerError)) !== undefined
    if (!isFinished) for (const end of unseen) users.set(keyOf(end), '')
  })
  await Promise.all(scans)
  return users
}

export function findCalendarProblems(
  ends: readonly CalendarEnd[],
  users: CalendarUsers,
  nowMs: number,
): Problem[] {
  return ends.flatMap((end): Problem[] => {
    const user = users.get(keyOf(end))
    if (user === undefined) return []
    const { namespace, calendarId: subject, icsUrl } = end.calendar
    const fix = icsUrl === '' ? 'Add the next dates' : 'Give it a feed with the next dates'
    const words = () => ({
      title: describeCalendarEnd(end, nowMs),
      detail:
        user === '' ? 'Schedules may still use it.' : `Schedules such as ${user} still use it.`,
      remedy: `${fix}. If no more will come, remove the past ones.`,
      command: `calendar get ${subject}`,
    })
    const id = `calendar-ending/${subject}`
    return [
      {
        namespace,
        id,
        kind: 'CALENDAR_ENDING',
        severity: 'WARNING',
        subjectKind: 'calendar',
        subject,
        count: 0,
        words,
      },
    ]
  })
}
