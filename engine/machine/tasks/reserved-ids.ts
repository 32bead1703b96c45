// Keeps the ids that callers choose apart from those that the server makes. A job may name a task
// after its own id, so both kinds can contain an `@`, and only a task's record tells what it is.
//   ID-1. A caller's task never takes the id of a run of an existing schedule, and never replaces a
//       run, a child, a callback, or a task with an ordering or dedupe key.
//
// The other ids of the server contain a hash of their origin, so a prefix cannot turn one into
// another. But `mail-` and a run of `daily` give the id of a run of `mail-daily`.

import type { Outcome } from '../command.ts'
import { isRuleActive } from '../level.ts'
import type { TaskRecord } from '../records/records.ts'
import { parseOccurrenceKey } from '../schedules/occurrence-name.ts'
import type { State } from '../state.ts'

const reserved: Outcome = { ok: false, code: 'ID_RESERVED', version: 0 }

/** Refuses the id of a run, whether that is stored or still to come. */
export function refuseIfRunId(
  state: State,
  key: string,
  existing: TaskRecord | undefined,
): Outcome | undefined {
  const scheduleKey = parseOccurrenceKey(key)
  if (scheduleKey === undefined || !isRuleActive(state, 'serverIdsAreProtected')) return undefined
  // A caller's task that is older than the schedule keeps its id, so `if_exists` applies to it.
  const isRun = existing ? existing.origin : state.schedules.read(scheduleKey)
  return isRun ? reserved : undefined
}

/** Refuses to replace a task whose place in a group, an order or an event comes with its id. */
export function refuseIfNamedByServer(state: State, task: TaskRecord): Outcome | undefined {
  if (!task.key.includes('@') || !isRuleActive(state, 'serverIdsAreProtected')) return undefined
  const { extra, definition } = task
  const hasPlace =
    extra?.family?.link || extra?.cause || extra?.reservation || definition.extra?.orderingKey
  return hasPlace ? reserved : undefined
}

/** Whether a caller's task, created before the schedule, has the key of one of its occurrences. */
export function isRunIdTaken(state: State, key: string): boolean {
  const task = state.tasks.read(key)
  return task !== undefined && !task.origin && isRuleActive(state, 'serverIdsAreProtected')
}
