// Answers ExplainTask for the id of an occurrence that has no record. ListOccurrences shows such
// ids: for the times of a pause, for those within a range of skips, and for remembered outcomes.

import { SchedulerError } from '#engine/kernel/errors'
import type { Output } from '#engine/kernel/wire-types'
import { idOf, parseOccurrenceKey } from '#machine'
import type { CallContext } from '../request/context.ts'
import type { Located } from '../request/shard-calls.ts'
import { readOccurrences } from './occurrence-list.ts'
import { explainTask } from './occurrence-words.ts'
import { occurrenceToWire } from './occurrences.ts'
import { type ScheduleContext, tryCompileTimes, tryReadSchedule } from './schedule-calls.ts'
import { explainTime, readSubject } from './time-explain.ts'

/** Returns undefined if the id is not that of an occurrence. Throws if nothing is known of it. */
export async function explainUnstoredRun(
  context: ScheduleContext,
  task: Located,
  call: CallContext,
): Promise<Output<'ExplainTaskResponse'> | undefined> {
  const key = parseOccurrenceKey(task.key)
  const atMs = key === undefined ? Number.NaN : parseBasicUtc(task.key.slice(key.length + 1))
  if (key === undefined || !(atMs >= 0)) return undefined
  // A schedule's runs lie in its shard.
  const name = { ...task, key, id: idOf(key) }
  const range = { fromMs: atMs, untilMs: atMs + 1 }
  const read = await tryReadSchedule(context, name, call)
  const times = read && tryCompileTimes(context, read.schedule)
  const subject = read && (await readSubject(context, { ...read, times }, range, call))
  // The ranges of skips that a deleted schedule has left can still be listed.
  const page =
    subject?.page ?? (await readOccurrences(context, { name, ...range, pageSize: 1 }, call))
  const [found] = page.occurrences
  const leftOver = found?.task ? [explainTask(found.task)] : []
  const explanations = subject ? explainTime(subject, atMs) : leftOver
  if (found !== undefined) {
    const view = { shard: name.shard, clockMs: page.clockMs, full: false }
    return { task: occurrenceToWire(key, found, view), explanations }
  }
  const why = explanations.map(({ message }) => message).join('; ') || 'it had no occurrence'
  const message = subject
    ? `there is no task ${task.key}; as for schedule ${name.id} at that time, ${why}`
    : `there is no task ${task.key}, and no schedule ${name.id} that could remember it`
  throw new SchedulerError('TASK_NOT_FOUND', message, { metadata: { task: task.key } })
}

/** Parses the `20271224T180000.000Z` with which the text begins. Returns NaN if it is no time. */
function parseBasicUtc(text: string): number {
  const extended = text.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)([\d.]+Z).*/, '$1-$2-$3T$4:$5:$6')
  const timeMs = Date.parse(extended)
  return new Date(timeMs).toJSON() === extended ? timeMs : Number.NaN
}
