// A callback is a task that reports an event of another task, such as its success or failure. This
// file inserts the callback with a snapshot of the other task, from which the message is built at
// delivery.
//   CALLBACK-1. A callback is inserted by the entry in which its event happens, or not at all: none
//       is lost or duplicated.
//   CALLBACK-2. A callback's id is derived from its task and event. If the same event happens again
//       after a restore from a backup, the callback has the same idempotency key.

import { findDecidingAttempt } from '../attempts/late-success.ts'
import { mix } from '../state-hash.ts'
import { isRuleActive } from '../level.ts'
import {
  type AttemptRecord,
  type Callback,
  type CallbackEvent,
  callbackEvents,
  type TaskRecord,
} from '../records/records.ts'
import { insertTask, type State } from '../state.ts'
import type { TaskState } from '../records/states.ts'
import { plainTask } from './task-rules.ts'
import { presentMs } from '../timers/present.ts'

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
  const atMs = presentMs(state)
  const cause = { event, includesPayload, atMs, task: snapshotTask(task, includesPayload) }
  insertTask(state, {
    key: chooseCallbackKey(state, task, event),
    // The retry window starts now. The shard clock can lag by days when nothing was due, so `atMs`
    // also uses the proposing leader's clock, which stays close to the majority's (CLOCK-3).
    definition: { ...callback.definition, fireAtMs: atMs },
    requests: [],
    origin: undefined,
    extra: { ...plainTask, cause },
  })
}

/**
 * Derives an unused key from the task and the event (CALLBACK-2). Several callbacks for one event
 * get consecutive numbers.
 */
function chooseCallbackKey(state: State, task: TaskRecord, event: CallbackEvent): string {
  if (!isRuleActive(state, 'callbacksAreNamedByEvent'))
    return callbackKey(task.key, state.nextNumber)
  const first = deriveCallbackNumber(task, event, task.extra?.redriveCount ?? 0)
  for (let number = first; ; number += 1) {
    const key = callbackKey(task.key, number)
    if (state.tasks.read(key) === undefined) return key
  }
}

/** Lists the stored callbacks for an end that the task had after `redriveCount` redrives. */
export function listCallbacksOfEnd(
  state: State,
  task: TaskRecord,
  event: CallbackEvent,
  redriveCount: number,
): TaskRecord[] {
  const first = deriveCallbackNumber(task, event, redriveCount)
  const declared = task.definition.extra?.callbacks ?? []
  return declared
    .filter(({ events }) => events.includes(event))
    .flatMap((_, at) => state.tasks.read(callbackKey(task.key, first + at)) ?? [])
    .filter((callback) => callback.extra?.cause?.task.number === task.number)
}

function deriveCallbackNumber(
  task: TaskRecord,
  event: CallbackEvent,
  redriveCount: number,
): number {
  const fingerprint = { high: 0, low: 0 }
  // A schedule's run that is recreated after a restore gets a new task number, so use the
  // schedule's number, which does not change.
  mix(fingerprint, task.origin?.run?.scheduleNumber ?? task.number)
  mix(fingerprint, callbackEvents.indexOf(event))
  mix(fingerprint, redriveCount)
  mix(fingerprint, event === 'ATTEMPT_FAILURE' ? task.attemptCount : 0)
  return fingerprint.high * 256 + (fingerprint.low % 256)
}

/** Builds a callback's key in a form that hashes to the same shard as its task's key. */
function callbackKey(key: string, number: number): string {
  return `${key}${key.includes('@') ? '~' : '@'}callback-${number}`
}

/** Copies the task as it is at the event, because its record keeps changing. */
function snapshotTask(task: TaskRecord, includesPayload: boolean): TaskRecord {
  // The task may itself be a callback. Its `cause` is dropped, so that snapshots never nest.
  const { extra, ...rest } = task
  const { extra: options, ...definition } = task.definition
  const spec = includesPayload ? definition.spec : (options?.basicSpec ?? definition.spec)
  const deciding = findDecidingAttempt(task)
  const attempts = task.attempts.map((attempt): AttemptRecord => {
    const kept =
      includesPayload && attempt === deciding ? attempt : { ...attempt, response: noBytes }
    // Callback messages never include the attempt's log.
    return kept.output === undefined ? kept : { ...kept, output: { ...kept.output, log: [] } }
  })
  const copy = { ...rest, definition: { ...definition, spec }, attempts, requests: [] }
  if (extra === undefined) return copy
  const { snoozed: _log, steps: _steps, earlySignals: _signals, ...withEvents } = extra
  const { collected: _events, ...withoutEvents } = withEvents
  return { ...copy, extra: { ...(includesPayload ? withEvents : withoutEvents), cause: undefined } }
}

const noBytes = new Uint8Array(0)
