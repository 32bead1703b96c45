// Calls from the API to the shards: routing, deadlines, fan-out, etags and idempotency hashes.

import type { RaftGroupId } from '#base/brand'
import type { ShardFeature } from '#engine/cluster/metadata/feature-levels'
import { type ErrorCode, SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type {
  ListAnswer,
  ListRequest,
  ReadRequest,
  WriteAnswer,
  WriteRequest,
} from '#engine/leader/shard-calls'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { parseEtagVersion } from '#engine/shard/task-output'
import { type Command, joinKey, type Outcome, type QualifiedName, requestSpan } from '#machine'
import { shardOf } from '#proto'
import type { CallContext, ServiceContext, ShardContext } from './context.ts'
import { hashRequest } from './request-content.ts'
import { checkRequestId } from './validate.ts'

export function deadlineOf({ clock }: ShardContext, call: CallContext): number {
  return call.untilMs ?? clock.monotonicMs() + call.timeoutMs
}

export function allShards({ shardCount }: ShardContext): RaftGroupId[] {
  return Array.from({ length: shardCount() }, (_, at) => (at + 1) as RaftGroupId)
}

/** Queries all shards concurrently. The results are in shard order. */
export function onEveryShard<T>(
  context: ShardContext,
  call: CallContext,
  query: (shard: RaftGroupId, deadlineMs: number) => Promise<T>,
): Promise<T[]> {
  const deadlineMs = deadlineOf(context, call)
  return Promise.all(allShards(context).map((shard) => query(shard, deadlineMs)))
}

/** The maximum number of rows that `findFirstMatches` scans in one call to a shard. */
const scanMax = 1_000

/**
 * Returns each shard's first page that has a match, or an empty page if the shard has none. One
 * empty page proves nothing, since all of its rows may belong to tasks that were just deleted.
 */
export function findFirstMatches(
  context: ShardContext,
  call: CallContext,
  query: Pick<ListRequest, 'kind' | 'namespace' | 'filter' | 'limit'>,
): Promise<ListAnswer[]> {
  return onEveryShard(context, call, async (shard, deadlineMs) => {
    for (let afterId = ''; ;) {
      const list = { ...query, afterId, scanMax, stale: false }
      const page = await context.router.call(shard, 'list', list, deadlineMs)
      const hasMatch = page.tasks.length + page.schedules.length > 0
      if (hasMatch || page.nextAfterId === undefined) return page
      afterId = page.nextAfterId
    }
  })
}

/**
 * Rejects a field until the whole cluster supports its feature. An older node would ignore the
 * field, and so do something other than what was requested.
 */
export function assertFeatureEnabled(
  context: { readonly router: Pick<ShardContext['router'], 'allows'> },
  feature: ShardFeature,
  field: string,
): void {
  if (context.router.allows(feature)) return
  const remedy = 'upgrade all nodes, then run "schedctl cluster finalize"'
  throw new SchedulerError('UPGRADE_NOT_FINALIZED', `${field} is new in this version: ${remedy}`)
}

export function isStale(request: { readonly consistency?: string }): boolean {
  return request.consistency === 'READ_CONSISTENCY_STALE'
}

/** The name of a task or schedule, and its shard. */
export interface Located extends QualifiedName {
  readonly key: string
  readonly shard: RaftGroupId
}

export function locate({ shardCount }: ShardContext, namespace: string, id: string): Located {
  const shard = shardOf(namespace, id, shardCount()) as RaftGroupId
  return { namespace, id, key: joinKey(namespace, id), shard }
}

export function readShard(
  context: ShardContext,
  shard: RaftGroupId,
  read: Partial<ReadRequest>,
  call: CallContext,
): Promise<WriteAnswer> {
  const request = { tasks: [], schedules: [], stale: false, ...read }
  return context.router.call(shard, 'read', request, deadlineOf(context, call))
}

/**
 * The approximate size of a command, excluding the encoded task definition (such as the payload).
 */
export const commandBytes = 128

export function buildWriteRequest(
  commands: readonly Command[],
  bytes: number = commands.length * commandBytes,
  returnTasks: readonly string[] = [],
): WriteRequest {
  return { commands: commands.map(commandToFields), bytes, returnTasks, returnSchedules: [] }
}

export type Accepted = Extract<Outcome, { ok: true }>

export function isRefused(outcome: Outcome | undefined, code: ErrorCode): boolean {
  return outcome?.ok === false && outcome.code === code
}

export function parseEtag(v: Violations, field: string, etag = ''): number | undefined {
  if (etag === '') return undefined
  const version = parseEtagVersion(etag)
  if (version === undefined) v.add(field, 'is not an etag that this service gave out')
  return version
}

/**
 * Builds the fields that make a command conditional and idempotent. `kind` is part of the stored
 * hash, so its values must not change.
 */
export function buildCommandGuards(
  context: ServiceContext,
  v: Violations,
  kind: string,
  request: { readonly requestId: string; readonly etag?: string },
): { readonly expectedVersion: number; readonly requestHash: number } {
  const requestId = checkRequestId(v, request.requestId)
  const requestHash = computeRequestHash(context, kind, requestId, hashRequest(request))
  return { expectedVersion: parseEtag(v, 'etag', request.etag) ?? 0, requestHash }
}

/**
 * Computes the idempotency hash. The low 32 bits hash the request id and the higher bits hash the
 * content (`hashContent`), so the state machine can distinguish a retry from a reused id. A call
 * without a request id gets a random hash, which only the engine's internal retries share.
 */
export function computeRequestHash(
  { random }: ServiceContext,
  kind: string,
  requestId: string,
  content: number,
): number {
  if (requestId === '') return random(1, 2 ** 48)
  return content * requestSpan + (hash53(`by ${kind} ${requestId}`) % requestSpan || 1)
}

/** The fields of a command that applies to any version of its record, and has no request id. */
export const unconditional = { expectedVersion: 0, requestHash: 0 } as const
