// Builds the manual's tables about large stores and large clusters.

import type { Row } from '../../scripts/pages/generated-page.ts'
import type { StepName } from './plan.ts'
import { combine, convertFor, divide, type Read, type Series, showMedian } from './series.ts'

const growthSteps = ['growth-3', 'growth-6', 'growth-9'] as const
const idleFigure = 'idle: busiest thread'

function agedStore(read: Read): Row[] {
  const lines = [
    ["midnight's p99 delay with a warm cache (s)", 'aged-warm', 'dispatch delay p99'],
    ['on an imitated cloud disk (s)', 'aged-cloud', 'dispatch delay p99'],
    ['a cold start (s)', 'start-1', 'ready after'],
    ['with 30 million tasks (s)', 'start-30', 'ready after'],
    ['the live heap after it (MiB)', 'start-30', 'live heap'],
    ['a backup (s)', 'transfer', 'backup: time'],
    ['its size (MiB)', 'transfer', 'backup: size'],
    ['moving four replicas (s)', 'transfer', '4 moves: time'],
  ] as const
  return [
    ['', 'one run'],
    ...lines.map(([label, step, name]) => [label, showMedian(convertFor(label, read(step, name)))]),
  ]
}

function growth(read: Read): Row[] {
  const cells = (figure: string): string[] =>
    growthSteps.map((step) => showMedian(read(step, figure)))
  const costRow = (label: string, load: string): Row => {
    const figure = `${load}: busiest thread, above idle`
    const capacity = (step: StepName): Series =>
      combine(read(step, idleFigure), read(step, figure), (idle, cost) => (100 - idle) / cost)
    const ratio = divide(capacity('growth-9'), capacity('growth-3'))
    return [label, ...cells(figure), showMedian(ratio)]
  }
  return [
    ['real nodes', 3, 6, 9, 'ratio'],
    ['idle (% of a core)', ...cells(idleFigure), ''],
    costRow('a webhook (µs)', 'webhooks'),
    costRow('a job (µs)', 'jobs'),
    costRow('a job with a limited customer key (µs)', 'limited-keys'),
  ]
}

function simulatedGrowth(read: Read): Row[] {
  const sizes = [
    [3, 16],
    [9, 18],
    [30, 60],
  ] as const
  const rates = sizes.map(([nodes, shards]) =>
    showMedian(
      read(`simulated-${nodes}`, 'starts/s', `overload of webhooks, ${nodes}/${shards}/8`),
    ),
  )
  return [
    ['simulated nodes, and shards', ...sizes.map((size) => size.join(', '))],
    ['webhooks a second', ...rates],
  ]
}

function split(read: Read): Row[] {
  const lines = [
    ['the longest wait of a write (s)', 'longest wait of a write'],
    ['of it the backup (s)', 'backup'],
    ['of it the restore (s)', 'restore'],
    ["memory in the restore's first quarter (MiB)", 'memory of a restore, quarter 1'],
    ['in its last quarter (MiB)', 'memory of a restore, quarter 4'],
  ] as const
  return [
    ['', 'one run'],
    ...lines.map(([label, name]) => [label, showMedian(convertFor(label, read('split', name)))]),
  ]
}

export const sizeTables = {
  'aged store': agedStore,
  growth,
  'simulated growth': simulatedGrowth,
  split,
}
