// Implements the methods of QueueService for concurrency keys. A key, such as a customer id, marks
// a subset of a queue's tasks that can have its own limits, weight and pause. The shard leaders
// enforce these settings (catalog/active-pauses.ts, dispatch/limits).

import {
  keyCodec,
  type KeyMessage,
  type KeyName,
  readKeyRecord,
  pauseInForce,
  listRecordedKeys,
  recordKey,
} from '#engine/catalog/key-record'
import { afterWrite } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { ShardCalls } from '#engine/leader/shard-calls'
import { type KeyCounts, mergeQueueKeys, type QueueKeys } from '#engine/shard/stats/queue-keys'
import type {
  CallContext,
  ResourceContext,
  ServiceContext,
  ShardContext,
} from '../request/context.ts'
import type { Methods, RequestOf } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { checkRange, checkRateLimit } from '../request/policy-input.ts'
import { commitChanges, refresh } from '../request/resource-calls.ts'
import { onEveryShard } from '../request/shard-calls.ts'
import { checkRequestId } from '../request/validate.ts'
import { checkPause } from '../service/checks.ts'
import { checkName, resourceName } from '../service/crud.ts'
import { choosePause, warnIfPauseKept } from '../service/repeated-pause.ts'
import { checkConcurrencyKey } from '../tasks/input/task-extras.ts'
import { findQueue } from './queue-service.ts'

const weightMax = 100

export const keyMethods: Methods<'QueueService'> = {
  /** Merges the keys that have tasks with the keys that have settings. */
  async ListKeys(context, request, call) {
    const v = new Violations()
    const { pageSize: limit, pageToken: after } = checkPaging(v, request)
    const { namespace, id: queueId } = checkName(v, 'queue', request)
    v.check()
    await refresh(context, call)
    findQueue(context, resourceName(namespace, queueId))
    const { keyPrefix: prefix } = request
    const query = { namespace, queue: queueId, after, prefix, limit }
    const { found, isCut, isIncomplete: incomplete } = await countKeys(context, query, call)
    const counts = new Map(found.map((each) => [each.key, each]))
    const recorded = listRecordedKeys(context.store.table, { namespace, queueId })
    const matching = recorded.filter((key) => key > after && key.startsWith(prefix))
    const lastKey = isCut ? found.at(-1)?.key : undefined
    const all = [...new Set([...counts.keys(), ...matching])]
      .filter((key) => lastKey === undefined || key <= lastKey)
      .sort()
    const page = all.slice(0, limit)
    const isLast = page.length === all.length && lastKey === undefined
    const nextPageToken = isLast ? '' : (page.at(-1) ?? lastKey ?? '')
    const keys = page.map((key) => toWire(context, { namespace, queueId, key }, counts.get(key)))
    return { keys: request.onlyHeld ? keys.filter(isHeld) : keys, nextPageToken, incomplete }
  },

  SetKeyLimit: patchKey('SetKeyLimit', (v, { limit, weight }) => {
    checkRateLimit({ v, field: 'limit' }, limit)
    checkRange({ v, field: 'weight' }, weight, { min: 0, max: weightMax })
    return { limit, weight }
  }),
  PauseKey: patchKey('PauseKey', (v, request, nowMs) => ({ pause: checkPause(v, request, nowMs) })),
  ResumeKey: patchKey('ResumeKey', () => ({ pause: null })),
}

/** Makes a method that changes some settings of a key. A key without settings has no record. */
function patchKey<M extends 'SetKeyLimit' | 'PauseKey' | 'ResumeKey'>(
  method: M,
  patchOf: (v: Violations, request: RequestOf<M>, nowMs: number) => Partial<KeyMessage>,
) {
  return async (context: ServiceContext, request: RequestOf<M>, call: CallContext) => {
    const v = new Violations()
    const patch = patchOf(v, request, context.clock.wallMs())
    const { requestId, key } = request
    checkRequestId(v, requestId)
    const queue = checkName(v, 'queue', request)
    if (key === '') v.add('key', 'is required')
    checkConcurrencyKey(v, 'key', key)
    v.check()
    const name = { namespace: queue.namespace, queueId: queue.id, key }
    await commitChanges(context, { call, requestId, method }, () => {
      findQueue(context, queue)
      const { message, version } = readKeyRecord(context.store.table, name)
      const { limit, weight, pause: wanted } = { ...message, ...patch }
      const mayKeep = 'replace' in request && !request.replace
      const pause = mayKeep && wanted ? choosePause(message.pause, wanted) : wanted
      const hasSettings = limit !== null || weight !== 0 || pause !== null
      if (!hasSettings && version === undefined) return []
      const value = hasSettings ? keyCodec.encode({ ...name, limit, weight, pause }) : undefined
      return [{ kind: 'key', key: recordKey(name), expected: version ?? 'absent', value }]
    })
    // A prefix query with limit 1 finds this key, since it sorts before all longer matches.
    const query = { namespace: queue.namespace, queue: queue.id, after: '', prefix: key, limit: 1 }
    const { found } = await afterWrite(countKeys(context, query, call))
    const counts = found.find((each) => each.key === key)
    const changed = toWire(context, name, counts)
    const warnings = patch.pause ? warnIfPauseKept(changed.pause, patch.pause) : []
    return { key: changed, warnings }
  }
}

async function countKeys(
  context: ShardContext,
  query: Omit<ShardCalls['queueKeys']['request'], 'stale'>,
  call: CallContext,
): Promise<QueueKeys> {
  const parts = await onEveryShard(context, call, (shard, deadlineMs) =>
    context.router.call(shard, 'queueKeys', { ...query, stale: false }, deadlineMs),
  )
  return mergeQueueKeys(parts)
}

function toWire({ store, clock }: ResourceContext, name: KeyName, counts?: KeyCounts): KeyMessage {
  const { message } = readKeyRecord(store.table, name)
  return {
    ...message,
    ...name,
    pause: pauseInForce(message, clock.wallMs()),
    readyCount: String(counts?.ready ?? 0),
    inFlightCount: String(counts?.inFlight ?? 0),
    pendingCount: String(counts?.pending ?? 0),
    throttledUntil: toTimestamp(counts?.throttledUntilMs ?? 0),
  }
}

const isHeld = (key: KeyMessage): boolean => key.pause !== null || key.throttledUntil !== null
