// Builds the manual's tables about memory, large stores and large clusters.

import type { Row } from '../../scripts/pages/generated-page.ts'
import type { StepName } from './plan.ts'
import {
  combine,
  convertFor,
  divide,
  inSeconds,
  type Read,
  type Series,
  showMedian,
} from './series.ts'

const growthSteps = ['growth-3', 'growth-9'] as const
const idleFigure = 'idle: busiest thread'

const plainPeak = 'a plain peak of 200,000'
/** Each load has its step, its number of nodes, and their `node.memory`. */
const memoryLoads = [
  [plainPeak, 'midnight-3-512MiB', 3, '512MiB'],
  [plainPeak, 'midnight-1-768MiB', 1, '768MiB'],
  [plainPeak, 'midnight-1-1GiB', 1, '1GiB'],
  [plainPeak, 'midnight-1', 1],
  [plainPeak, 'midnight', 3],
  ['a realistic peak of 50,000', 'realistic-50', 1],
  ['a realistic peak of 200,000', 'realistic-200', 1],
  ['the highest steady plain rate', 'steady-plain', 1],
  ['the highest steady realistic rate', 'steady-realistic', 1],
  ['200,000 plain tasks a minute', 'sustained', 1],
] as const

function takeWorst(series: Series): Series {
  return { ...series, values: [Math.max(...series.values.filter(Number.isFinite))] }
}

/** The figures are those of the worse pass, because a machine must be sized for it. */
function memory(read: Read): Row[] {
  const rows = memoryLoads.map(([load, step, nodes, setting]): Row => {
    const largest = takeWorst(read(step, 'memory of the largest process'))
    const delay = read(step, step === 'sustained' ? 'minute 2: delay p99' : 'dispatch delay p99')
    const shownDelay = showMedian(inSeconds(takeWorst(delay)), { atMost: 30 })
    return [load, nodes, setting ?? 'not set', showMedian(largest), shownDelay]
  })
  const header = ['load', 'nodes', '`node.memory`', 'most that a node took (MiB)', 'p99 delay (s)']
  return [header, ...rows]
}

function agedStore(read: Read): Row[] {
  const lines = [
    ['a start after a crash, with a cold page cache (s)', 'aged-start', 'ready after'],
    ['largest memory until then (MiB)', 'aged-start', 'memory'],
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
  memory,
  'simulated growth': simulatedGrowth,
}
