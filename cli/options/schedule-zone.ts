// Reads the dates of a command in the zone of the stored schedule that the command is about.

import type { MessageOutputs } from '#proto'
import { readDate, readMoment } from '#proto/read'
import type { SchedulerError } from '#sdk'
import { setCommandTimeZone } from '../input/times.ts'
import type { Session } from '../session/session.ts'

/**
 * If one of the texts is a date and the command has no `--time-zone`, makes the schedule's zone the
 * command's. `--from 2027-03-01` then begins with the schedule's own first of March.
 */
export async function adoptScheduleZone(
  session: Session,
  scheduleId: string,
  texts: readonly (string | undefined)[],
): Promise<void> {
  if (texts.some((text) => text !== undefined && readDate(text) !== undefined)) {
    await useStoredZone(session, scheduleId)
  }
}

/**
 * Does the same for every time without an offset in `schedule update`. That command cannot ask for
 * `--time-zone`, which would change the schedule's zone.
 */
export async function adoptZoneForUpdate(
  session: Session,
  scheduleId: string,
  texts: readonly unknown[],
): Promise<void> {
  const nowMs = Date.now()
  const lacksZone = (text: unknown): boolean =>
    typeof text === 'string' &&
    !readMoment(text, { nowMs }).ok &&
    readMoment(text, { nowMs, timeZone: 'UTC' }).ok
  if (texts.some(lacksZone)) await useStoredZone(session, scheduleId)
}

async function useStoredZone(session: Session, scheduleId: string): Promise<void> {
  if (session.parsed.opts()['timeZone'] !== undefined) return
  const schedule = await findSchedule(session, scheduleId)
  if (schedule !== undefined) setCommandTimeZone(schedule.spec?.timeZone || 'UTC')
}

export async function findSchedule(
  { call, namespace }: Session,
  scheduleId: string,
): Promise<MessageOutputs['Schedule'] | undefined> {
  try {
    return (await call('GetSchedule', { namespace, scheduleId })).schedule ?? undefined
  } catch (error) {
    // The command's own call reports a missing schedule, or creates it with --allow-missing.
    if ((error as Partial<SchedulerError>).code === 'SCHEDULE_NOT_FOUND') return undefined
    throw error
  }
}
