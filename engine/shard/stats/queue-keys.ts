// Counts a queue's unfinished tasks by concurrency key. Each shard scans a bounded number of tasks,
// and the shards' results are merged into one page.

import { indexTermOf } from '../index-terms.ts'
import type { TaskSource } from '../query/task-scan.ts'
import { keyPrefix } from '#machine'
import { keys, scanIndex } from '#storage'
import { ReadBudget } from '../read-budget.ts'
import { decodeTaskKey, withTasksLoaded } from '../loaded-pages.ts'

/** The maximum number of tasks scanned per shard. Beyond it, the result is marked incomplete. */
export const keyedTasksMax = 50_000

export interface QueueKeysQuery {
  readonly namespace: string
  readonly queue: string
  /** The page starts after this key, or at the first key if it is ''. */
  readonly after: string
  readonly prefix: string
  readonly limit: number
}

export interface KeyCounts {
  readonly key: string
  ready: number
  inFlight: number
  /** The number of tasks that are not due yet or wait for a retry. */
  pending: number
  /**
   * The wall-clock time until which the key's tasks are held back, because their targets have
   * repeatedly signalled overload. It is 0 or absent if the key is not throttled.
   */
  throttledUntilMs?: number
}

export interface QueueKeys {
  /** The counts, sorted by key. */
  readonly found: readonly KeyCounts[]
  /** True if more keys follow the last one. */
  readonly isCut: boolean
  /** True if not all tasks were scanned, so the counts may be too low. */
  readonly isIncomplete: boolean
}

export async function countQueueKeys(
  source: TaskSource,
  query: QueueKeysQuery,
  written: () => Promise<void>,
): Promise<QueueKeys> {
  // The index covers only flushed records.
  await written()
  const { machine, store, group } = source
  const { namespace, queue } = query
  const counts = new Map<string, KeyCounts>()
  const range = keys.indexTermRange(group, indexTermOf.keyed(namespace, queue), 0)
  const budget = new ReadBudget()
  let looked = 0
  const pages = scanIndex(store, { ...range, limitRows: keyedTasksMax })
  for await (const page of withTasksLoaded(source, pages, (row) =>
    budget.isSpent ? undefined : decodeTaskKey(row),
  )) {
    looked += page.length
    for (const row of page) {
      if (budget.isSpent) break
      const task = budget.charge(machine.readTask(keys.decodeLeaseValue(row.value)))
      const key = task?.definition.extra?.concurrencyKey
      // Check the record, because an index row may be stale or belong to a queue with the same
      // hash.
      if (task === undefined || key === undefined || task.endedAtMs !== 0) continue
      if (task.definition.queue !== queue || !task.key.startsWith(keyPrefix(namespace))) continue
      if (key <= query.after || !key.startsWith(query.prefix)) continue
      let of = counts.get(key)
      if (of === undefined) counts.set(key, (of = { key, ready: 0, inFlight: 0, pending: 0 }))
      const state = machine.stateOf(task)
      if (state === 'READY') of.ready += 1
      else if (state === 'CLAIMED' || state === 'RUNNING') of.inFlight += 1
      else of.pending += 1
    }
  }
  const sorted = [...counts.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  const isIncomplete = looked >= keyedTasksMax || budget.isSpent
  return { found: sorted.slice(0, query.limit), isCut: sorted.length > query.limit, isIncomplete }
}

/** Merges the shards' pages up to the last key for which all of them are complete. */
export function mergeQueueKeys(parts: readonly QueueKeys[]): QueueKeys {
  const cuts = parts.flatMap(({ found, isCut }) => (isCut ? [found.at(-1)?.key ?? ''] : []))
  const [cut] = cuts.sort()
  const all = parts.flatMap(({ found }) => found)
  const sums = new Map<string, KeyCounts>()
  for (const { key, ready, inFlight, pending, throttledUntilMs = 0 } of all) {
    if (cut !== undefined && key > cut) continue
    const sum = sums.get(key) ?? { key, ready: 0, inFlight: 0, pending: 0 }
    sum.ready += ready
    sum.inFlight += inFlight
    sum.pending += pending
    sum.throttledUntilMs = Math.max(sum.throttledUntilMs ?? 0, throttledUntilMs)
    sums.set(key, sum)
  }
  const found = [...sums.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
  const isIncomplete = parts.some((part) => part.isIncomplete)
  return { found, isCut: cut !== undefined, isIncomplete }
}
