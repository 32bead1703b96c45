// Says which recorded figures each table of the manual shows, and which aims they have.

import type { Row } from '../../scripts/pages/generated-page.ts'
import type { StepName } from './plan.ts'
import type { Recording } from './recording.ts'
import {
  type Aim,
  combine,
  convertFor,
  divide,
  inSeconds,
  type Read,
  type Series,
  showMedian,
  showSpread,
} from './series.ts'
import { sizeTables } from './size-tables.ts'

/** The first row is the header. */
type BuildTable = (read: Read, recording: Recording) => Row[]
/** A row's label, and the figure that it shows. */
type Line = readonly [label: string, figure: string, aim?: Aim]

const callAim = { atMost: 100 }
const delayAim = { atMost: 30 }
const peer = 'BullMQ or Celery'
const replicatedPeer = 'BullMQ with replicas'
const webhookPeers = ['bullmq-always', 'bullmq-replicas']

/** Each scene has a label. */
const scenes = [
  ['enqueue', 'Node: enqueue in a loop'],
  ['result', 'Node: await each result'],
  ['backlog-1', 'Node: a backlog, 1 slot'],
  ['backlog-10', 'Node: 10 slots'],
  ['backlog-100', 'Node: 100 slots'],
  ['python-enqueue', 'Python: enqueue in a loop'],
  ['python-result', 'Python: await each result'],
  ['python-backlog', 'Python: a backlog, 4 processes'],
] as const

const costLines: readonly Line[] = [
  ['CPU per task (µs)', 'CPU nodes until at rest'],
  ['memory (MiB)', 'memory'],
]

/** Compares a step with both kinds of BullMQ if they took part. */
function compareSides(step: StepName, lines: readonly Line[]): BuildTable {
  return (read, { steps }) => {
    const peers = webhookPeers.filter((id) => steps[step]?.sides[id] !== undefined)
    const rows = lines.map(([label, figure, aim]) => {
      const of = (side?: string): Series => convertFor(label, readWorst(read, step, figure, side))
      const others = peers.map((id) => showMedian(of(id)))
      return [label, showSpread(of(), aim), ...others]
    })
    const names = peers.length > 0 ? ['BullMQ', replicatedPeer] : []
    return [['', 'schedd', ...names], ...rows]
  }
}

/** A figure of the "worst minute" is the higher one of the two minutes. */
function readWorst(read: Read, step: StepName, figure: string, side?: string): Series {
  const of = (minute: string): Series => read(step, figure.replace('worst minute', minute), side)
  return combine(of('minute 1'), of('minute 2'), Math.max)
}

const steadyLines: readonly Line[] = [
  ['delivered in the second minute', 'minute 2: delivered'],
  ['p99 dispatch delay (s)', 'worst minute: delay p99', delayAim],
  ['p99 of creations (ms)', 'worst minute: creation p99', callAim],
  ['p99 of cancels (ms)', 'worst minute: cancel p99', callAim],
]

const headline: BuildTable = (read) => {
  const rates = (scene: string): string[] =>
    ['one node', peer, 'three nodes', replicatedPeer].map((side) =>
      showMedian(read('everyday', `${scene}: rate`, side)),
    )
  const atMidnight = (label: string, figure: string): Row => {
    const sides = ['bullmq-always', 'schedd', 'bullmq-replicas']
    const cells = sides.map((side) => showMedian(convertFor(label, read('midnight', figure, side))))
    return [label, '', ...cells]
  }
  return [
    ['', 'one node', 'BullMQ', 'three nodes', replicatedPeer],
    ['jobs enqueued per second by one caller', ...rates('enqueue')],
    ['jobs run per second with 1 slot', ...rates('backlog-1')],
    ['the same with 100 slots', ...rates('backlog-100')],
    atMidnight('p99 delay when 200,000 are due at once (s)', 'dispatch delay p99'),
    atMidnight('p99 of creations during and after that peak (ms)', 'creation p99'),
    atMidnight('memory after that peak (MiB)', 'memory'),
  ]
}

const jobRates: BuildTable = (read) => {
  const sides = ['one node', peer, 'Graphile Worker', 'three nodes', replicatedPeer]
  const rows = scenes.map(([scene, label]) => [
    label,
    ...sides.map((side) => showMedian(read('everyday', `${scene}: rate`, side))),
  ])
  return [['jobs per second', ...sides], ...rows]
}

const jobRatios: BuildTable = (read) => [
  ['', 'one node ÷ peer', 'three nodes ÷ peer'],
  ...scenes.map(([scene, label]) => {
    const rate = (side: string): Series => read('everyday', `${scene}: rate`, side)
    const compare = (side: string): string => showSpread(divide(rate(side), rate(peer)))
    return [label, compare('one node'), compare('three nodes')]
  }),
]

const slowCalls: BuildTable = (read) => {
  const states = ['computing', 'waiting for a core', 'asleep']
  const shares = (step: StepName): string[] =>
    states.map((state) => showSpread(read(step, `in slow calls: ${state}`)))
  return [
    ['% of the time', ...states],
    ['one node, 200,000 a minute', ...shares('sustained-200')],
    ['three nodes, midnight', ...shares('midnight')],
  ]
}

export const tables: Readonly<Record<string, BuildTable>> = {
  ...sizeTables,
  headline,
  machine: (_, { commit, machine: { cpus, cpu, memoryBytes, node } }) => [
    ['commit', 'virtual CPUs', 'memory', 'Node'],
    [commit, `${cpus} × ${cpu}`, `${Math.round(memoryBytes / 2 ** 30)} GiB`, node],
  ],
  'job rates': jobRates,
  'job ratios': jobRatios,
  sustained: compareSides('sustained-200', [
    ...steadyLines,
    ['main thread per task (µs)', 'CPU of it main threads'],
    ...costLines,
  ]),
  overload: compareSides('overload', [
    ...steadyLines,
    ['p99 delay in the second minute (s)', 'minute 2: delay p99'],
  ]),
  midnight: compareSides('midnight', [
    ['p99 dispatch delay (s)', 'dispatch delay p99', delayAim],
    ['median creation (ms)', 'creation p50'],
    ['p99 of creations (ms)', 'creation p99', callAim],
    ['the same after the last delivery (ms)', 'creation p99 after the peak'],
    ['p99 of cancels (ms)', 'cancel p99', callAim],
    ['CPU per task until the last delivery (µs)', 'CPU nodes until the last answer'],
    ...costLines,
  ]),
  'simulated midnight': (read) => {
    const of = (figure: string): Series =>
      read('simulated-midnight', figure, 'burst of midnight, 3/16/10')
    return [
      ['p99 dispatch delay (s)', 'p99 of creations and cancels (ms)'],
      [showMedian(inSeconds(of('delay p99')), { atMost: 20 }), showMedian(of('call p99'), callAim)],
    ]
  },
  'slow calls': slowCalls,
  burst: compareSides('burst', [
    ['webhooks per second', 'drain'],
    ['p99 of creations (ms)', 'probe ack p99'],
    ...costLines,
  ]),
  ingest: compareSides('ingest', [['tasks created per second', 'acknowledged'], ...costLines]),
  removals: compareSides('removals', [
    ['webhooks per second without removals', 'without removals'],
    ['beside removals', 'beside removals'],
  ]),
  failover: (read) => {
    const of = (figure: string): string => showMedian(read('failover', figure))
    return [
      ['', 'one run'],
      ['the longest delay after the median kill (ms)', of('gap p50')],
      ['after the worst kill (ms)', of('longest gap')],
      ['of an attempt that the killed node held (ms)', of('latest that a dead node had in hand')],
      ['tasks delivered twice', of('repeated')],
    ]
  },
}
