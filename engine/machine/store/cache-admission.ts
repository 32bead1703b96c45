// Decides which records stay cached after they have been flushed to disk. This never affects an
// outcome (OVERLAY-4). A cached record's byte arrays are copied if they are views that would keep a
// much larger buffer alive, such as a whole log entry.

import type { Slab } from '#base/slab'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import type { ScheduleRecord } from '../records/schedule-records.ts'
import { isWaiting, scheduleDueMs } from '../tasks/task-rules.ts'

/** An allowance for the size of a stored row apart from the byte arrays that this file measures. */
const rowBytes = 1_024

type Copy = (bytes: Uint8Array) => Uint8Array

/**
 * Returns whether the task should stay cached, and prepares it for that. A task is cached if an
 * attempt is in flight or due before `untilMs`, because it will then be read again soon.
 */
export function cacheIfNear(
  task: TaskRecord,
  { untilMs, slab }: { readonly untilMs: number; readonly slab: Slab },
): boolean {
  const { lease, origin, extra } = task
  if (isWaiting(task) ? task.nextAttemptAtMs >= untilMs : lease === undefined) return false
  // Callbacks, digests and skipped ranges are rare, and would keep the bytes of another record or
  // of many log entries alive.
  if ((extra?.cause ?? extra?.collected ?? origin?.run?.times) !== undefined) return false
  copyTaskBytes(task, slab)
  return true
}

function copyTaskBytes(task: TaskRecord, slab: Slab): void {
  const { definition, attempts } = task
  const copy: Copy = (bytes) => slab.copy(bytes)
  // Copy only if that frees memory, so that a run keeps sharing the bytes of its schedule's
  // template.
  if (retainsLargerBuffer(definition.spec, definition.spec.length)) {
    task.definition = copyDefinitionBytes(definition, copy)
  }
  if (attempts.length > 0) {
    task.attempts = attempts.map((one) => ({
      ...one,
      response: copy(one.response),
      ...(one.earlierTarget && { earlierTarget: copy(one.earlierTarget) }),
    }))
  }
}

/**
 * Copies a small task's spec, so that the stored row that it was decoded from can be freed. The row
 * and its buffer take several times as much memory as the spec.
 */
export function releaseRow(task: TaskRecord, slab: Slab): void {
  const { definition, attempts, extra } = task
  const hasOtherViews = attempts.length > 0 || extra !== undefined
  if (hasOtherViews || definition.spec.length > rowBytes) return
  task.definition = copyDefinitionBytes(definition, (bytes) => slab.copy(bytes))
}

/**
 * Returns whether the schedule should stay cached, and prepares it for that. It is cached if it
 * will change again soon, because a run is active or the schedule is due before `untilMs`.
 */
export function cacheIfActive(schedule: ScheduleRecord, untilMs: number): boolean {
  const { life, spec, template } = schedule
  if (life === undefined) return false
  const dueMs = scheduleDueMs(schedule)
  if (life.runningCount === 0 && (dueMs === 0 || dueMs >= untilMs)) return false
  // A buffered run with its own definition would keep the log entry that triggered it alive.
  if (life.buffer.some((run) => run.definition !== undefined)) return false
  const { skippedSpec, policy } = life
  if (!retainsLargerBuffer(spec, spec.length + template.spec.length + skippedSpec.length))
    return true
  // Do not allocate from the slab. A schedule may stay cached for months, and would keep a whole
  // slab block alive for that long.
  const copy: Copy = (bytes) => Uint8Array.prototype.slice.call(bytes)
  const callbacks = policy.callbacks.map((one) => copyCallbackBytes(one, copy))
  schedule.spec = copy(spec)
  schedule.template = copyDefinitionBytes(template, copy)
  schedule.life = { ...life, skippedSpec: copy(skippedSpec), policy: { ...policy, callbacks } }
  return true
}

function retainsLargerBuffer(view: Uint8Array, usedBytes: number): boolean {
  return view.buffer.byteLength > usedBytes + rowBytes
}

function copyDefinitionBytes(definition: TaskDefinition, copy: Copy): TaskDefinition {
  const { spec, extra } = definition
  const own = { ...definition, spec: copy(spec) }
  if (extra === undefined) return own
  const callbacks = extra.callbacks.map((one) => copyCallbackBytes(one, copy))
  return { ...own, extra: { ...extra, basicSpec: copy(extra.basicSpec), callbacks } }
}

function copyCallbackBytes<C extends { readonly definition: TaskDefinition }>(
  of: C,
  copy: Copy,
): C {
  return { ...of, definition: copyDefinitionBytes(of.definition, copy) }
}
