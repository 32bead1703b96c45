// Merges an UpdateTask request into a task. The fields in the update mask replace the current ones.

import { timestampMs } from '#engine/kernel/wire-time'
import { defaultQueue } from '#engine/kernel/default-names'
import { Violations } from '#engine/kernel/violations'
import type { WireTask } from '#engine/kernel/wire-types'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { plainDefinition, type TaskDefinition } from '#machine'
import { listNamedFields, mergeMasked } from '#engine/api/request/field-mask'
import { unsetDerivedDefaults } from '#engine/api/request/retry-input'
import type { InputContext } from '#engine/api/request/validate'
import { parseTaskDefinition, isPlain } from './task-input.ts'

/** Returns the updated definition, or throws INVALID_ARGUMENT with every violation. */
export function mergeTask(
  current: WireTask,
  options: Omit<InputContext, 'violations' | 'path'> & {
    readonly current: TaskDefinition
    readonly changes: WireTask
    readonly mask: readonly string[]
    /** If true, an update that names no field is valid. */
    readonly mayBeEmpty?: boolean
    /** Fills in the fields that a task leaves unset. */
    readonly inherit?: (task: WireTask) => WireTask
  },
): TaskDefinition {
  const v = new Violations()
  const { changes, mask, current: before } = options
  const change = { message: 'Task', current, changes, mask } as const
  const named = new Set(listNamedFields(change))
  if (options.mayBeEmpty === true && named.size === 0) return before
  let merged = mergeMasked(v, change)
  // A new delay replaces the time. Naming both is a contradiction, which the parser reports.
  if (merged.delay && !named.has('scheduleTime')) merged = { ...merged, scheduleTime: null }
  if (before.extra?.orderingKey !== undefined && (merged.queue || defaultQueue) !== before.queue) {
    v.add('task.queue', 'can not be changed: the order of its ordering key is that of its queue')
  }
  if (current.eventCount) {
    if (named.has('payload')) v.add('task.payload', 'of a digest is its events, and can not change')
    // This task is a digest, whose visible payload is built from the events collected so far.
    // Storing that payload would hide later events, so keep the stored one.
    merged = { ...merged, payload: decodeSpec(before.spec).payload }
  }
  // The stored content type also names the form of a job's input, which `current` does not show.
  if (!named.has('payload') && !named.has('contentType'))
    merged = { ...merged, contentType: splitSpec(before.spec).contentType }
  v.check()
  if (named.has('retryPolicy') && merged.retryPolicy && current.retryPolicy) {
    const inherited = options.inherit?.({ ...merged, retryPolicy: null }).retryPolicy
    const retryPolicy = unsetDerivedDefaults(merged.retryPolicy, current.retryPolicy, inherited)
    merged = { ...merged, retryPolicy }
  }
  // A field that is named but unset reverts to the queue's value, as at creation.
  const full = Object.entries(options.inherit?.(merged) ?? merged)
  const whole = { ...merged, ...Object.fromEntries(full.filter(([field]) => named.has(field))) }
  // Keep the per-state retention that the task inherited at creation. No update can change it.
  whole.inheritedRetentions = before.extra?.retentions ?? []
  // A stored due time may be one that is refused today, so only a new one is parsed.
  const keepsTime =
    !whole.delay && timestampMs(whole.scheduleTime) === timestampMs(current.scheduleTime)
  if (keepsTime) whole.scheduleTime = null
  const parsed = parseTaskDefinition(whole, { ...options, violations: v, path: 'task.' })
  v.check()
  const definition = named.has('jitter') ? parsed : withJitter(parsed, before.extra?.jitterMs ?? 0)
  const isTimed = named.has('scheduleTime') || named.has('delay')
  if (!isTimed) return { ...definition, fireAtMs: before.fireAtMs }
  const keptMs = keepsTime ? timestampMs(current.scheduleTime) : undefined
  return keptMs === undefined ? definition : { ...definition, fireAtMs: keptMs }
}

/** Restores the task's jitter offset, which must stay the same unless the update names `jitter`. */
function withJitter(definition: TaskDefinition, jitterMs: number): TaskDefinition {
  const { extra, ...plain } = definition
  if ((extra?.jitterMs ?? 0) === jitterMs) return definition
  const moved = { ...(extra ?? plainDefinition), jitterMs }
  return isPlain(moved) ? plain : { ...plain, extra: moved }
}
