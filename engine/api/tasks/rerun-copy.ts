// Builds the copy that runs a finished task again. A copy is an ordinary new task: it has its own
// id and idempotency key, holds no dedupe key, and belongs to no group.

import { decodeSpec, withSpec } from '#engine/shard/codec/task-spec'
import { resolvePayload } from '#engine/shard/task-output'
import { idOf, joinKey, splitKey, type TaskDefinition, type TaskRecord } from '#machine'
import { apiLimits, idOnShard, shardOf } from '#proto'
import { findTimeoutProblem, type PolicyChange, withPolicy } from './policy-change.ts'
import { sha256Hex } from './task-extras.ts'

/** These labels name a copy's original and operation. Labels are indexed, so either finds it. */
export const originalLabel = 'schedd/rerun-of'
export const operationLabel = 'schedd/rerun'

const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789'
/** A copy's id begins with this much of the original's, which leaves room for the suffix. */
const stemCharsMax = 170

export interface Rerun {
  readonly operationId: string
  readonly policy: PolicyChange
  readonly nowMs: number
}

/** Derives the key of a copy, which is on its original's shard, from the operation (RERUN-1). */
export function deriveCopyKey(key: string, operationId: string, shardCount: number): string {
  const { namespace, id } = splitKey(key)
  const shard = shardOf(namespace, id, shardCount)
  const orderedRoute = /^o-[0-9a-f]{26}@/.exec(id)?.[0]
  const stem = id
    .replace(/~rerun-\w+$/, '')
    .replace('@', '~')
    .slice(0, stemCharsMax)
  for (let hash = sha256Hex(`${operationId} ${key}`); ; hash = sha256Hex(hash)) {
    if (orderedRoute !== undefined) return joinKey(namespace, orderedRoute + hash.slice(0, 32))
    const head = `${stem}~rerun-${hash.slice(0, 16)}`
    const copyId = idOnShard(namespace, head, { shard, shardCount, alphabet })
    if (copyId !== undefined) return joinKey(namespace, copyId)
  }
}

/** Builds the definition of a copy, or returns a message that says why there can be none. */
export function buildCopy(task: TaskRecord, rerun: Rerun): TaskDefinition | string {
  const { definition, origin, extra } = task
  if (origin !== undefined) {
    // Its receiver would get today's date as the scheduled time, and might process the wrong day.
    return 'a copy of a run would lose its scheduled time; use "schedule trigger --nominal-time"'
  }
  if (extra?.family?.before !== undefined) {
    return 'a copy would lack the results of the tasks that it waited for; create the group again'
  }
  const spec = decodeSpec(definition.spec)
  const id = idOf(task.key)
  const labels = { ...spec.labels, [originalLabel]: id, [operationLabel]: rerun.operationId }
  if (
    Object.keys(labels).length > apiLimits.labelCountMax ||
    id.length > apiLimits.labelValueCharsMax
  ) {
    return `it has too many labels, or too long an id, for the label ${originalLabel}`
  }
  // The events that a digest has collected become the plain payload of its copy.
  const payload = resolvePayload(task, spec.payload, 0)
  const copy = withPolicy(withSpec(definition, { ...spec, labels, payload }), rerun.policy)
  const noJitter = copy.extra && { extra: { ...copy.extra, jitterMs: 0 } }
  return findTimeoutProblem(copy, rerun.policy) ?? { ...copy, ...noJitter, fireAtMs: rerun.nowMs }
}
