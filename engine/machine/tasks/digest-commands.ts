// Implements digests. A digest is a task that collects all events with the same dedupe key, and
// delivers them as one JSON array.
//   COLLECT-1. An acknowledged event is in exactly one task, however often its request is repeated.
//   COLLECT-2. A task that may have been delivered takes no more events: all its attempts have the
//       same idempotency key, so they must have the same payload.
//   COLLECT-3. A digest with an ordering key becomes due as soon as the next digest begins.
//       Otherwise the next digest could fill up, become due first, and deliver later events before
//       earlier ones.

import type { CollectEvent, Outcome } from '../command.ts'
import {
  findLiveReservation,
  findRememberedRequest,
  rememberRequest,
  reserve,
  withRequest,
} from './idempotency.ts'
import { isRuleActive } from '../level.ts'
import { limits } from '../limits.ts'
import { isRestored } from './lost-period.ts'
import type { Collected, TaskRecord } from '../records/records.ts'
import { addExtra, changeTask, insertTask, ok, type State } from '../state.ts'
import { findPreviousOutcome } from './write-preconditions.ts'
import { collectedBytes, dueAtMs, plainTask, withoutJitter } from './task-rules.ts'
import { presentMs } from '../timers/present.ts'

export function collectEvent(state: State, command: CollectEvent): Outcome {
  const { key, requestHash: hash, memoryMs } = command
  // Look the request up under the event's own key, because identical events in one batch share a
  // request hash.
  const before = findRememberedRequest(state, key, hash)
  if (before !== undefined) return { ...ok(0, true), existingTask: before.task }
  const own = state.tasks.read(key)
  if (own !== undefined) {
    return (
      findPreviousOutcome(own, hash) ?? { ok: false, code: 'TASK_EXISTS', version: own.version }
    )
  }
  const task = appendToHolder(state, command) ?? beginDigest(state, command)
  rememberRequest(state, { key, task: task.key, hash, memoryMs })
  if (hasReachedCount(task)) makeDue(state, task)
  return task.key === key ? ok(task.version) : { ...ok(task.version), existingTask: task.key }
}

function beginDigest(state: State, command: CollectEvent): TaskRecord {
  const { key, definition, reservation, countMax, requestHash: hash } = command
  const requests = withRequest([], { hash, version: 1, attempt: 0 })
  const collected = withEvent({ events: [], countMax }, command)
  const extra = { ...plainTask, reservation, collected }
  const task = insertTask(state, { key, definition, requests, origin: undefined, extra })
  reserve(state, reservation, key)
  return task
}

/** The number of events and bytes that still fit into a digest. */
export interface DigestRoom {
  readonly events: number
  readonly bytes: number
}

/**
 * Computes the room left in a digest. A task that is not a digest, or has already been attempted,
 * has no room (COLLECT-2).
 */
export function measureRoom(task: TaskRecord | undefined): DigestRoom {
  const collected = task?.extra?.collected
  if (task === undefined || collected === undefined) return { events: 0, bytes: 0 }
  const isUntried = task.state === 'PENDING' && task.attemptCount === 0
  const countMax = collected.countMax || limits.collectedEventsMax
  return {
    events: isUntried ? countMax - collected.events.length : 0,
    bytes: limits.collectedBytesMax - collectedBytes(task),
  }
}

/** Returns whether the event fits, and the room left in the digest that it joins or begins. */
export function placeEvent(
  room: DigestRoom,
  { event, countMax }: CollectEvent,
): DigestRoom & { readonly fits: boolean } {
  // The payload has an opening bracket, and a comma or a closing bracket after each event.
  const size = event.length + 1
  const fits = room.events > 0 && size <= room.bytes
  const events = fits ? room.events : countMax || limits.collectedEventsMax
  const bytes = fits ? room.bytes : limits.collectedBytesMax - 1
  return { fits, events: events - 1, bytes: bytes - size }
}

function appendToHolder(state: State, command: CollectEvent): TaskRecord | undefined {
  const holder = findLiveReservation(state, command.reservation.key)
  const task = holder && state.tasks.read(holder.task)
  const collected = task?.extra?.collected
  if (task === undefined || collected === undefined) return undefined
  // A digest that was restored from a backup takes no more events, because the old cluster may
  // already have delivered it (COLLECT-2).
  if (!placeEvent(measureRoom(task), command).fits || isRestored(state, task.number)) {
    if (mayBeOvertaken(state, task) && isRuleActive(state, 'fullDigestsAreDue'))
      makeDue(state, task)
    return undefined
  }
  changeTask(state, task, task.state, (t) =>
    addExtra(t, { collected: withEvent(collected, command) }),
  )
  return task
}

/**
 * Returns whether the next digest could become due before this ordered one (COLLECT-3). A digest
 * that reached its count has already been made due. If its time is in the future again, a client
 * has moved it on purpose.
 */
function mayBeOvertaken(state: State, task: TaskRecord): boolean {
  if (task.definition.extra?.orderingKey === undefined || hasReachedCount(task)) return false
  return task.state === 'PENDING' && task.nextAttemptAtMs > presentMs(state)
}

function hasReachedCount({ extra }: TaskRecord): boolean {
  return extra?.collected?.events.length === extra?.collected?.countMax
}

/** Appends a copy of the event. The original is a view that would keep its log entry in memory. */
function withEvent({ events, countMax }: Collected, { event }: CollectEvent): Collected {
  return { events: [...events, new Uint8Array(event)], countMax }
}

function makeDue(state: State, task: TaskRecord): void {
  changeTask(state, task, 'PENDING', (t) => {
    if (isRuleActive(state, 'fullDigestsAreDue')) {
      t.definition = withoutJitter({ ...t.definition, fireAtMs: dueAtMs(t.definition) })
    }
    t.definition = { ...t.definition, fireAtMs: Math.min(t.definition.fireAtMs, presentMs(state)) }
    t.nextAttemptAtMs = dueAtMs(t.definition)
  })
}
