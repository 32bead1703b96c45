// Tasks that wait, over all shards, the next one first: by the index that says when each is due.
// Owns: the merge, and tokens of such pages.  Does not: read a shard (shard/query/task-search.ts).
//   TASKLIST-1. Pages of any size are the whole list, each task once, in one order, as long as none
//        changes meanwhile.

import type { GroupId } from '#base/brand'
import type { Violations } from '#engine/kernel/violations'
import { countThatFits, recordBytes } from '#engine/shard/query/record-bytes'
import type { TaskFilter } from '#engine/shard/query/task-filter'
import { planOf } from '#engine/shard/query/task-plan'
import type { TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import type { ServiceContext } from './task-service.ts'

export const nextFirst = 'next_attempt_time'

/** Records that a shard looks at for one page. */
const scanPerShardMax = 5_000
/** After every number that a task can have. */
const lastNumber = 2 ** 52

/** A place in the order: sooner ones first, then lower shards and numbers. */
export interface Place {
  readonly dueMs: number
  readonly shard: number
  readonly number: number
}

export interface WaitingTask {
  readonly task: TaskRecord
  readonly shard: number
  readonly clockMs: number
}

export interface WaitingPage {
  readonly tasks: readonly WaitingTask[]
  /** The last place that was looked at; undefined: nothing is left. */
  readonly next: Place | undefined
}

/** Only tasks that wait have such a time. */
function waitingOnly(filter: TaskFilter): TaskFilter {
  return { ...filter, nextAttemptTime: { fromMs: 1, ...filter.nextAttemptTime } }
}

/** Other indexes are narrower where they apply, and in another order. */
export function checkNextFirst(v: Violations, namespace: string, filter: TaskFilter): void {
  const [place, ...others] = planOf(namespace, waitingOnly(filter), 0)
  if (namespace !== '-' && place?.type === 'due' && others.length === 0) return
  v.add(
    'order_by',
    `"${nextFirst}" is for one namespace, and for a filter of nothing but times and states ` +
      'among which PENDING or READY is; leave it out for other filters',
  )
}

export async function listNextFirst(
  context: ServiceContext,
  asked: {
    readonly namespace: string
    readonly filter: TaskFilter
    readonly size: number
    readonly from: Place | undefined
    readonly stale: boolean
  },
  deadlineMs: number,
): Promise<WaitingPage> {
  const { namespace, size, from, stale } = asked
  const filter = waitingOnly(asked.filter)
  const shards = Array.from({ length: context.shardCount() }, (_, i) => i + 1)
  const query = { kind: 'task', namespace, filter, stale, limit: size } as const
  const bounds = { scanMax: scanPerShardMax, bytesMax: apiLimits.pageBytesMax }
  const parts = await Promise.all(
    shards.map(async (shard) => {
      const afterId = from === undefined ? '' : cursorIn(shard, from)
      const request = { ...query, ...bounds, afterId }
      const answer = await context.router.list(shard as GroupId, request, deadlineMs)
      return { shard, ...answer }
    }),
  )
  return merge(parts, size)
}

/** What one shard gave: its part in order, and how far it has looked unless that is the end. */
export interface ShardPart {
  readonly shard: number
  readonly tasks: readonly TaskRecord[]
  readonly clockMs: number
  readonly nextAfterId: string | undefined
}

/** No further than the first place up to which some shard has looked. */
export function merge(parts: readonly ShardPart[], size: number): WaitingPage {
  const ends = parts.flatMap(({ shard, nextAfterId }) =>
    nextAfterId === undefined || nextAfterId === null ? [] : [placeOf(shard, nextAfterId)],
  )
  const [end] = ends.sort(compare)
  const known = parts
    .flatMap(({ shard, clockMs, tasks }) => tasks.map((task) => ({ task, shard, clockMs })))
    .filter((one) => end === undefined || compare(placeOfTask(one), end) <= 0)
    .sort((a, b) => compare(placeOfTask(a), placeOfTask(b)))
  const count = countThatFits(known, size, ({ task }) => recordBytes(task))
  const tasks = known.slice(0, count)
  const last = tasks.at(-1)
  return { tasks, next: count < known.length && last !== undefined ? placeOfTask(last) : end }
}

function compare(a: Place, b: Place): number {
  return a.dueMs - b.dueMs || a.shard - b.shard || a.number - b.number
}

function placeOfTask({ task, shard }: WaitingTask): Place {
  return { dueMs: task.nextAttemptAtMs, shard, number: task.number }
}

/** Of a shard's own cursor, as shard/query/task-search.ts writes it for its only place. */
function placeOf(shard: number, cursor: string): Place {
  const [dueMs = 0, number = 0] = cursor
    .slice(cursor.indexOf('~') + 1)
    .split('.')
    .map(Number)
  return { dueMs, shard, number }
}

/** What is due at the time of `from` was told by lower shards, and by higher ones it was not. */
export function cursorIn(shard: number, { dueMs, shard: of, number }: Place): string {
  if (shard === of) return `0~${dueMs}.${number}`
  return `0~${shard < of ? dueMs : Math.max(0, dueMs - 1)}.${lastNumber}`
}

/** As the place of a token that another list has as well: shard, and a text of it. */
export function placeText({ dueMs, number }: Place): string {
  return `${nextFirst} ${dueMs}.${number}`
}

/** Undefined: the first page, or a text that is none of these. */
export function readPlace(shard: number, text: string): Place | undefined {
  const [name, cursor = ''] = text.split(' ')
  const place = placeOf(shard, cursor)
  const isPlace = Number.isSafeInteger(place.dueMs) && Number.isSafeInteger(place.number)
  return name === nextFirst && isPlace ? place : undefined
}
