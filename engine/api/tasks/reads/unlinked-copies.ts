// Finds the copies that reruns made before feature level 14. Their records have no lineage, but
// their ids can be derived again for as long as the catalog keeps the record of their operation.

import { decodeOperation, type OperationRequest } from '#engine/catalog/operation-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { memoized } from '#engine/kernel/caches'
import { decodeSpec } from '#engine/shard/codec/task-spec'
import { joinKey, siblingKey, splitKey, type TaskRecord } from '#machine'
import { idOnShard, shardOf } from '#proto'
import { operationLabel, originalLabel } from '../input/rerun-copy.ts'
import { sha256Hex } from '../input/task-extras.ts'

const alphabet = 'abcdefghijklmnopqrstuvwxyz0123456789'
/** A copy's id begins with this much of the original's, which leaves room for the suffix. */
const stemCharsMax = 170
/** Each operation costs a read for every selected task, so only the latest ones are considered. */
const operationsMax = 20

const decodeOnce = memoized(decodeOperation)

/** An operation decides this when it begins, because a repeated page must derive the same ids. */
export function linksCopies({ details }: OperationRequest): boolean {
  return details['linksCopies'] === true
}

/** Lists the ids of the operations that have made unlinked copies in a namespace. */
export function listUnlinkedReruns(table: ResourceReader, namespace: string): string[] {
  const reruns = table.list('operation').filter(({ value }) => {
    const { request } = decodeOnce(value)
    const isRerun = request.kind === 'OPERATION_KIND_RERUN_TASKS' && !request.dryRun
    return isRerun && request.namespace === namespace && !linksCopies(request)
  })
  reruns.sort((a, b) => a.createdMs - b.createdMs)
  return reruns.slice(-operationsMax).map(({ key }) => key)
}

/** Derives the key of an unlinked copy, which is on its original's shard (RERUN-1). */
export function deriveUnlinkedKey(key: string, operationId: string, shardCount: number): string {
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

/** Returns the key of the task of which this one is an unlinked copy, if it is one. */
export function findUnlinkedSource(task: TaskRecord, shardCount: number): string | undefined {
  const { labels } = decodeSpec(task.definition.spec)
  const [id, operationId] = [labels[originalLabel], labels[operationLabel]]
  if (id === undefined || operationId === undefined) return undefined
  // The labels alone prove nothing, because a user's duplicate of a copy has them too.
  const key = siblingKey(task.key, id)
  return deriveUnlinkedKey(key, operationId, shardCount) === task.key ? key : undefined
}
