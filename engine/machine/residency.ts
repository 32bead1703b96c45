// Cache admission: which records stay in memory after a flush. It changes no outcome (OVERLAY-4).
// Their bytes are copied if they are views of something much larger, such as a whole log entry.

import type { Slab } from '#base/slab'
import type { TaskDefinition, TaskRecord } from './records.ts'
import type { ScheduleRecord } from './schedule-records.ts'
import { isWaiting, scheduleDueMs } from './tasks.ts'

/** What a stored row holds besides the byte strings that are looked at here. */
const rowBytes = 1_024

type Copy = (bytes: Uint8Array) => Uint8Array

/** Whether an attempt is in flight or due before `untilMs`, so that the task is read again soon. */
export function cacheIfNear(
  task: TaskRecord,
  { untilMs, slab }: { readonly untilMs: number; readonly slab: Slab },
): boolean {
  const { definition, attempts, lease, origin, extra } = task
  if (isWaiting(task) ? task.nextAttemptAtMs >= untilMs : lease === undefined) return false
  // These few hold the bytes of another record, or of many log entries.
  if ((extra?.cause ?? extra?.collected ?? origin?.run?.times) !== undefined) return false
  const copy: Copy = (bytes) => slab.copy(bytes)
  // Otherwise a run goes on sharing the bytes of its schedule's template.
  if (retainsMore(definition.spec, definition.spec.length)) {
    task.definition = detached(definition, copy)
  }
  if (attempts.length > 0) {
    task.attempts = attempts.map((one) => ({ ...one, response: copy(one.response) }))
  }
  return true
}

/**
 * Lets go of the stored row that a task was read from. For a small task, the row and its buffer
 * take several times as much memory as the spec, which is all that is still needed of them.
 */
export function releaseRow(task: TaskRecord, slab: Slab): void {
  const { definition, attempts, extra } = task
  const hasOtherViews = attempts.length > 0 || extra !== undefined
  if (hasOtherViews || definition.spec.length > rowBytes) return
  task.definition = detached(definition, (bytes) => slab.copy(bytes))
}

/** Whether the schedule changes again soon: a run of it will end, or it is due before `untilMs`. */
export function cacheIfActive(schedule: ScheduleRecord, untilMs: number): boolean {
  const { life, spec, template } = schedule
  if (life === undefined) return false
  const dueMs = scheduleDueMs(schedule)
  if (life.runningCount === 0 && (dueMs === 0 || dueMs >= untilMs)) return false
  // Such a run holds the log entry of its trigger.
  if (life.buffer.some((run) => run.definition !== undefined)) return false
  const { skippedSpec, policy } = life
  if (!retainsMore(spec, spec.length + template.spec.length + skippedSpec.length)) return true
  // Not from the slab: a schedule may stay for months, and would hold its block as long.
  const copy: Copy = (bytes) => Uint8Array.prototype.slice.call(bytes)
  const callbacks = policy.callbacks.map((one) => detachedCallback(one, copy))
  schedule.spec = copy(spec)
  schedule.template = detached(template, copy)
  schedule.life = { ...life, skippedSpec: copy(skippedSpec), policy: { ...policy, callbacks } }
  return true
}

function retainsMore(view: Uint8Array, usedBytes: number): boolean {
  return view.buffer.byteLength > usedBytes + rowBytes
}

function detached(definition: TaskDefinition, copy: Copy): TaskDefinition {
  const { spec, extra } = definition
  const own = { ...definition, spec: copy(spec) }
  if (extra === undefined) return own
  const callbacks = extra.callbacks.map((one) => detachedCallback(one, copy))
  return { ...own, extra: { ...extra, basicSpec: copy(extra.basicSpec), callbacks } }
}

function detachedCallback<C extends { readonly definition: TaskDefinition }>(of: C, copy: Copy): C {
  return { ...of, definition: detached(of.definition, copy) }
}
