// The counts for one time bucket ("step") of a shard's activity history, by queue, by receiver (the
// host that attempts go to) and by job. Also defines the packed form in which a step is kept in
// memory and on disk.
//   HISTORY-3. A step lists a queue or receiver with all of its counts, or not at all. Names beyond
//       the limits share their namespace's row `otherName`, so the totals of a namespace stay
//       exact.

import { pack, unpack } from 'msgpackr'
import { idOf, namespaceOf } from '#machine'

export const stepLimits = {
  /** The maximum number of queues, of receivers and of jobs that a step lists for one namespace. */
  namesMax: 100,
  /** The maximum number of queues and receivers, and separately of jobs, across all namespaces. */
  rowsMax: 1_000,
  /** The maximum number of namespaces in a step. Further namespaces are not counted. */
  namespacesMax: 1_000,
} as const

/** The position of each counter in `Counts`. Positions are stored and sent, so only append. */
export const columns = {
  created: 0,
  started: 1,
  succeeded: 2,
  failedAttempts: 3,
  failed: 4,
  expired: 5,
  skipped: 6,
  delaySumMs: 7,
  delayMaxMs: 8,
  durationSumMs: 9,
  completed: 10,
} as const

export type Counts = number[]
export type Rows = Map<string, Counts>

export const kinds = ['queues', 'receivers', 'jobs'] as const
export type Kind = (typeof kinds)[number]

/** The name of the overflow row. No queue or receiver can have this name. */
export const otherName = ''

/** A job's row counts its completed and failed tasks, and only the last attempt of each. */
export function formatJobRowName(queue: string, handler: string): string {
  return `${queue} ${handler}`
}

/** A queue's name has no space, but a handler's may. */
export function parseJobRowName(name: string): { queue: string; handler: string } {
  const [queue = ''] = name.split(' ', 1)
  return { queue, handler: name.slice(queue.length + 1) }
}

export interface NamespaceCounts extends Record<Kind, Rows> {
  /** The time of the first count. It distinguishes a namespace from a deleted one of that name. */
  readonly sinceMs: number
}

/** The counts of one step, keyed by namespace. */
export type StepCounts = Map<string, NamespaceCounts>

/** Counts that have not been added to a step yet. Rows are keyed by `namespace/name`. */
export interface Tally extends Record<Kind, Rows> {
  /** The time of each namespace's first count. */
  readonly sinceMs: Map<string, number>
}

const zeros: Counts = Object.keys(columns).map(() => 0)

export const emptyCounts = (): Counts => zeros.slice()

export function addCounts(sum: Counts, more: readonly number[]): void {
  const completed = countCompleted(sum) + countCompleted(more)
  for (let at = 0; at < zeros.length; at += 1) {
    const a = sum[at] ?? 0
    const b = more[at] ?? 0
    sum[at] = at === columns.delayMaxMs ? Math.max(a, b) : a + b
  }
  sum[columns.completed] = completed
}

/** Counts by 0.8.0 lack this column, but nearly every successful attempt completes its task. */
function countCompleted(counts: readonly number[]): number {
  return counts[columns.completed] ?? counts[columns.succeeded] ?? 0
}

/** Adds counts to the row `name`, or to the overflow row if a new row would not fit. */
export function addRow(rows: Rows, name: string, counts: readonly number[], hasRoom = true): void {
  const listed = hasRoom || rows.has(name) ? name : otherName
  const sum = rows.get(listed) ?? emptyCounts()
  rows.set(listed, sum)
  addCounts(sum, counts)
}

export function addTally(step: StepCounts, tally: Tally): void {
  const { namesMax, rowsMax, namespacesMax } = stepLimits
  for (const [namespace, sinceMs] of tally.sinceMs) {
    if (step.has(namespace) || step.size >= namespacesMax) continue
    step.set(namespace, { sinceMs, queues: new Map(), receivers: new Map(), jobs: new Map() })
  }
  for (const kind of kinds) {
    let rowCount = 0
    for (const { queues, receivers, jobs } of step.values()) {
      rowCount += kind === 'jobs' ? jobs.size : queues.size + receivers.size
    }
    for (const [name, counts] of tally[kind]) {
      const rows = step.get(namespaceOf(name))?.[kind]
      if (rows === undefined) continue
      const before = rows.size
      addRow(rows, idOf(name), counts, before < namesMax && rowCount < rowsMax)
      rowCount += rows.size - before
    }
  }
}

type PackedRows = readonly (readonly [string, Counts])[]
type PackedStep = readonly (readonly [string, number, PackedRows, PackedRows, PackedRows?])[]

export function packStep(step: StepCounts): Uint8Array {
  const packed: PackedStep = [...step].map(([namespace, { sinceMs, queues, receivers, jobs }]) => [
    namespace,
    sinceMs,
    [...queues],
    [...receivers],
    [...jobs],
  ])
  // Copy the bytes, because `pack` returns a slice of a larger buffer.
  return new Uint8Array(pack(packed))
}

export function unpackStep(bytes: Uint8Array | undefined): StepCounts {
  // Pass a temporary view, because `unpack` attaches a DataView to its argument, which would stay
  // in memory with the step.
  const packed = bytes === undefined ? [] : (unpack(bytes.subarray()) as PackedStep)
  return new Map(
    packed.map(([namespace, sinceMs, queues, receivers, jobs]) => [
      namespace,
      { sinceMs, queues: new Map(queues), receivers: new Map(receivers), jobs: new Map(jobs) },
    ]),
  )
}
