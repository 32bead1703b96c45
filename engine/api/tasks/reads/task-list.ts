// Implements ListTasks. Unless an order is requested, it scans one namespace and one shard after
// another. The work per page is bounded, so a page may be short or even empty. The list ends only
// when a page has no token.

import type { RaftGroupId } from '#base/brand'
import { Violations } from '#engine/kernel/violations'
import type { Output, WireTask } from '#engine/kernel/wire-types'
import type { ListRequest } from '#engine/leader/shard-calls'
import { recordBytes } from '#engine/shard/query/record-bytes'
import { taskToWire } from '#engine/shard/task-output'
import { apiLimits, shardOf } from '#proto'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import type { Methods } from '#engine/api/request/methods'
import {
  checkPaging,
  checkTokenShards,
  decodeToken,
  encodeToken,
  fingerprint,
} from '#engine/api/request/paging'
import { refresh } from '#engine/api/request/resource-calls'
import { deadlineOf, isStale, onEveryShard } from '#engine/api/request/shard-calls'
import { checkNamespace } from '#engine/api/request/validate'
import {
  checkNextFirst,
  toShardCursor,
  merge,
  nextFirst,
  formatPosition,
  readPosition,
  waitingOnly,
} from './due-order.ts'
import { parseTaskFilter } from './filter-input.ts'
import { resolveFilter } from './filter-resolution.ts'
import {
  checkNewestFirst,
  exhaustedCursor,
  pageSizePerShard,
  mergeNewest,
  newestFirst,
  readCursors,
  scanLimitPerShard,
} from './newest-order.ts'
import { foundToWire } from '../calls/task-calls.ts'

/** The maximum number of records that all shards scan for one page. It bounds a call's duration. */
const scanPerPageMax = 20_000
/** The maximum number of records to scan in one call to a shard. */
const scanPerCallMax = 5_000

/** Where the next page starts. The filter's hash binds the token to its query. */
interface PageToken {
  /** The namespace in which to continue if all namespaces are listed, and otherwise ''. */
  readonly namespace: string
  readonly shard: number
  readonly after: string
  readonly filter: string
  readonly shardCount: number
}

interface Listing {
  /** The query for the shards. Its namespace is `-` if all namespaces are listed. */
  readonly query: Omit<ListRequest, 'afterId'>
  readonly token: PageToken
  readonly full: boolean
  readonly call: CallContext
}

export const taskListMethods: Methods<'TaskService'> = {
  async ListTasks(context, request, call) {
    const v = new Violations()
    const { orderBy, namespace: given } = request
    const namespace = given === '-' ? given : checkNamespace(v, 'namespace', given)
    const asked = parseTaskFilter({ v, field: 'filter' }, request.filter)
    const { pageSize: limit, pageToken } = checkPaging(v, request)
    if (orderBy === nextFirst) checkNextFirst(v, namespace, asked)
    else if (orderBy === newestFirst) checkNewestFirst(v, namespace)
    else if (orderBy !== '') {
      v.add('order_by', `has to be "${newestFirst}", "${nextFirst}" or empty`)
    }
    const queryId = fingerprint([namespace, asked, ...(orderBy === '' ? [] : [orderBy])])
    const token = readToken(v, pageToken, queryId, context.shardCount())
    v.check()
    const filter = await resolveFilter(context, namespace, asked, call)
    const bounds = { limit, scanMax: scanPerCallMax, bytesMax: apiLimits.pageBytesMax }
    const query = { kind: 'task', namespace, filter, stale: isStale(request), ...bounds } as const
    const list = orderedLists[orderBy] ?? listByShard
    const page = await list(context, { query, token, full: request.view === 'VIEW_FULL', call })
    return filter.payload === undefined ? { ...page, scannedCount: '0' } : page
  },
}

const orderedLists: Readonly<Record<string, typeof listByShard>> = {
  [newestFirst]: listNewest,
  [nextFirst]: listByDueTime,
}

async function listNewest(
  context: ServiceContext,
  listing: Listing,
): Promise<Output<'ListTasksResponse'>> {
  const { query, token, full, call } = listing
  const { namespace, filter, stale } = query
  const count = context.shardCount()
  const cursors = readCursors(token.after, count)
  const bounds = { limit: pageSizePerShard(query.limit, count), scanMax: scanLimitPerShard(count) }
  const parts = await onEveryShard(context, call, async (shard, deadlineMs) => {
    const before = cursors[shard - 1] ?? exhaustedCursor
    if (before === exhaustedCursor) return { tasks: [], next: null, clockMs: 0, scanned: 0 }
    const newest = { namespace, filter, stale, before, ...bounds }
    return await context.router.call(shard, 'newest', newest, deadlineMs)
  })
  const { tasks, after } = mergeNewest(parts, query.limit)
  const nextPageToken = after === undefined ? '' : writeToken({ ...token, after })
  return {
    tasks: tasks.map((found) => foundToWire(found, full)),
    nextPageToken,
    scannedCount: sumScanned(parts),
  }
}

async function listByDueTime(
  context: ServiceContext,
  listing: Listing,
): Promise<Output<'ListTasksResponse'>> {
  const { query, token, full, call } = listing
  const from = readPosition(token.shard, token.after)
  const filter = waitingOnly(query.filter)
  const parts = await onEveryShard(context, call, async (shard, deadlineMs) => {
    const list = { ...query, filter, afterId: from === undefined ? '' : toShardCursor(shard, from) }
    return { shard, ...(await context.router.call(shard, 'list', list, deadlineMs)) }
  })
  const { tasks, next } = merge(parts, query.limit)
  const nextToken = next && writeToken({ ...token, shard: next.shard, after: formatPosition(next) })
  return {
    tasks: tasks.map((found) => foundToWire(found, full)),
    nextPageToken: nextToken ?? '',
    scannedCount: sumScanned(parts),
  }
}

async function listByShard(
  context: ServiceContext,
  listing: Listing,
): Promise<Output<'ListTasksResponse'>> {
  const { query, token, full, call } = listing
  const size = query.limit
  const deadlineMs = deadlineOf(context, call)
  const isOfAll = query.namespace === '-'
  const tasks: Output<'Task'>[] = []
  if (isOfAll) await refresh(context, call)
  const names = isOfAll
    ? context.view.namespaces().map(({ message }) => message.namespace)
    : [query.namespace]
  // If the token's namespace has been deleted, it had no tasks left. Continue with the next one.
  let at = names.findIndex((name) => !isOfAll || name >= token.namespace)
  const isSame = !isOfAll || names[at] === token.namespace
  let { shard, after } = isSame ? token : { shard: 1, after: '' }
  let scanned = 0
  let bytes = 0
  let readCount = 0
  const count = context.shardCount()
  for (;;) {
    const namespace = names[at]
    if (namespace === undefined)
      return { tasks, nextPageToken: '', scannedCount: String(readCount) }
    if (shard > count) {
      at += 1
      shard = 1
      continue
    }
    const { parentId } = query.filter
    // Children are on their parent's shard.
    if (parentId !== undefined && shard !== shardOf(namespace, parentId, count)) {
      shard += 1
      continue
    }
    if (tasks.length >= size || scanned >= scanPerPageMax || bytes >= apiLimits.pageBytesMax) {
      const position = { namespace: isOfAll ? namespace : '', shard, after }
      return {
        tasks,
        nextPageToken: writeToken({ ...token, ...position }),
        scannedCount: String(readCount),
      }
    }
    const room = { limit: size - tasks.length, bytesMax: apiLimits.pageBytesMax - bytes }
    const list = { ...query, ...room, namespace, afterId: after }
    const page = await context.router.call(shard as RaftGroupId, 'list', list, deadlineMs)
    const view = { shard, clockMs: page.clockMs, full }
    for (const task of page.tasks) {
      const wire = taskToWire(task, view)
      tasks.push(wire)
      // The basic view has no payloads, so only the labels can be large.
      bytes += full ? recordBytes(task) : labelBytes(wire)
    }
    scanned += page.nextAfterId === undefined ? page.tasks.length : scanPerCallMax
    readCount += page.scanned ?? 0
    after = page.nextAfterId ?? ''
    if (page.nextAfterId === undefined) shard += 1
  }
}

function sumScanned(parts: readonly { readonly scanned?: number }[]): string {
  return String(parts.reduce((sum, { scanned = 0 }) => sum + scanned, 0))
}

function labelBytes({ labels = {} }: Pick<WireTask, 'labels'>): number {
  return Object.entries(labels).reduce((sum, [key, value]) => sum + key.length + value.length, 0)
}

function writeToken({ shard, after, filter, namespace, shardCount }: PageToken): string {
  return encodeToken([shard, after, filter, namespace, shardCount])
}

function readToken(v: Violations, text: string, filter: string, shardCount: number): PageToken {
  const fields = decodeToken<[number, string, string, string?, number?]>(v, text, (given) => {
    const [shard, after, , namespace = ''] = given
    // Shards are numbered from 1. A number that is too high just gives an empty page, but no node
    // would respond for shard 0.
    const isShard = Number.isSafeInteger(shard) && shard >= 1
    return isShard && typeof after === 'string' && typeof namespace === 'string'
  })
  const [shard, after, ofFilter, namespace = ''] = fields ?? [1, '', filter]
  if (ofFilter !== filter) {
    v.add('page_token', 'belongs to another namespace or filter; start again without it')
  }
  checkTokenShards(v, fields?.[4], shardCount)
  return { namespace, shard, after, filter, shardCount }
}
