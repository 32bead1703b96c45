// Says how many tasks a change to schedules affects, before the change is made.

import type { RequestOf } from '#sdk'
import { announce, type Count, countTasks } from './bulk.ts'
import type { ScheduleFilter } from './schedule-filter.ts'
import type { Session } from '../session/session.ts'
import { cancellableStates } from './task-filter.ts'

/** Each schedule costs a call, so beyond this many the count is a lower bound. */
const countedSchedulesMax = 100

export async function announceCancelledTasks(
  session: Session,
  selection: readonly string[] | ScheduleFilter,
): Promise<void> {
  const words = { verb: 'cancels', dryVerb: 'would cancel', noun: 'task' }
  await announce(session, words, async () => {
    const ids =
      'length' in selection ? [...new Set(selection)] : await listScheduleIds(session, selection)
    const total: Count = { count: 0, lowerBound: ids.length > countedSchedulesMax }
    for (const scheduleId of ids.slice(0, countedSchedulesMax)) {
      const { count, lowerBound } = await countTasks(session, { scheduleId }, cancellableStates)
      total.count += count
      total.lowerBound ||= lowerBound
    }
    return total
  })
}

/** Lists the ids of the matching schedules, and stops once it has more than will be counted. */
async function listScheduleIds(
  { call, namespace }: Session,
  filter: ScheduleFilter,
): Promise<string[]> {
  const ids: string[] = []
  const pageSize = countedSchedulesMax + 1
  let pageToken = ''
  do {
    const page = await call('ListSchedules', { namespace, filter, pageSize, pageToken })
    ids.push(...page.schedules.map(({ scheduleId }) => scheduleId))
    pageToken = page.nextPageToken
  } while (pageToken !== '' && ids.length < pageSize)
  return ids
}

export async function announceUpdatedTasks(session: Session, scheduleId: string): Promise<void> {
  await announce(session, { verb: 'updates', dryVerb: 'would update', noun: 'task' }, () =>
    countTasks(session, { scheduleId }, ['PENDING', 'READY', 'RETRYING']),
  )
}

/**
 * Prints how many occurrences a backfill will run. Returns whether its dry run has shown that the
 * backfill will be accepted.
 */
export async function announceBackfill(
  session: Session,
  request: RequestOf<'BackfillSchedule'>,
): Promise<boolean> {
  let isAccepted = false
  await announce(session, { verb: 'runs', noun: 'occurrence' }, async () => {
    // This call must not use --request-id, or the real backfill would be taken for a repeat of it.
    const { operation } = await session.call('BackfillSchedule', { ...request, dryRun: true })
    if (operation?.state !== 'OPERATION_STATE_SUCCEEDED') {
      throw new Error(operation?.error?.message ?? 'the dry run has not finished')
    }
    const { apiLimits } = await import('#proto')
    const count = Number(operation.succeededCount)
    isAccepted = count <= (Number(request.maxAffected) || apiLimits.backfillCountDefault)
    return { count }
  })
  return isAccepted
}
