// Digests: the events with one dedupe key are collected in one task, whose payload lists them.
//   COLLECT-1. An acknowledged event is in exactly one task, however often its request is repeated.
//   COLLECT-2. A task that may have been delivered takes no more events: all its attempts have the
//       same idempotency key, so they must have the same payload.

import type { CollectEvent, Outcome } from './command.ts'
import { holderOf, remembered, rememberRequest, reserve, withRequest } from './idempotency.ts'
import { limits } from './limits.ts'
import { isRestored } from './lost-period.ts'
import type { Collected, TaskRecord } from './records.ts'
import { addExtra, changeTask, insertTask, nowMs, ok, type State } from './state.ts'
import { previousOutcome } from './task-commands.ts'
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
  const collected = task.extra?.collected
  if (collected?.events.length === collected?.countMax) makeDue(state, task)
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

function appendToHolder(state: State, command: CollectEvent): TaskRecord | undefined {
  const holder = holderOf(state, command.reservation.key)
  const task = holder && state.tasks.read(holder.task)
  const collected = task?.extra?.collected
  if (task === undefined || collected === undefined) return undefined
  // The cluster that a task was restored from may have delivered it (COLLECT-2).
  const isUntried = task.state === 'PENDING' && task.attemptCount === 0
  if (!isUntried || isRestored(state, task.number)) return undefined
  const isFull =
    collected.events.length >= (collected.countMax || limits.collectedEventsMax) ||
    collectedBytes(task) + command.event.length + 1 > limits.collectedBytesMax
  if (isFull) return undefined
  changeTask(state, task, task.state, (t) =>
    addExtra(t, { collected: withEvent(collected, command) }),
  )
  return task
}

/** As a view, the event would pin its whole log entry. */
function withEvent({ events, countMax }: Collected, { event }: CollectEvent): Collected {
  return { events: [...events, new Uint8Array(event)], countMax }
}

function makeDue(state: State, task: TaskRecord): void {
  changeTask(state, task, 'PENDING', (t) => {
    t.definition = { ...t.definition, fireAtMs: Math.min(t.definition.fireAtMs, nowMs(state)) }
    t.nextAttemptAtMs = dueAtMs(t.definition)
  })
}
