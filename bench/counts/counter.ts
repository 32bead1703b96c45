// Counts what all nodes of a lab do during a load, and divides it by the load's tasks.

import type { Figure } from '../distribution.ts'
import type { Lab } from '../lab.ts'
import type { NodeMetrics } from '../node-metrics.ts'
import { printAllocators } from './allocators.ts'
import { countedThreads, type Sampling, startThreadCounts } from './thread-counts.ts'

const metricsByFigure = {
  'log entries applied': 'raft_applied_index',
  'log writes': 'log_writes_total',
  'flushes of the store': 'state_flushes_total',
  'Raft rounds': 'raft_rounds_total',
  'Raft messages': 'raft_messages_sent_total',
  'Raft frames': 'raft_frames_sent_total',
}

/** Sums a metric over all nodes and labels. */
function sumSeries(nodes: readonly NodeMetrics[], metric: string): number {
  return nodes
    .flatMap((node) => [...node].filter(([name]) => name.split('{')[0] === metric))
    .reduce((sum, [, value]) => sum + value, 0)
}

/** Starts to count. The function that it returns stops, and gives the figures for each task. */
export async function startCounter(
  lab: Lab,
  sampling: Sampling,
): Promise<(tasks: number) => Promise<Figure[]>> {
  const before = await lab.metrics()
  const threads = await Promise.all(
    countedThreads.map(async (thread) => {
      const { processes } = lab.cluster
      const starts = processes.map(({ directory }) =>
        startThreadCounts(directory, thread, sampling),
      )
      return { thread, stops: await Promise.all(starts) }
    }),
  )
  return async (tasks) => {
    const figures: Figure[] = []
    for (const { thread, stops } of threads) {
      const counts = await Promise.all(stops.map((stop) => stop()))
      const divide = (field: 'allocatedBytes' | 'promotedBytes' | 'turns'): number =>
        counts.reduce((sum, one) => sum + one[field], 0) / tasks
      figures.push(
        { name: `${thread} thread allocates`, value: divide('allocatedBytes'), unit: 'B/task' },
        { name: `${thread} thread promotes`, value: divide('promotedBytes'), unit: 'B/task' },
        { name: `${thread} thread turns`, value: divide('turns'), unit: '/task' },
      )
      const trees = counts.flatMap(({ samples }) => samples ?? [])
      if (trees.length > 0) printAllocators(`${thread} thread: B/task ${sampling}`, trees, tasks)
    }
    const after = await lab.metrics()
    for (const [name, metric] of Object.entries(metricsByFigure)) {
      const grown = sumSeries(after, metric) - sumSeries(before, metric)
      figures.push({ name, value: (1_000 * grown) / tasks, unit: '/1000' })
    }
    return figures
  }
}
