// A partial update: the named fields of the change over the task as it is.
// Owns: which fields may change.

import { defaultQueue } from '#engine/kernel/default-names'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import { plainDefinition, type StateRetention, type TaskDefinition } from '#machine'
import { withField } from '#proto'
import { notAField } from '../request/field-mask.ts'
import type { InputContext, JitterSource } from '../request/validate.ts'
import { definitionOf } from './task-input.ts'

/** update_mask path → field of the message. */
const changeable: Readonly<Record<string, keyof WireTask>> = {
  queue: 'queue',
  target: 'target',
  payload: 'payload',
  content_type: 'contentType',
  schedule_time: 'scheduleTime',
  delay: 'delay',
  priority: 'priority',
  labels: 'labels',
  metadata: 'metadata',
  retry_policy: 'retryPolicy',
  start_deadline: 'startDeadline',
  attempt_timeout: 'attemptTimeout',
  delivery_guarantee: 'deliveryGuarantee',
  jitter: 'jitter',
  callbacks: 'callbacks',
  concurrency_key: 'concurrencyKey',
  fairness: 'fairness',
  retention: 'retention',
}

type Message = Readonly<Record<string, unknown>>

/** What a task has from its queue where it says nothing. */
const inheritable = [
  'retryPolicy',
  'attemptTimeout',
  'startDeadline',
  'jitter',
  'retention',
] as const satisfies readonly (keyof WireTask)[]

/** The definition after the change. Throws INVALID_ARGUMENT with every violation. */
export function mergeTask(
  current: object,
  options: {
    readonly current: TaskDefinition
    readonly changes: WireTask
    readonly mask: readonly string[]
    readonly nowMs: number
    readonly latestMs?: number | undefined
    readonly jitter: JitterSource
    readonly connections?: InputContext['connections']
    readonly payloadBytesMax?: InputContext['payloadBytesMax']
    /** Fills in what a task leaves unset. Absent: nothing. */
    readonly inherit?: (task: WireTask) => WireTask
  },
): TaskDefinition {
  const v = new Violations()
  const paths = options.mask.length > 0 ? options.mask : givenPaths(options.changes)
  let merged: Message = current as Message
  const named = new Set<keyof WireTask>()
  // A default means "as it is" here: the record's own values are complete.
  let timed = false
  for (const path of paths) {
    const top = path.split('.')[0] ?? ''
    const field = changeable[top]
    if (field === undefined) {
      v.add(
        `update_mask.paths`,
        `"${path}" can not be updated; these can: ${Object.keys(changeable).join(', ')}`,
      )
      continue
    }
    const next = withField('Task', path, { into: merged, from: options.changes as Message })
    if (next === undefined) {
      v.add('update_mask.paths', notAField(path))
      continue
    }
    merged = next
    named.add(field)
    if (field === 'scheduleTime' || field === 'delay') timed = true
  }
  // A new delay replaces the time; a time that is named as well is a contradiction, told below.
  const namesTime = paths.some((path) => path.startsWith('schedule_time'))
  if (isSet(merged['delay']) && !namesTime) merged = { ...merged, scheduleTime: null }
  const isOrdered = options.current.extra?.orderingKey !== undefined
  if (isOrdered && (merged['queue'] || defaultQueue) !== options.current.queue) {
    v.add('task.queue', 'can not be changed: the order of its ordering key is that of its queue')
  }
  if (paths.length === 0) v.add('update_mask', 'names no field: say what to change')
  v.check()
  // What is named and left unset is the queue's again, as when a task is made.
  const full = options.inherit?.(merged as WireTask) ?? (merged as WireTask)
  const taken = inheritable.filter((field) => named.has(field))
  const whole = { ...merged, ...Object.fromEntries(taken.map((field) => [field, full[field]])) }
  const definition = definitionOf(whole, {
    violations: v,
    path: 'task.',
    nowMs: options.nowMs,
    latestMs: options.latestMs,
    jitter: options.jitter,
    connections: options.connections,
    payloadBytesMax: options.payloadBytesMax,
  })
  v.check()
  const placed = paths.some((path) => path.startsWith('jitter'))
    ? definition
    : withJitter(definition, options.current.extra?.jitterMs ?? 0)
  const kept = withRetentions(placed, options.current.extra?.retentions)
  return timed ? kept : { ...kept, fireAtMs: options.current.fireAtMs }
}

/** What it inherited when it was created stays: no update can name it. */
function withRetentions(
  definition: TaskDefinition,
  retentions: readonly StateRetention[] | undefined,
): TaskDefinition {
  if (retentions === undefined) return definition
  return { ...definition, extra: { ...(definition.extra ?? plainDefinition), retentions } }
}

/** A task keeps its place in its window until the client names another window. */
function withJitter(definition: TaskDefinition, jitterMs: number): TaskDefinition {
  const { extra, ...plain } = definition
  if ((extra?.jitterMs ?? 0) === jitterMs) return definition
  const moved = { ...(extra ?? plainDefinition), jitterMs }
  const { callbacks, concurrencyKey, handler, fairness, orderingKey } = moved
  const isNamed = (concurrencyKey ?? fairness ?? orderingKey) !== undefined
  const says = callbacks.length > 0 || isNamed || handler !== undefined
  const isPlain = jitterMs === 0 && !says
  return isPlain ? plain : { ...plain, extra: moved }
}

/** Without a mask everything that is set counts as named. */
function givenPaths(changes: WireTask): string[] {
  return Object.entries(changeable)
    .filter(([, field]) => isSet(changes[field]))
    .map(([path]) => path)
}

function isSet(value: unknown): boolean {
  if (value === null || value === undefined || value === '' || value === 0) return false
  if (value === 'DELIVERY_GUARANTEE_UNSPECIFIED') return false
  if (value instanceof Uint8Array) return value.length > 0
  if (typeof value === 'object') return Object.keys(value).length > 0
  return true
}
