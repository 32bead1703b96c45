// Records what a log entry did to tasks, as input for metrics. No state depends on these
// measurements, and unlike events they are neither stored nor sent. They are taken at the moment of
// the change, because a record loses its due time when a lease is granted, and keeps no trace of an
// attempt that was snoozed or never sent.

import type { Lease, SkipReason, TaskDefinition, TaskRecord } from '../records/records.ts'
import { type AttemptOutcome, type TaskState, taskStates } from '../records/states.ts'

/** Why nobody knew the outcome of an attempt that was then repeated. */
export const repeatCauses = ['NODE_LOST', 'WORKER_LOST', 'TIMED_OUT', 'CONNECTION_LOST'] as const
export type RepeatCause = (typeof repeatCauses)[number]

export type Measurement = { readonly key: string; readonly queue: string } & (
  | { readonly type: 'created' }
  | { readonly type: 'skipped'; readonly reason: SkipReason; readonly count: number }
  | { readonly type: 'started'; readonly delayMs: number }
  | { readonly type: 'repeated'; readonly cause: RepeatCause }
  | { readonly type: 'released'; readonly outcome: AttemptOutcome }
  | {
      readonly type: 'attempted'
      readonly outcome: AttemptOutcome
      readonly durationMs: number
      readonly endedAtMs: number
      readonly error: string
      readonly isRetried: boolean
      /** The task's definition, from which metrics read the target. */
      readonly definition: Pick<TaskDefinition, 'spec'>
    }
  | {
      readonly type: 'finished'
      readonly state: TaskState
      /** The worker's handler, which names the job towards whose figures this end counts. */
      readonly handler: string | undefined
      /** How long a job's last attempt took, if there was one. */
      readonly durationMs: number | undefined
    }
)

interface Sink {
  readonly measurements: Measurement[]
}

type Before = Pick<TaskRecord, 'state' | 'attempts' | 'lease' | 'nextAttemptAtMs' | 'extra'>

export function measureCreated({ measurements }: Sink, task: TaskRecord): void {
  const { key } = task
  const { queue } = task.definition
  const run = task.origin?.run
  if (task.state !== 'SKIPPED') measurements.push({ key, queue, type: 'created' })
  else if (run !== undefined) {
    // One SKIPPED record can cover a whole range of occurrences (SCHEDULE-2).
    const count = run.missedCount + 1
    measurements.push({ key, queue, type: 'skipped', reason: run.skipReason, count })
  }
}

export function measureChanged({ measurements }: Sink, task: TaskRecord, was: Before): void {
  const { key, lease, state } = task
  if (state === was.state) return
  const { queue } = task.definition
  if (was.lease === undefined && lease !== undefined) {
    // If a task was already overdue when it was created, its delay counts from its creation.
    const delayMs = lease.grantedAtMs - Math.max(was.nextAttemptAtMs, task.createdAtMs)
    measurements.push({ key, queue, type: 'started', delayMs: Math.max(0, delayMs) })
    const cause = lease.attempt > 1 ? findRepeatCause(was) : undefined
    if (cause !== undefined) measurements.push({ key, queue, type: 'repeated', cause })
  }
  if (was.lease !== undefined && !taskStates[state].isLeased) {
    measurements.push(measureAttemptEnd(task, was, was.lease))
  }
  // The end of a dead letter was counted when it failed (DEAD-2).
  if (taskStates[state].isTerminal && !taskStates[was.state].isTerminal) {
    // A job that never ran because an earlier one failed must not raise its own failure rate.
    const isBlameless = task.endReason === 'DEPENDENCY_FAILED' && task.attempts.length === 0
    const handler = isBlameless ? undefined : task.definition.extra?.handler
    const last = handler === undefined ? undefined : task.attempts.at(-1)
    const durationMs = last && Math.max(0, last.endedAtMs - last.startedAtMs)
    measurements.push({ key, queue, type: 'finished', state, handler, durationMs })
  }
}

function findRepeatCause({ attempts, extra, nextAttemptAtMs }: Before): RepeatCause | undefined {
  // The previous attempt snoozed the task, so this one is not a repeat. A snooze leaves no attempt
  // record, which means that the last record belongs to an even earlier attempt.
  if (extra?.agesFromMs === nextAttemptAtMs) return undefined
  const { outcome, worker } = attempts.at(-1) ?? {}
  if (outcome === 'TIMED_OUT') return outcome
  if (outcome !== 'LEASE_EXPIRED' && outcome !== 'BROKEN_OFF') return undefined
  if (worker !== undefined) return 'WORKER_LOST'
  return outcome === 'LEASE_EXPIRED' ? 'NODE_LOST' : 'CONNECTION_LOST'
}

function measureAttemptEnd(task: TaskRecord, was: Before, lease: Lease): Measurement {
  const { key } = task
  const { queue } = task.definition
  const attempt = task.attempts === was.attempts ? undefined : task.attempts.at(-1)
  if (attempt === undefined) {
    const isSnoozed = (task.extra?.snoozeCount ?? 0) > (was.extra?.snoozeCount ?? 0)
    return { key, queue, type: 'released', outcome: isSnoozed ? 'SNOOZED' : 'NOT_SENT' }
  }
  const { outcome, startedAtMs, endedAtMs, error } = attempt
  const durationMs = Math.max(0, endedAtMs - (startedAtMs || lease.grantedAtMs))
  const isRetried = task.state === 'RETRYING'
  return {
    key,
    queue,
    type: 'attempted',
    outcome,
    durationMs,
    endedAtMs,
    error,
    isRetried,
    definition: task.definition,
  }
}
