// Digests: the events with one dedupe key are collected in one task, whose payload lists them.
//   COLLECT-1. An acknowledged event is in exactly one task, however often its request is repeated.
//   COLLECT-2. A task that may have been delivered takes no more events: all its attempts have the
//       same idempotency key, so they must have the same payload.
//   COLLECT-3. A digest with an ordering key is due once the next one begins. Otherwise the next
//       could reach its count, become due first, and deliver later events before earlier ones.

import type { CollectEvent, Outcome } from './command.ts'
import { holderOf, remembered, rememberRequest, reserve, withRequest } from './idempotency.ts'
import { follows } from './level.ts'
import { limits } from './limits.ts'
import { isRestored } from './lost-period.ts'
import type { Collected, TaskRecord } from './records.ts'
import { addExtra, changeTask, insertTask, nowMs, ok, type State } from './state.ts'
import { previousOutcome, withoutJitter } from './task-commands.ts'
import { collectedBytes, dueAtMs, plainTask } from './tasks.ts'

export function collectEvent(state: State, command: CollectEvent): Outcome {
  const { key, requestHash: hash, memoryMs } = command
  // By the event's own key: equal events of one batch share their request hash.
  const before = remembered(state, key, hash)
  if (before !== undefined) return { ...ok(0, true), existingTask: before.task }
  const own = state.tasks.read(key)
  if (own !== undefined) {
    return previousOutcome(own, hash) ?? { ok: false, code: 'TASK_EXISTS', version: own.version }
  }
  const task = appendToHolder(state, command) ?? begin(state, command)
  rememberRequest(state, { key, task: task.key, hash, memoryMs })
  if (hasReachedCount(task)) makeDue(state, task)
  return task.key === key ? ok(task.version) : { ...ok(task.version), existingTask: task.key }
}

function begin(state: State, command: CollectEvent): TaskRecord {
  const { key, definition, reservation, countMax, requestHash: hash } = command
  const requests = withRequest([], { hash, version: 1, attempt: 0 })
  const collected = withEvent({ events: [], countMax }, command)
  const extra = { ...plainTask, reservation, collected }
  const task = insertTask(state, { key, definition, requests, origin: undefined, extra })
  reserve(state, reservation, key)
  return task
}

/** How much more a digest can take. */
export interface DigestRoom {
  readonly events: number
  readonly bytes: number
}

/** A task that is no digest, or that has been tried, has no room (COLLECT-2). */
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
  const holder = holderOf(state, command.reservation.key)
  const task = holder && state.tasks.read(holder.task)
  const collected = task?.extra?.collected
  if (task === undefined || collected === undefined) return undefined
  // The cluster that a task was restored from may have delivered it (COLLECT-2).
  if (!placeEvent(measureRoom(task), command).fits || isRestored(state, task.number)) {
    if (mayBeOvertaken(state, task) && follows(state, 'fullDigestsAreDue')) makeDue(state, task)
    return undefined
  }
  changeTask(state, task, task.state, (t) =>
    addExtra(t, { collected: withEvent(collected, command) }),
  )
  return task
}

/** A digest that has reached its count was due already, so a later time is a client's choice. */
function mayBeOvertaken(state: State, task: TaskRecord): boolean {
  if (task.definition.extra?.orderingKey === undefined || hasReachedCount(task)) return false
  return task.state === 'PENDING' && task.nextAttemptAtMs > nowMs(state)
}

function hasReachedCount({ extra }: TaskRecord): boolean {
  return extra?.collected?.events.length === extra?.collected?.countMax
}

/** As a view, the event would pin its whole log entry. */
function withEvent({ events, countMax }: Collected, { event }: CollectEvent): Collected {
  return { events: [...events, new Uint8Array(event)], countMax }
}

function makeDue(state: State, task: TaskRecord): void {
  changeTask(state, task, 'PENDING', (t) => {
    if (follows(state, 'fullDigestsAreDue')) {
      t.definition = withoutJitter({ ...t.definition, fireAtMs: dueAtMs(t.definition) })
    }
    t.definition = { ...t.definition, fireAtMs: Math.min(t.definition.fireAtMs, nowMs(state)) }
    t.nextAttemptAtMs = dueAtMs(t.definition)
  })
}
