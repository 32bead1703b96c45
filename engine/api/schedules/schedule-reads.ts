// ScheduleService methods that read: get, list and count, with ordering and paging over all shards.

import { defined } from '#base/assert'
import type { RaftGroupId } from '#base/brand'
import { compareText } from '#base/order'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { Output } from '#engine/kernel/wire-types'
import { countThatFits, scheduleBytes } from '#engine/shard/query/record-bytes'
import {
  comparePositions,
  type Position,
  type ScheduleSearch,
} from '#engine/shard/query/schedule-index'
import { computeRank, type RowFilter, buildScheduleRow } from '#engine/shard/query/schedule-rows'
import { idOf, keyPrefix, lifeOf, occurrenceKey, type ScheduleRecord } from '#machine'
import type { CallContext } from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'
import { checkPaging, type Paging } from '../request/paging.ts'
import { paginate } from '../request/resource-calls.ts'
import { allShards, deadlineOf, isStale, onEveryShard, readShard } from '../request/shard-calls.ts'
import { checkNamespace } from '../request/validate.ts'
import {
  readSchedule,
  type ScheduleContext,
  type ScheduleMethods,
  buildScheduleReply,
  tryCompileTimes,
} from './schedule-calls.ts'
import {
  asksForNextRun,
  type Match,
  buildRowFilter,
  compileScheduleFilter,
} from './schedule-filter.ts'
import { nextRunMs, scheduleToWire, stateOf } from './schedule-output.ts'

/** The number of schedules to read from a shard in one call. */
const shardPageMax = 500
/** The most such calls to one shard for one page of a listing. */
const shardPagesMax = 4
/**
 * The maximum number of schedules to read for counting or sorting on this node, which is needed
 * when the shards' search index cannot serve the query.
 */
const schedulesSortedMax = 100_000

/** A schedule and the shard that it was found on. */
interface Found {
  readonly schedule: ScheduleRecord
  readonly shard: RaftGroupId
  readonly clockMs: number
}

interface Scanned {
  readonly found: Found[]
  /** The last id that was looked at, if the shard has more schedules. */
  readonly cutAt: string | undefined
}

interface Page {
  readonly page: readonly Found[]
  readonly nextPageToken: string
}

/** A page that was merged from the first few schedules of each shard. */
interface MergedPage extends Page {
  /** Whether it ends where the read of one shard stopped, so that a longer read might add to it. */
  readonly endsAtCut: boolean
}

/** The schedules that a request asks for. */
interface ScheduleQuery {
  readonly context: ScheduleContext
  readonly call: CallContext
  /** The namespace to list, or '' for all namespaces. */
  readonly namespace: string
  readonly stale: boolean
  readonly matches: Match
  /**
   * The equivalent of `matches` for the shards' search index, or undefined if it cannot be used.
   */
  readonly filter: RowFilter | undefined
}

const bytesOf = ({ schedule }: Found): number => scheduleBytes(schedule)

export const scheduleReadMethods: ScheduleMethods = {
  async GetSchedule(context, request, call) {
    const read = await readSchedule(context, request, call)
    return {
      schedule: await buildScheduleReply(context, read, request.view !== 'VIEW_BASIC', call),
    }
  },

  async ListSchedules(context, request, call) {
    const v = new Violations()
    const source = parseScheduleQuery(context, v, request, call)
    const paging = checkPaging(v, request)
    const order = parseOrder(v, request.orderBy)
    v.check()
    const { page, nextPageToken } = await findPage(source, order, paging)
    return { schedules: await toWire(source, page, request.view === 'VIEW_FULL'), nextPageToken }
  },

  async CountSchedules(context, request, call) {
    const v = new Violations()
    const source = parseScheduleQuery(context, v, request, call)
    v.check()
    const { filter } = source
    if (filter !== undefined) return await countByIndex(source, filter)
    return await countByScan(source)
  },
}

function parseScheduleQuery(
  context: ScheduleContext,
  v: Violations,
  request: RequestOf<'CountSchedules'>,
  call: CallContext,
): ScheduleQuery {
  const { namespace: given, filter } = request
  const namespace = given === '-' ? '' : checkNamespace(v, 'namespace', given)
  const matches = compileScheduleFilter(context, v, filter)
  // Discard the violations here, because `compileScheduleFilter` has already added them to `v`.
  const ofRows = asksForNextRun(filter) ? undefined : buildRowFilter(new Violations(), filter)
  return { context, call, namespace, stale: isStale(request), matches, filter: ofRows }
}

/**
 * Reads a page from the search index, by a scan in id order, or by sorting in memory. All three
 * strategies use the same page tokens, so the strategy may change between pages.
 */
function findPage(source: ScheduleQuery, order: Order, paging: Paging): Promise<Page> {
  const { filter } = source
  const { by, descending } = order
  const isById = by === 'schedule_id' && !descending
  // An unfiltered listing in id order, such as an export, needs no search index.
  const isScan = isById && Object.keys(filter ?? {}).length === 0
  if (filter !== undefined && by !== 'next_run_time' && !isScan) {
    const query = { filter, order: by, descending }
    return readShares(source, paging, (limit) => pageByIndex(source, { ...query, limit }, paging))
  }
  if (!isById) return pageByOrder(source, order, paging)
  // A filter on the next run may match few schedules, so its scans read whole pages anyway.
  if (filter === undefined) return pageById(source, paging, paging.pageSize)
  return readShares(source, paging, (limit) => pageById(source, paging, limit))
}

/**
 * Asks each shard only for its likely share of a page, because the next page reads any surplus
 * again. Ids are hashed to shards, so a share rarely exceeds its mean by three standard deviations.
 * If one does, every shard is asked for a whole page.
 */
async function readShares(
  { context }: ScheduleQuery,
  { pageSize }: Paging,
  read: (limitPerShard: number) => Promise<MergedPage>,
): Promise<Page> {
  const mean = pageSize / context.shardCount()
  const share = Math.min(pageSize, Math.ceil(mean + 3 * Math.sqrt(mean)) + 1)
  const merged = await read(share)
  return merged.endsAtCut && share < pageSize ? await read(pageSize) : merged
}

function search(source: ScheduleQuery, query: Omit<ScheduleSearch, 'namespace'>) {
  const { context, call, namespace, stale } = source
  return onEveryShard(context, call, async (shard, deadlineMs) => {
    const asked = { ...query, namespace, stale }
    return { shard, ...(await context.router.call(shard, 'schedules', asked, deadlineMs)) }
  })
}

async function countByIndex(
  source: ScheduleQuery,
  filter: RowFilter,
): Promise<Output<'CountSchedulesResponse'>> {
  const query = { filter, order: 'schedule_id', descending: false, after: null, limit: 0 } as const
  const parts = await search(source, query)
  const total = (name: keyof Output<'CountSchedulesResponse'>): string =>
    String(parts.reduce((sum, { counts }) => sum + counts[name], 0))
  return {
    count: total('count'),
    activeCount: total('activeCount'),
    pausedCount: total('pausedCount'),
    failingCount: total('failingCount'),
  }
}

async function countByScan(source: ScheduleQuery): Promise<Output<'CountSchedulesResponse'>> {
  const counts = { all: 0, active: 0, paused: 0, failing: 0 }
  for await (const found of scanAllShards(source)) {
    for (const { schedule } of found) {
      counts.all += 1
      if (stateOf(schedule) === 'SCHEDULE_STATE_ACTIVE') counts.active += 1
      if (stateOf(schedule) === 'SCHEDULE_STATE_PAUSED') counts.paused += 1
      if (lifeOf(schedule).failuresInRow > 0) counts.failing += 1
    }
  }
  return {
    count: String(counts.all),
    activeCount: String(counts.active),
    pausedCount: String(counts.paused),
    failingCount: String(counts.failing),
  }
}

async function pageByIndex(
  source: ScheduleQuery,
  query: Pick<ScheduleSearch, 'filter' | 'order' | 'descending' | 'limit'>,
  { pageToken, pageSize }: Paging,
): Promise<MergedPage> {
  const isById = query.order === 'schedule_id'
  const prefix = isById && !query.descending && source.namespace ? keyPrefix(source.namespace) : ''
  const [rank, key = ''] = isById ? [0, prefix + pageToken] : pageToken.split(' ')
  const after = pageToken === '' ? null : { rank: Number(rank), key }
  const parts = await search(source, { ...query, after })
  const compare = comparePositions(query.descending)
  // A shard that returned a full page may have more schedules that sort before other shards'
  // results. The merged order is therefore reliable only up to the earliest such cut-off.
  const [cut] = parts.flatMap(({ cutAt }) => cutAt ?? []).sort(compare)
  const sure = parts
    .flatMap(({ schedules, positions, shard, clockMs }) =>
      schedules.map((schedule, at) => ({
        schedule,
        shard,
        clockMs,
        at: defined(positions[at], 'a position'),
      })),
    )
    .filter(({ at }) => cut === undefined || compare(at, cut) <= 0)
    .sort((a, b) => compare(a.at, b.at))
  const page = sure.slice(0, countThatFits(sure, pageSize, bytesOf))
  const last = page.length < sure.length ? page.at(-1)?.at : cut
  if (last === undefined) return { page, nextPageToken: '', endsAtCut: false }
  const nextPageToken = isById ? last.key.slice(prefix.length) : formatPageToken(last)
  return { page, nextPageToken, endsAtCut: page.length === sure.length }
}

function formatPageToken({ rank, key }: Position): string {
  return `${String(rank).padStart(16, '0')} ${key}`
}

/** Merges the shards' pages, each of which is in key order. */
async function pageById(
  source: ScheduleQuery,
  paging: Paging,
  limitPerShard: number,
): Promise<MergedPage> {
  const parts = await Promise.all(
    allShards(source.context).map((shard) =>
      scanShard(source, shard, paging.pageToken, limitPerShard),
    ),
  )
  const id = ({ schedule: { key } }: Found): string => (source.namespace === '' ? key : idOf(key))
  const sorted = parts.flatMap(({ found }) => found).sort((a, b) => compareText(id(a), id(b)))
  // A shard whose scan stopped early may have more schedules that sort before other shards'
  // results. The merged order is therefore reliable only up to the earliest such cut-off.
  const [cut] = parts.flatMap(({ cutAt }) => cutAt ?? []).sort(compareText)
  const sure = cut === undefined ? sorted : sorted.filter((one) => id(one) <= cut)
  const page = sure.slice(0, countThatFits(sure, paging.pageSize, bytesOf))
  const last = page.length < sure.length ? page.at(-1) : undefined
  if (last !== undefined) return { page, nextPageToken: id(last), endsAtCut: false }
  return { page, nextPageToken: cut ?? '', endsAtCut: cut !== undefined }
}

async function pageByOrder(source: ScheduleQuery, order: Order, paging: Paging): Promise<Page> {
  // `first` has the schedules that would fill the page so far, and the one after them.
  let first: (Found & { readonly token: string })[] = []
  let fitting = 0
  const bounds = { ...paging, ...order, pageSize: paging.pageSize + 1 }
  for await (const found of scanAllShards(source)) {
    const keyed = found.map((one) => ({ ...one, token: sortKey(source, order, one.schedule) }))
    const { items } = paginate([...first, ...keyed], bounds, ({ token }) => token)
    fitting = countThatFits(items, paging.pageSize, bytesOf)
    first = items.slice(0, fitting + 1)
  }
  const page = first.slice(0, fitting)
  return { page, nextPageToken: fitting < first.length ? (page.at(-1)?.token ?? '') : '' }
}

/** Builds a string that sorts in the requested order. It also serves as the page token. */
function sortKey({ context }: ScheduleQuery, { by }: Order, schedule: ScheduleRecord): string {
  const { key } = schedule
  if (by === 'schedule_id') return key
  if (by !== 'next_run_time')
    return formatPageToken({ rank: computeRank(by, buildScheduleRow(schedule)), key })
  // Schedules without a next run come last.
  const rank =
    nextRunMs(schedule, tryCompileTimes(context, schedule), context.clock.wallMs()) ||
    Number.MAX_SAFE_INTEGER
  return formatPageToken({ rank, key })
}

/**
 * Yields all matching schedules in small batches. Callers must not keep them all, because each has
 * its payload.
 */
async function* scanAllShards(source: ScheduleQuery): AsyncGenerator<readonly Found[]> {
  let count = 0
  for (const shard of allShards(source.context)) {
    for (let afterId: string | undefined = ''; afterId !== undefined;) {
      const { found, cutAt }: Scanned = await scanPage(source, shard, afterId)
      count += found.length
      if (count > schedulesSortedMax) {
        const remedy = 'narrow the filter, or order by schedule_id'
        const message = `more than ${schedulesSortedMax} schedules match; ${remedy}`
        const metadata = { limit: 'schedulesSortedMax' }
        throw new SchedulerError('OVERLOADED', message, { metadata })
      }
      yield found
      afterId = cutAt
    }
  }
}

/** Reads a shard until it has found `count` schedules, or has read `shardPagesMax` times. */
async function scanShard(
  source: ScheduleQuery,
  shard: RaftGroupId,
  afterId: string,
  count: number,
): Promise<Scanned> {
  // Without a filter, one more is enough. It shows whether another page follows.
  const isAll = source.filter !== undefined && Object.keys(source.filter).length === 0
  const limit = isAll ? Math.min(shardPageMax, count + 1) : shardPageMax
  const { found, ...first } = await scanPage(source, shard, afterId, limit)
  let { cutAt } = first
  for (let pages = 1; pages < shardPagesMax && cutAt !== undefined; pages += 1) {
    if (found.length >= count) break
    const next = await scanPage(source, shard, cutAt)
    found.push(...next.found)
    cutAt = next.cutAt
  }
  return { found, cutAt }
}

async function scanPage(
  { context, namespace, stale, call, matches }: ScheduleQuery,
  shard: RaftGroupId,
  afterId: string,
  limit: number = shardPageMax,
): Promise<Scanned> {
  const bounds = { scanMax: limit, limit }
  const list = { kind: 'schedule', namespace, afterId, filter: {}, stale, ...bounds } as const
  const page = await context.router.call(shard, 'list', list, deadlineOf(context, call))
  const { clockMs, nextAfterId: cutAt } = page
  const found = page.schedules.filter(matches).map((schedule) => ({ schedule, shard, clockMs }))
  return { found, cutAt }
}

/** Converts schedules to API messages. Reading their newest tasks takes one call per shard. */
async function toWire(
  source: ScheduleQuery,
  page: readonly Found[],
  full: boolean,
): Promise<Output<'Schedule'>[]> {
  const { context, call } = source
  const lastKey = ({ schedule }: Found): string =>
    occurrenceKey(schedule.key, lifeOf(schedule).lastTaskMs)
  const haveRun = page.filter(({ schedule }) => lifeOf(schedule).lastTaskMs !== 0)
  const reads = [...Map.groupBy(haveRun, ({ shard }) => shard)].map(([shard, raftGroup]) =>
    readShard(context, shard, { tasks: raftGroup.map(lastKey), stale: true }, call),
  )
  const tasks = (await Promise.all(reads)).flatMap((answer) => answer.tasks)
  const lastTasks = new Map(tasks.map((task) => [task?.key, task]))
  const isPortable = call.isApplied
  return page.map((found) => {
    const lastTask = lastTasks.get(lastKey(found))
    const times = tryCompileTimes(context, found.schedule)
    return scheduleToWire(found.schedule, { ...found, full, times, lastTask, isPortable })
  })
}

const orders = [
  'schedule_id',
  'create_time',
  'update_time',
  'next_run_time',
  'failing_first',
] as const

interface Order {
  readonly by: (typeof orders)[number]
  readonly descending: boolean
}

function parseOrder(v: Violations, text: string): Order {
  const [field, direction = 'asc', more] = text.trim().split(/\s+/)
  const by = orders.find((order) => order === field)
  const isDirection = direction === 'asc' || direction === 'desc'
  if (text !== '' && (by === undefined || !isDirection || more !== undefined)) {
    v.add('order_by', `must be one of ${orders.join(', ')}, with " desc" to reverse it`)
  }
  return { by: by ?? 'schedule_id', descending: direction === 'desc' }
}
