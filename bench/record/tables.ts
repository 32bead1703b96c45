// Says which recorded figures each table of the manual shows, and which requirements they have.

import type { Row } from '../../scripts/pages/generated-page.ts'
import type { StepName } from './plan.ts'
import type { Recording } from './recording.ts'
import { type Aim, convertFor, type Read, showMedian, showSpread } from './series.ts'
import { sizeTables } from './size-tables.ts'

/** The first row is the header. */
type BuildTable = (read: Read, recording: Recording) => Row[]
/** A row's label, and the figure that it shows. */
type Line = readonly [label: string, figure: string, aim?: Aim]
/** A column's heading, and where its figures come from. The default side is schedd. */
type Column = readonly [heading: string, step: StepName, side?: string]

const callAim = { atMost: 100 }
const delayAim = { atMost: 30 }
const peer = 'BullMQ or Celery'
const replicatedPeer = 'BullMQ with replicas'

/** Each scene has a label. */
const scenes = [
  ['enqueue', 'Node: enqueue in a loop'],
  ['result', 'Node: await each result'],
  ['backlog-1', 'Node: a backlog, 1 slot'],
  ['backlog-10', 'Node: 10 slots'],
  ['backlog-100', 'Node: 100 slots'],
  ['processes-1', 'Node: a backlog, 1 job process'],
  ['processes-4', 'Node: 4 job processes'],
  ['python-enqueue', 'Python: enqueue in a loop'],
  ['python-result', 'Python: await each result'],
  ['python-backlog', 'Python: a backlog, 4 processes'],
] as const

const costLines: readonly Line[] = [
  ['CPU per task (µs)', 'CPU nodes until at rest'],
  ['largest memory (MiB)', 'memory'],
]

const latencyLines: readonly Line[] = [
  ['p99 delay (s)', 'dispatch delay p99', delayAim],
  ['p99 of creations (ms)', 'creation p99', callAim],
  ['p99 of cancels (ms)', 'cancel p99', callAim],
]

const peakLines: readonly Line[] = [
  ['webhooks per second', 'drain'],
  ...latencyLines,
  ['median creation (ms)', 'creation p50'],
  ...costLines,
]

/** The plain peak times calls until the postponed work is done, which would flatter their p99. */
const plainPeakLines: readonly Line[] = [
  ['webhooks per second', 'drain'],
  ['p99 delay (s)', 'dispatch delay p99', delayAim],
  ['p99 of creations (ms)', 'creation p99 during the peak', callAim],
  ['p99 of cancels (ms)', 'cancel p99 during the peak', callAim],
  ['median creation, during and after the peak (ms)', 'creation p50'],
  ...costLines,
]

function tabulate(columns: readonly Column[], lines: readonly Line[]): BuildTable {
  return (read) => [
    ['', ...columns.map(([heading]) => heading)],
    ...lines.map(([label, figure, aim]) => [
      label,
      ...columns.map(([, step, side]) =>
        showSpread(convertFor(label, read(step, figure, side)), aim),
      ),
    ]),
  ]
}

const besideBullMq = (step: StepName): Column[] => [
  ['three nodes', step],
  ['BullMQ', step, 'bullmq-always'],
  [replicatedPeer, step, 'bullmq-replicas'],
]

const headline: BuildTable = (read) => {
  const rates = (scene: string): string[] =>
    ['one node', peer, 'three nodes', replicatedPeer].map((side) =>
      showMedian(read('everyday', `${scene}: rate`, side)),
    )
  const atMidnight = (label: string, figure: string): Row => {
    const sides = ['bullmq-always', 'schedd', 'bullmq-replicas']
    const all = [read('midnight-1', figure), ...sides.map((side) => read('midnight', figure, side))]
    return [label, ...all.map((series) => showMedian(convertFor(label, series)))]
  }
  return [
    ['', 'one node', 'BullMQ', 'three nodes', replicatedPeer],
    atMidnight('p99 delay when 200,000 small webhooks are due at once (s)', 'dispatch delay p99'),
    atMidnight('p99 of creations during that peak (ms)', 'creation p99 during the peak'),
    atMidnight('memory of all processes in that peak, if not limited (MiB)', 'memory'),
    ['jobs enqueued per second by one caller', ...rates('enqueue')],
    ['jobs run per second with 1 slot', ...rates('backlog-1')],
    ['the same with 100 slots', ...rates('backlog-100')],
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

const steps: BuildTable = (read) => [
  ['steps per second', 'one node', 'DBOS', 'ratio'],
  ...['1 at once', '100 at once'].map((load) => [
    `jobs: ${load}`,
    ...[load, `${load}, DBOS`, `${load} ÷ DBOS`].map((name) => showSpread(read('steps', name))),
  ]),
]

export const tables: Readonly<Record<string, BuildTable>> = {
  ...sizeTables,
  headline,
  machine: (_, { commit, machine: { cpus, cpu, memoryBytes, node } }) => [
    ['commit', 'virtual CPUs', 'memory', 'Node'],
    [commit, `${cpus} × ${cpu}`, `${Math.round(memoryBytes / 2 ** 30)} GiB`, node],
  ],
  'job rates': jobRates,
  steps,
  steady: tabulate(
    [
      ['one node, realistic', 'steady-realistic'],
      ['one node, plain', 'steady-plain'],
      ['three nodes, realistic', 'steady-realistic-3'],
      ['three nodes, plain', 'steady-plain-3'],
    ],
    [
      ['webhooks per second', 'capacity'],
      ['the next rate tried, which failed', 'the next rate'],
      ...latencyLines,
      ...costLines,
    ],
  ),
  sustained: tabulate(
    [['one node', 'sustained']],
    [
      ['delivered in the second minute', 'minute 2: delivered'],
      ['their p99 delay (s)', 'minute 2: delay p99', delayAim],
      ['p99 of creations (ms)', 'whole run: creation p99', callAim],
      ['p99 of cancels (ms)', 'whole run: cancel p99', callAim],
      ...costLines,
    ],
  ),
  'realistic peak': tabulate(
    [
      ['one node, 50,000', 'realistic-50'],
      ['BullMQ, 50,000', 'realistic-50', 'bullmq-always'],
      ['one node, 200,000', 'realistic-200'],
    ],
    [...peakLines, ['connections opened per host', 'connections for each host']],
  ),
  'plain peak': tabulate(
    [
      ['one node', 'midnight-1'],
      ['one node, 1 GiB', 'midnight-1-1GiB'],
      ['one node, 768 MiB', 'midnight-1-768MiB'],
      ['three nodes, 512 MiB each', 'midnight-3-512MiB'],
      ...besideBullMq('midnight'),
    ],
    plainPeakLines,
  ),
  'simulated peak': tabulate(
    [['three simulated machines', 'simulated-midnight', 'burst of midnight, 3/16/10']],
    [
      ['p99 delay (s)', 'delay p99', delayAim],
      ['p99 of creations and cancels (ms)', 'call p99', callAim],
    ],
  ),
  ingest: tabulate(besideBullMq('ingest'), [
    ['tasks created per second', 'acknowledged'],
    ...costLines,
  ]),
  failover: tabulate(
    [['three nodes', 'failover']],
    [
      ['the longest delay after the median kill (s)', 'gap p50'],
      ['after the worst kill (s)', 'longest gap'],
      ['of an attempt that the killed node held (s)', 'latest that a dead node had in hand'],
      ['tasks lost', 'lost'],
      ['tasks delivered twice', 'repeated'],
    ],
  ),
}
