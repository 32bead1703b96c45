// Summarizes tasks for display: counts grouped into tiles, and the order of a list. Pure.

import type { Message, Task, TaskState } from './messages.ts'

export interface StateTile {
  readonly name: string
  readonly states: readonly string[]
  readonly amount: number
  /** Applies only if the amount is above 0. */
  readonly tone: string
}

const groups: readonly (readonly [name: string, states: readonly string[], tone: string])[] = [
  ['pending', ['PENDING'], ''],
  ['due and waiting', ['READY'], 'busy'],
  ['in flight', ['CLAIMED', 'RUNNING'], 'busy'],
  ['retrying', ['RETRYING'], 'warn'],
  ['dead letters', ['FAILED'], 'bad'],
  ['completed', ['COMPLETED'], 'good'],
]

export function stateTiles(counts: readonly Message<'TaskStateCount'>[]): StateTile[] {
  const of = (state: string): number =>
    Number(counts.find((each) => each.state === stateNamed(state))?.count ?? 0)
  return groups.map(([name, states, tone]) => {
    return { name, states, tone, amount: states.reduce((sum, state) => sum + of(state), 0) }
  })
}

/** `READY` as the API names it. */
export function stateNamed(name: string): TaskState {
  return `TASK_STATE_${name}` as TaskState
}

/** Upcoming tasks, soonest first; then finished tasks, latest first. */
export function nextFirst(tasks: readonly Task[]): Task[] {
  return tasks.toSorted((a, b) => rankOf(a) - rankOf(b))
}

function rankOf({ endTime, nextAttemptTime, scheduleTime }: Task): number {
  // Later than any task can be due.
  if (endTime !== undefined) return 2 ** 52 - Date.parse(endTime)
  return Date.parse(nextAttemptTime ?? scheduleTime ?? '') || 0
}
