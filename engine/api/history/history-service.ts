// Implements GetHistory, which returns a namespace's task counts for the last week, broken down by
// time step, by queue and by receiver.

import { compareText } from '#base/order'
import { defaultNamespace } from '#engine/kernel/default-names'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import type { HistoryPart, HistoryQuery } from '#engine/shard/history/history-sums'
import {
  addCounts,
  addRow,
  columns,
  type Counts,
  emptyCounts,
  otherName,
  type Rows,
} from '#engine/shard/history/step-counts'
import { joinKey } from '#machine'
import type { Duration__Output } from '#proto'
import type { ClusterContext } from '../cluster/api-node.ts'
import type { Methods } from '../request/methods.ts'
import { notFound, refresh } from '../request/resource-calls.ts'
import { runValidation } from '../service/checks.ts'
import { checkHistory } from './history-input.ts'
import { readHistory } from './history-view.ts'

/** The maximum number of queues, and of receivers, that a response lists individually. */
const listedMax = 100

export const historyMethods: Methods<'ClusterService', ClusterContext> = {
  async GetHistory(context, request, call) {
    const { node, view } = context
    const nowMs = node.quorumBoundedClock.wallMs()
    const asked = runValidation((v) => checkHistory(v, request, nowMs))
    const { namespace, fromMs, stepMs } = asked
    const found = await readNamespaceHistory(context, asked, nowMs)
    // Reject an unknown queue, so that a misspelt name does not look like an idle queue. A deleted
    // queue that still has history is accepted.
    const { queue } = request
    if (queue !== '' && !found.queues.some(([name]) => name === queue)) {
      if (view.queue(namespace, queue) === undefined) await refresh(context, call)
      if (!view.queue(namespace, queue)) throw notFound('queue', joinKey(namespace, queue))
    }
    const total = emptyCounts()
    const steps = found.steps.map((counts, at) => {
      addCounts(total, counts)
      const startTime = toTimestamp(fromMs + at * stepMs)
      return { startTime, counts: countsToWire(counts), incomplete: found.incomplete.includes(at) }
    })
    return {
      steps,
      step: toDuration(stepMs),
      total: countsToWire(total),
      queues: totalsToWire(found.queues),
      receivers: totalsToWire(found.receivers),
    }
  },
}

export function readNamespaceHistory(
  { node, view }: ClusterContext,
  query: Omit<HistoryQuery, 'createdMs'>,
  nowMs: number,
): Promise<HistoryPart> {
  const { namespace } = query
  // History from before the namespace was created is hidden. That does not apply to the default
  // namespace, which always exists but gets a record only when it is first changed.
  const record = namespace === defaultNamespace ? undefined : view.namespace(namespace)?.record
  const nodes = node.nodeIds().filter((id) => node.isAlive(id))
  const sources = { calls: node.cluster, nodes, shardCount: node.topology.shards, nowMs }
  return readHistory(sources, { ...query, createdMs: record?.createdMs ?? 0 })
}

/**
 * Ranks queues or receivers by their failed attempts and expired or skipped tasks, and then by
 * volume. Entries beyond `listedMax` are summed into one last row.
 */
function totalsToWire(totals: HistoryPart['queues']): Output<'HistoryTotal'>[] {
  const { failedAttempts, expired, skipped, succeeded, created } = columns
  const compareColumns = (a: Counts, b: Counts, ...those: number[]): number =>
    those.reduce((sum, column) => sum + (b[column] ?? 0) - (a[column] ?? 0), 0)
  const ranked = totals.toSorted(
    ([nameA, a], [nameB, b]) =>
      Number(nameA === otherName) - Number(nameB === otherName) ||
      compareColumns(a, b, failedAttempts, expired, skipped) ||
      compareColumns(a, b, succeeded, created) ||
      compareText(nameA, nameB),
  )
  const rows: Rows = new Map()
  for (const [name, counts] of ranked) addRow(rows, name, counts, rows.size < listedMax)
  return [...rows].map(([name, counts]) => ({ name, counts: countsToWire(counts) }))
}

function countsToWire(counts: Counts): Output<'HistoryCounts'> {
  const of = (column: keyof typeof columns): number => counts[columns[column]] ?? 0
  const mean = (sumMs: number, count: number): Duration__Output | null =>
    count === 0 ? null : toDuration(Math.round(sumMs / count))
  return {
    createdCount: String(of('created')),
    startedCount: String(of('started')),
    succeededCount: String(of('succeeded')),
    failedAttemptCount: String(of('failedAttempts')),
    completedCount: String(of('completed')),
    deadLetterCount: String(of('failed')),
    expiredCount: String(of('expired')),
    skippedCount: String(of('skipped')),
    meanDelay: mean(of('delaySumMs'), of('started')),
    maxDelay: of('started') === 0 ? null : toDuration(of('delayMaxMs')),
    meanDuration: mean(of('durationSumMs'), of('succeeded') + of('failedAttempts')),
  }
}
