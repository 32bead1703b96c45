// ListTasks: one namespace and one shard after the other, a bounded amount of work per page.
// Owns: page tokens.  Does not: promise full pages; an empty page with a token means "go on".

import { createHash } from 'node:crypto'
import type { GroupId } from '#base/brand'
import { Violations } from '#engine/kernel/violations'
import type { ListAnswer } from '#engine/scheduler/local-shard'
import { recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { taskToWire } from '#engine/shard/task-output'
import { apiLimits, type MessageOutputs } from '#proto'
import type { CallContext } from '../request/status.ts'
import { checkNamespace } from '../request/validate.ts'
import { checkNextFirst, listNextFirst, nextFirst, placeText, readPlace } from './due-order.ts'
import { filterOf } from './filter-input.ts'
import type { ServiceContext } from './task-service.ts'

/** Records looked at for one page over all shards: bounds the time of a call. */
const scanPerPageMax = 20_000
/** Records looked at in one call to a shard. */
const scanPerCallMax = 5_000

interface ListTasksRequest {
  readonly namespace?: string
  readonly pageSize?: number
  readonly pageToken?: string
  readonly filter?: MessageOutputs['TaskFilter'] | null
  readonly orderBy?: string
  readonly view?: string
  readonly consistency?: string
}

/**
 * Where the next page starts. The filter's hash keeps a token from being used with another filter.
 */
interface PageToken {
  /** Only where the list is of all of them. */
  readonly namespace: string
  readonly shard: number
  readonly after: string
  readonly filter: string
}

export async function listTasks(
  context: ServiceContext,
  request: ListTasksRequest,
  call: CallContext,
): Promise<object> {
  const v = new Violations()
  const isOfAll = request.namespace === '-'
  const one = isOfAll ? '-' : checkNamespace(v, 'namespace', request.namespace)
  const wanted = filterOf({ v, field: 'filter' }, request.filter)
  const size = request.pageSize || apiLimits.pageSizeDefault
  if (size < 1 || size > apiLimits.pageSizeMax) {
    v.add('page_size', `must be 1 to ${apiLimits.pageSizeMax}`)
  }
  const orderBy = request.orderBy ?? ''
  if (orderBy === nextFirst) checkNextFirst(v, one, wanted)
  else if (orderBy !== '') v.add('order_by', `has to be "${nextFirst}" or empty`)
  const named = JSON.stringify([one, wanted, ...(orderBy === '' ? [] : [orderBy])])
  const filter = createHash('sha256').update(named).digest('base64url')
  const token = readToken(v, request.pageToken ?? '', filter.slice(0, 12))
  v.check()

  const deadlineMs = context.clock.monotonicMs() + call.timeoutMs
  const asked = { request, namespace: one, filter: wanted, size, token, deadlineMs, call }
  return orderBy === nextFirst ? await inOrder(context, asked) : await asFound(context, asked)
}

interface Asked {
  readonly request: ListTasksRequest
  /** `-`: all of them. */
  readonly namespace: string
  readonly filter: TaskFilter
  readonly size: number
  readonly token: PageToken
  readonly deadlineMs: number
  readonly call: CallContext
}

async function inOrder(context: ServiceContext, asked: Asked): Promise<object> {
  const { request, token, deadlineMs, namespace, filter, size } = asked
  const stale = request.consistency === 'READ_CONSISTENCY_STALE'
  const from = readPlace(token.shard, token.after)
  const what = { namespace, filter, size, from, stale }
  const { tasks, next } = await listNextFirst(context, what, deadlineMs)
  const full = request.view === 'VIEW_FULL'
  return {
    tasks: tasks.map(({ task, shard, clockMs }) => taskToWire(task, { shard, clockMs, full })),
    nextPageToken:
      next === undefined ? '' : writeToken({ ...token, shard: next.shard, after: placeText(next) }),
  }
}

async function asFound(context: ServiceContext, asked: Asked): Promise<object> {
  const { request, namespace: one, filter: wanted, size, token, deadlineMs, call } = asked
  const isOfAll = one === '-'
  const tasks: object[] = []
  const names = isOfAll ? await context.defaults.namespaces(call) : [one]
  // One that has gone since the last page had no tasks.
  let at = names.findIndex((name) => !isOfAll || name >= token.namespace)
  const isSame = !isOfAll || names[at] === token.namespace
  let { shard, after } = isSame ? token : { shard: 1, after: '' }
  let scanned = 0
  let bytes = 0
  const count = context.shardCount()
  for (;;) {
    const namespace = names[at]
    if (namespace === undefined) return { tasks, nextPageToken: '' }
    if (shard > count) {
      at += 1
      shard = 1
      continue
    }
    if (tasks.length >= size || scanned >= scanPerPageMax || bytes >= apiLimits.pageBytesMax) {
      const place = { namespace: isOfAll ? namespace : '', shard, after }
      return { tasks, nextPageToken: writeToken({ ...place, filter: token.filter }) }
    }
    const group = shard as GroupId
    const page: ListAnswer = await context.router.list(
      group,
      {
        kind: 'task',
        namespace,
        afterId: after,
        scanMax: scanPerCallMax,
        limit: size - tasks.length,
        bytesMax: apiLimits.pageBytesMax - bytes,
        filter: wanted,
        stale: request.consistency === 'READ_CONSISTENCY_STALE',
      },
      deadlineMs,
    )
    const view = { shard, clockMs: page.clockMs, full: request.view === 'VIEW_FULL' }
    for (const task of page.tasks) {
      const told = taskToWire(task, view)
      tasks.push(told)
      // Without payloads only labels can be long.
      bytes += view.full ? recordBytes(task) : labelBytes(told)
    }
    scanned += page.nextAfterId === undefined ? page.tasks.length : scanPerCallMax
    after = page.nextAfterId ?? ''
    if (page.nextAfterId === undefined) shard += 1
  }
}

function labelBytes({
  labels = {},
}: {
  readonly labels?: Readonly<Record<string, string>>
}): number {
  return Object.entries(labels).reduce((sum, [key, value]) => sum + key.length + value.length, 0)
}

/** The shards are 1…N; beyond the last one a page is empty, before the first nobody answers. */
function isShard(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1
}

function writeToken({ shard, after, filter, namespace }: PageToken): string {
  const fields = [1, shard, after, filter, ...(namespace === '' ? [] : [namespace])]
  return Buffer.from(JSON.stringify(fields)).toString('base64url')
}

function readToken(v: Violations, text: string, filter: string): PageToken {
  const start = { namespace: '', shard: 1, after: '', filter }
  if (text === '') return start
  try {
    const fields = JSON.parse(Buffer.from(text, 'base64url').toString()) as unknown[]
    const [version, shard, after, ofFilter, namespace = ''] = fields
    const isText = typeof after === 'string' && typeof namespace === 'string'
    if (version === 1 && isShard(shard) && isText) {
      if (ofFilter === filter) return { namespace, shard, after, filter }
      v.add('page_token', 'belongs to another namespace or filter; start again without it')
      return start
    }
  } catch {
    // Told below: whatever is wrong with it, the remedy is the same.
  }
  v.add('page_token', 'is not a token that this service gave out; start again without it')
  return start
}
