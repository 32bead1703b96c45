// Which runs of a schedule hold up its later occurrences because they wait for a retry.
// Owns: the sentences, with what to do about it.  Does not: decide about overlaps
// (machine/schedule-runs.ts).

import { toTimestamp } from '#engine/kernel/wire-time'
import { lifeOf, occurrenceKey, type ScheduleLife, splitKey, type TaskRecord } from '#machine'
import type { CallContext } from '../request/status.ts'
import type { Explanation } from '../tasks/task-explain.ts'
import type { ReadSchedule, ScheduleCalls } from './schedule-calls.ts'
import { iso } from './schedule-summary.ts'

/** Runs that are named: who has more of them has the same fault in all. */
const runsNamedMax = 5

const fates: Readonly<Record<ScheduleLife['policy']['overlap'], string>> = {
  SKIP: 'later occurrences are skipped',
  BUFFER_ONE: 'later occurrences wait, and only the newest is kept',
  BUFFER_ALL: 'later occurrences wait',
  CANCEL_OTHER: 'the next occurrence cancels it',
  TERMINATE_OTHER: 'the next occurrence ends it',
  ALLOW_ALL: 'later occurrences run beside it',
}

export async function heldUpBy(
  calls: ScheduleCalls,
  read: ReadSchedule,
  call: CallContext,
): Promise<Explanation[]> {
  const { key } = read.schedule
  const life = lifeOf(read.schedule)
  const { overlap, concurrentRunsMax } = life.policy
  if (overlap === 'ALLOW_ALL' || life.runningCount < concurrentRunsMax) return []
  const oldest = life.runs.slice(0, runsNamedMax)
  const tasks = await Promise.all(
    oldest.map((nominalMs) => calls.readTask(read, occurrenceKey(key, nominalMs), call)),
  )
  return tasks
    .filter((task) => task?.state === 'RETRYING')
    .map((task) => waits(task as TaskRecord, fates[overlap]))
}

function waits({ key, attemptCount, nextAttemptAtMs }: TaskRecord, fate: string): Explanation {
  const { id } = splitKey(key)
  const message =
    `run ${id} failed and waits for attempt ${attemptCount + 1} until ${iso(nextAttemptAtMs)}; ` +
    `until it is over ${fate}: "schedctl task run ${id}" tries it now, "schedctl task cancel ` +
    `${id}" gives it up; the overlap policy ALLOW_ALL lets runs stand beside each other`
  return { code: 'RUN_RETRYING', message, time: toTimestamp(nextAttemptAtMs) }
}
