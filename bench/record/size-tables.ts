// Builds the manual's tables about large stores and large clusters.

import type { Row } from '../../scripts/pages/generated-page.ts'
import type { StepName } from './plan.ts'
import { combine, convertFor, divide, type Read, type Series, showMedian } from './series.ts'

const growthSteps = ['growth-3', 'growth-9'] as const
const idleFigure = 'idle: busiest thread'

function agedStore(read: Read): Row[] {
  const lines = [
    ['a start after a crash, with a cold page cache (s)', 'aged-start', 'ready after'],
    ['memory after that start (MiB)', 'aged-start', 'memory'],
    ['a backup (s)', 'aged-split', 'backup'],
    ['a restore (s)', 'aged-split', 'restore'],
    ['the outage for going from 16 shards to 64 (s)', 'aged-split', 'longest wait of a write'],
  ] as const
  return [
    ['', 'one node'],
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
    ['real nodes', 3, 9, 'capacity of 9 ÷ 3'],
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

export const sizeTables = {
  'aged store': agedStore,
  growth,
  'simulated growth': simulatedGrowth,
}
