// Draws a sparkline of each queue's backlog, and describes why its tasks are waiting. The samples
// are collected in the browser, so the line starts when a page first shows the queue.

import type { ComponentChildren } from 'preact'
import { sparkline } from '#web/controls/controls'
import { count, formatEnum } from '#web/text/format'
import type { Queue } from './queue-kind.ts'

const samplesMax = 100
const seriesMax = 1_000
/**
 * After a longer gap between samples the line starts over, because the values in between are
 * unknown.
 */
const gapMsMax = 60_000

interface BacklogSeries {
  readonly atMs: number
  readonly samples: readonly number[]
}

const seriesByQueue = new Map<string, BacklogSeries>()
/**
 * The stats objects that have been sampled already. Each poll returns new objects, so this prevents
 * a re-render or a cached response from adding a duplicate sample.
 */
const sampled = new WeakSet<object>()

function recordSample({ namespace, queueId, stats }: Queue): readonly number[] {
  const key = `${namespace}/${queueId}`
  const known = seriesByQueue.get(key)
  if (stats === undefined || sampled.has(stats)) return known?.samples ?? []
  sampled.add(stats)
  const atMs = performance.now()
  const earlier = known !== undefined && atMs - known.atMs < gapMsMax ? known.samples : []
  const samples = [...earlier, Number(stats.readyCount ?? 0)].slice(-samplesMax)
  if (known === undefined && seriesByQueue.size >= seriesMax) seriesByQueue.clear()
  seriesByQueue.set(key, { atMs, samples })
  return samples
}

export function backlogLine(queue: Queue): ComponentChildren {
  const samples = recordSample(queue)
  if (!samples.some((sample) => sample > 0)) return null
  const [first = 0, last = 0] = [samples[0], samples.at(-1)]
  const label = `Ready tasks went from ${count(first)} to ${count(last)} while you watched`
  return sparkline(samples, { label, tone: last > first ? 'warn' : 'busy' })
}

const reasons: Readonly<Record<string, string>> = {
  'queue paused': 'the queue is paused',
  'key paused': 'a paused key',
  'queue rate': 'its limit of starts per second',
  'queue concurrency': 'its limit of tasks at a time',
  'key rate': "a key's limit of starts per second",
  'key concurrency': "a key's limit of tasks at a time",
  ordering: 'earlier tasks with the same ordering key',
  'no worker': 'no worker is connected, or none has room',
  'circuit open': 'a receiver is down',
  capacity: 'the nodes are full',
  overlap: 'earlier runs of a schedule',
  namespace: 'a pause or quota of the namespace',
  'host throttled': 'a receiver is overloaded',
  'host busy': 'a receiver is busy',
  'key throttled': "a key's receivers are overloaded",
  'host rate': "a receiver's limit of starts per second",
  'host concurrency': "a receiver's limit of tasks at a time",
  'cluster paused': 'the cluster is paused',
}

export function reasonText(reason: string | undefined): string {
  const name = formatEnum(reason, 'BLOCK_REASON')
  return reasons[name] ?? name
}

export const describeBlockReasons = ({ stats }: Queue): string =>
  (stats?.blockedBy ?? []).map(reasonText).join(', ')
