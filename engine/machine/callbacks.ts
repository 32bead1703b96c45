// Callbacks: inserts the task that reports another task's event, with a snapshot of that task.
// The executor builds the message from the snapshot.
//   CALLBACK-1. A callback is inserted by the entry in which its event happens, or not at all: none
//       is lost or duplicated.
//   CALLBACK-2. Its id follows from its task and event, so a restored cluster that comes to the
//       same event gives it the same idempotency key.

import { mix } from './digest.ts'
import { follows } from './level.ts'
import {
  type AttemptRecord,
  type Callback,
  type CallbackEvent,
  callbackEvents,
  type TaskRecord,
} from './records.ts'
import { insertTask, nowMs, type State } from './state.ts'
import type { TaskState } from './states.ts'
import { plainTask } from './tasks.ts'

export const endEvents: Readonly<Partial<Record<TaskState, CallbackEvent>>> = {
  COMPLETED: 'SUCCESS',
  FAILED: 'DEAD_LETTER',
  CANCELLED: 'CANCELLED',
  EXPIRED: 'MISSED',
  SKIPPED: 'MISSED',
}

export function notifyEnd(state: State, task: TaskRecord): void {
  const event = endEvents[task.state]
  if (event !== undefined && task.definition.extra !== undefined) notify(state, task, event)
}

/** Called after an attempt has failed, whether another one follows or not. */
export function notifyFailure(state: State, task: TaskRecord): void {
  if (task.definition.extra !== undefined) notify(state, task, 'ATTEMPT_FAILURE')
}

function notify(state: State, task: TaskRecord, event: CallbackEvent): void {
  for (const callback of task.definition.extra?.callbacks ?? []) {
    if (callback.events.includes(event)) insertCallback(state, task, callback, event)
  }
}

export function insertCallback(
  state: State,
  task: TaskRecord,
  callback: Callback,
  event: CallbackEvent,
): void {
  const { includesPayload } = callback
  const atMs = nowMs(state)
  const cause = { event, includesPayload, atMs, task: snapshotOf(task, includesPayload) }
  insertTask(state, {
    key: freeCallbackKey(state, task, event),
    // The retry window starts now. The shard clock may lag by days when nothing was due, while the
    // proposer's clock stays close to the majority's (CLOCK-3).
    definition: { ...callback.definition, fireAtMs: atMs },
    requests: [],
    origin: undefined,
    extra: { ...plainTask, cause },
  })
}

/** CALLBACK-2. Several callbacks of one event get consecutive numbers. */
function freeCallbackKey(state: State, task: TaskRecord, event: CallbackEvent): string {
  if (!follows(state, 'callbacksAreNamedByEvent')) return callbackKey(task.key, state.nextNumber)
  const digest = { high: 0, low: 0 }
  // A run that is made again has another number, but the same key and schedule.
  mix(digest, task.origin?.run?.scheduleNumber ?? task.number)
  mix(digest, callbackEvents.indexOf(event))
  mix(digest, task.extra?.redriveCount ?? 0)
  mix(digest, event === 'ATTEMPT_FAILURE' ? task.attemptCount : 0)
  for (let number = digest.high * 256 + (digest.low % 256); ; number += 1) {
    const key = callbackKey(task.key, number)
    if (state.tasks.read(key) === undefined) return key
  }
}

/** Hashes to the shard of its task. */
function callbackKey(key: string, number: number): string {
  return `${key}${key.includes('@') ? '~' : '@'}callback-${number}`
}

/** A snapshot of the task for the event; the record itself keeps changing. */
function snapshotOf(task: TaskRecord, includesPayload: boolean): TaskRecord {
  // The task's own cause is dropped: an event holds one task, not a chain of them.
  const { extra, ...rest } = task
  const { extra: options, ...definition } = task.definition
  const spec = includesPayload ? definition.spec : (options?.basicSpec ?? definition.spec)
  const last = task.attempts.length - 1
  const attempts = task.attempts.map((attempt, at): AttemptRecord => {
    const kept = includesPayload && at === last ? attempt : { ...attempt, response: noBytes }
    // No event has a log.
    return kept.output === undefined ? kept : { ...kept, output: { ...kept.output, log: [] } }
  })
  const copy = { ...rest, definition: { ...definition, spec }, attempts, requests: [] }
  if (extra === undefined) return copy
  const { collected: _, ...withoutEvents } = extra
  return { ...copy, extra: { ...(includesPayload ? extra : withoutEvents), cause: undefined } }
}

const noBytes = new Uint8Array(0)
