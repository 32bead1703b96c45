// Builds the manual's tables about large stores and large clusters.

import type { Row } from '../../scripts/pages/generated-page.ts'
import { lastRelease, type StepName } from './plan.ts'
import {
  type Aim,
  combine,
  convertFor,
  divide,
  type Read,
  type Series,
  showMedian,
} from './series.ts'

const growthSteps = ['growth-3', 'growth-6', 'growth-9'] as const
const idleFigure = 'idle: busiest thread'

function comparePair(label: string, [one, other]: readonly [Series, Series], aim: Aim = {}): Row {
  const cells = [one, other].map((each) => showMedian(convertFor(label, each)))
  return [label, ...cells, showMedian(divide(one, other), aim), aim.atMost ?? '']
}

function agedStore(read: Read): Row[] {
  const disks = (name: string) => [read('aged-cloud', name), read('aged-warm', name)] as const
  const sizes = (name: string) => [read('start-30', name), read('start-1', name)] as const
  const versions = (name: string) =>
    [read('transfer', name), read('transfer', name, lastRelease)] as const
  const delays = disks('dispatch delay p99')
  return [
    ['', 'measured', 'compared with', 'ratio', 'aim'],
    comparePair("midnight's p99 delay: imitated cloud disk ÷ warm cache (s)", delays, {
      atMost: 1.25,
    }),
    comparePair('a cold start: 30 million tasks ÷ 1.2 million (s)', sizes('ready after'), {
      atMost: 1.5,
    }),
    comparePair('the live heap after it (MiB)', sizes('live heap')),
    comparePair(`a backup ÷ ${lastRelease} (s)`, versions('backup: time'), { atMost: 0.4 }),
    comparePair('its size (MiB)', versions('backup: size')),
    comparePair(`moving four replicas ÷ ${lastRelease} (s)`, versions('4 moves: time'), {
      atMost: 0.4,
    }),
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
    return [label, ...cells(figure), showMedian(ratio, { atLeast: 2.4 })]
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
