// Builds the copy that runs a finished task again. A copy has its own id and idempotency key, holds
// no dedupe key, and belongs to no group.

import { decodeSpec, withSpec } from '#engine/shard/codec/task-spec'
import { resolvePayload } from '#engine/shard/task-output'
import { idOf, type TaskDefinition, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { sha256Hex } from './task-extras.ts'

/** These labels name a copy's original and operation. Labels are indexed, so either finds it. */
export const originalLabel = 'schedd/rerun-of'
export const operationLabel = 'schedd/rerun'

/**
 * Derives the key of a copy from its request (RERUN-1). The part of an id before the `@` selects
 * the shard, so the copy stays with its original even when the shards are multiplied.
 */
export function deriveCopyKey(key: string, requestHash: number): string {
  return buildCopyPrefix(key) + sha256Hex(`${requestHash} ${key}`).slice(0, 16)
}

export function buildCopyPrefix(keyOrId: string): string {
  return `${keyOrId.split('@')[0]}@rerun-`
}

/** Returns the id of the first original, so that one label finds all copies of a piece of work. */
export function findOriginalId({ key, definition, extra }: TaskRecord): string {
  const id = idOf(key)
  // The label alone proves nothing, because a job may pass its labels on to the tasks it creates.
  const labelled = decodeSpec(definition.spec).labels[originalLabel]
  if (labelled === undefined) return id
  const hasElder = (extra?.lineage?.keys.indexOf(key) ?? -1) > 0
  return hasElder || isNamedAsCopyOf(id, labelled) ? labelled : id
}

/**
 * Recognises a copy whose record lists no older task of its lineage, because it was made before
 * feature level 14, was undeleted, or has had too many copies itself.
 */
function isNamedAsCopyOf(id: string, originalId: string): boolean {
  const prefix = buildCopyPrefix(originalId)
  if (id.startsWith(prefix)) return /^[0-9a-f]{16}$/.test(id.slice(prefix.length))
  const stem = /^(.+)~rerun-\w{18}(?:@rerun-[0-9a-f]{16})?$/.exec(id)?.[1]
  return stem !== undefined && originalId.replace('@', '~').startsWith(stem)
}

/** Builds the labels of a copy, or returns undefined if there is no room for ours. */
export function buildCopyLabels(
  { definition }: TaskRecord,
  originalId: string,
  operationId: string | undefined,
): Record<string, string> | undefined {
  const { [operationLabel]: _, ...own } = decodeSpec(definition.spec).labels
  const labels: Record<string, string> = { ...own, [originalLabel]: originalId }
  if (operationId !== undefined) labels[operationLabel] = operationId
  if (originalId.length > apiLimits.labelValueCharsMax) return undefined
  return Object.keys(labels).length > apiLimits.labelCountMax ? undefined : labels
}

/** Builds the definition of a copy that is due now. Without `labels`, it has the original's. */
export function buildCopy(
  task: TaskRecord,
  labels: Record<string, string> | undefined,
  nowMs: number,
): TaskDefinition {
  const spec = decodeSpec(task.definition.spec)
  // The events that a digest has collected become the plain payload of its copy.
  const payload = resolvePayload(task, spec.payload, 0)
  const copy = withSpec(task.definition, { ...spec, labels: labels ?? spec.labels, payload })
  const noJitter = copy.extra && { extra: { ...copy.extra, jitterMs: 0 } }
  return { ...copy, ...noJitter, fireAtMs: nowMs }
}
