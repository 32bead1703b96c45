// The final checks of a simulation, after the faults have stopped and the work is done. No
// acknowledged task is lost, each task's record agrees with what receivers saw, and its reads and
// writes are linearizable. occurrences.ts checks schedules.

import { hasLostWorker, type TaskRecord } from '#machine'
import { type History, type TaskStory, wasAsked, wasDone } from '../history.ts'
import { epochMs } from '../machine-clock.ts'
import type { Arrival } from '../receivers.ts'
import type { Violated } from './raft-log.ts'
import { judgeRegister } from './task-register.ts'

export interface EndingContext {
  readonly history: History
  readonly arrivalsOf: (key: string) => readonly Arrival[]
  /** The record on the most advanced live replica of the task's shard. */
  readonly recordOf: (key: string) => TaskRecord | undefined
  /** True if there were no faults and every receiver answered, so that nothing may be repeated. */
  readonly isCalm: boolean
  /** The maximum error of a timestamp that a node records. */
  readonly slackMs: number
}

/** The longest time allowed between an attempt's recorded start and its arrival. */
const transitMsMax = 60_000

export const endStates: readonly string[] = [
  'COMPLETED',
  'FAILED',
  'CANCELLED',
  'EXPIRED',
  'SKIPPED',
]

export function checkEndings(sim: EndingContext, violated: Violated): void {
  for (const story of sim.history.acknowledged()) checkTask(sim, story, violated)
  for (const story of sim.history.tasks.values()) {
    checkRegister(sim, story, violated)
    const record = sim.recordOf(story.key)
    if (record === undefined) continue
    if (story.writes[0]?.outcome === 'refused') {
      violated(`${story.key} is on record, and its creation was refused`)
    }
    checkRecord(sim, record, violated)
  }
}

function checkTask(sim: EndingContext, story: TaskStory, violated: Violated): void {
  const { key, writes } = story
  const record = sim.recordOf(key)
  if (record === undefined) {
    if (!wasAsked(story, ['delete'])) violated(`${key} was acknowledged, and is lost`)
    return
  }
  if (wasDone(story, ['delete'])) violated(`${key} was deleted, and is ${record.state}`)
  if (wasDone(story, ['cancel']) && record.state !== 'CANCELLED') {
    violated(`${key} is ${record.state}, and its cancellation was acknowledged`)
  }
  // A debounced task whose attempt failed is replaced by the next task with its key.
  const gaveWay = record.endReason === 'REPLACED' && story.dedupeKey !== ''
  const mayEnd = gaveWay || wasAsked(story, ['cancel', 'purge', 'delete'])
  if (record.state === 'CANCELLED' && !mayEnd) {
    violated(`${key} is cancelled, and nobody asked for it`)
  }
  checkCancelledAttempt(sim, story, record, violated)
  const asked = writes.filter(({ type, outcome }) => type === 'redrive' && outcome !== 'refused')
  const redrives = record.extra?.redriveCount ?? 0
  const least = asked.filter(({ outcome, isBulk }) => outcome === 'done' && isBulk !== true).length
  if (redrives > asked.length || redrives < least) {
    violated(`${key} was redriven ${redrives} times: ${least} to ${asked.length} were asked for`)
  }
}

/** Checks that the response to a cancellation named exactly the attempt that it interrupted. */
function checkCancelledAttempt(
  { history }: EndingContext,
  { key, writes }: TaskStory,
  { state, attempts }: TaskRecord,
  violated: Violated,
): void {
  if (state !== 'CANCELLED') return
  const last = attempts.at(-1)
  const cut = last?.outcome === 'CANCELLED' ? last.attempt : 0
  for (const { type, outcome, isBulk, inFlightAttempt } of writes) {
    if (type !== 'cancel' || outcome !== 'done' || isBulk === true) continue
    history.saw(cut === 0 ? 'cancelled while it waited' : 'cancelled while it ran')
    if (inFlightAttempt === cut) continue
    violated(`${key}: its cancellation cut off attempt ${cut}, and named ${inFlightAttempt}`)
  }
}

/** Checks that the task's writes and reads are linearizable. */
function checkRegister({ history }: EndingContext, story: TaskStory, violated: Violated): void {
  if (story.readings.length === 0) return
  const { verdict } = judgeRegister(story)
  history.saw(`register ${verdict}`)
  if (verdict !== 'no') return
  const writes = story.writes.map(
    ({ type, outcome, code, definition, invokedMs, answeredMs, isBulk }) =>
      `${type}${isBulk === true ? ' by filter' : ''} ${definition?.body ?? ''} ${outcome} ` +
      `${code} ${invokedMs.toFixed(1)}–${answeredMs.toFixed(1)}`,
  )
  const readings = story.readings.map(
    ({ body, isOver, invokedMs, answeredMs }) =>
      `read ${body ?? 'nothing'}${isOver ? ', over' : ''} ` +
      `${invokedMs.toFixed(1)}–${answeredMs.toFixed(1)}`,
  )
  violated(`${story.key}: no order fits: ${[...writes, ...readings].join('; ')}`)
}

/** Checks that a task which allows retries has not paid for its first lost lease (ATTEMPT-8). */
function checkFirstLoss(record: TaskRecord, violated: Violated): void {
  const { key, endReason, attempts, attemptCount, definition } = record
  if (endReason !== 'MAX_ATTEMPTS' || !attempts.some(hasLostWorker)) return
  const { maxAttempts } = definition.retry
  if (definition.guarantee === 'AT_LEAST_ONCE' && maxAttempts > 1 && attemptCount <= maxAttempts)
    violated(`${key} has failed after ${attemptCount} attempts, and paid for its first lost lease`)
}

/** Checks one task's record against its arrivals. */
export function checkRecord(sim: EndingContext, record: TaskRecord, violated: Violated): void {
  const { key, state, attempts } = record
  const arrivals = sim.arrivalsOf(key)
  const succeeded = attempts.filter(({ outcome }) => outcome === 'SUCCEEDED')
  if (state === 'COMPLETED') {
    const [success] = succeeded
    const arrival = arrivals.find((each) => each.token === success?.token)
    if (arrival?.manner !== 'answers') violated(`${key} is COMPLETED, and no receiver said so`)
  }
  // No workload sets a start deadline or a maximum age, so only an attempt can make a task fail.
  if (state === 'EXPIRED' || (state === 'FAILED' && attempts.length === 0)) {
    violated(`${key} is ${state}, and was never attempted`)
  }
  if (succeeded.length > 1) violated(`${key} has ${succeeded.length} successes on record`)
  checkFirstLoss(record, violated)
  for (const arrival of arrivals) {
    const attempt = attempts.find(({ token }) => token === arrival.token)
    // Only the newest attempts are kept.
    if (attempt === undefined && attempts.length < 10 && record.lease?.token !== arrival.token) {
      violated(`${key}: attempt ${arrival.attempt} arrived and is not on record`)
      continue
    }
    // An attempt that was interrupted before its start was reported has no start time.
    if (attempt !== undefined && attempt.startedAtMs > 0) {
      const offMs = attempt.startedAtMs - epochMs - arrival.arrivedMs
      if (offMs > sim.slackMs || offMs < -transitMsMax - sim.slackMs) {
        const by = `${Math.abs(offMs).toFixed(0)} ms ${offMs > 0 ? 'after' : 'before'}`
        violated(`${key}: attempt ${arrival.attempt} began ${by} its arrival, says its record`)
      }
    }
    if (attempt?.outcome === 'NOT_SENT') {
      violated(`${key}: attempt ${arrival.attempt} arrived, and is on record as never sent`)
    }
    const isLater = arrivals.some((other) => other.token > arrival.token)
    // A late success may follow later grants (LEASE-9). repeats.ts checks why it was late.
    if (isLater && attempt?.outcome === 'SUCCEEDED' && attempt.lateSuccessAtMs === undefined) {
      violated(`${key}: attempt ${arrival.attempt} is a success on record and was repeated`)
    }
    if (isLater && sim.isCalm) violated(`${key} was repeated, and nothing was wrong`)
  }
}
