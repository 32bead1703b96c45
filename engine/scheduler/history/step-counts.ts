// What a shard did in one step of its history, by queue and by receiver, and the packed form in
// which a step is kept in memory and on disk.
//   HISTORY-3. A name is listed in a step with all of its counts, or not at all. Those that find no
//       room share their namespace's row `otherName`, so the totals of a namespace stay exact.

import { pack, unpack } from 'msgpackr'
import { idOf, namespaceOf } from '#machine'

export const stepLimits = {
  /** Queues of one namespace that a step lists, and as many receivers. */
  namesMax: 100,
  /** Names that a step lists, of all namespaces. */
  rowsMax: 1_000,
  /** Namespaces in a step. For further ones the step is incomplete. */
  namespacesMax: 1_000,
} as const

/** The positions in `Counts`. They are stored and sent: only append. */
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
} as const

export type Counts = number[]
export type Rows = Map<string, Counts>

export const kinds = ['queues', 'receivers'] as const
export type Kind = (typeof kinds)[number]

/** No queue or receiver has this name. */
export const otherName = ''

export interface NamespaceCounts extends Record<Kind, Rows> {
  /** No count is older. It tells a namespace from a deleted one of the same name. */
  readonly sinceMs: number
}

/** By namespace. */
export type StepCounts = Map<string, NamespaceCounts>

/** Counts that are not in a step yet, by `namespace/name`. */
export interface Tally extends Record<Kind, Rows> {
  /** By namespace: the time of its first count. */
  readonly sinceMs: Map<string, number>
}

const zeros: Counts = Object.keys(columns).map(() => 0)

export const emptyCounts = (): Counts => zeros.slice()

export function addCounts(sum: Counts, more: readonly number[]): void {
  for (let at = 0; at < zeros.length; at += 1) {
    const a = sum[at] ?? 0
    const b = more[at] ?? 0
    sum[at] = at === columns.delayMaxMs ? Math.max(a, b) : a + b
  }
}

/** Adds to the row of this name. Without room for a new one, to that of the others. */
export function addRow(rows: Rows, name: string, counts: readonly number[], hasRoom = true): void {
  const listed = hasRoom || rows.has(name) ? name : otherName
  const sum = rows.get(listed) ?? emptyCounts()
  rows.set(listed, sum)
  addCounts(sum, counts)
}

export function addTally(step: StepCounts, tally: Tally): void {
  const { namesMax, rowsMax, namespacesMax } = stepLimits
  let rowCount = 0
  for (const { queues, receivers } of step.values()) rowCount += queues.size + receivers.size
  for (const [namespace, sinceMs] of tally.sinceMs) {
    if (step.has(namespace) || step.size >= namespacesMax) continue
    step.set(namespace, { sinceMs, queues: new Map(), receivers: new Map() })
  }
  for (const kind of kinds) {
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
type PackedStep = readonly (readonly [string, number, PackedRows, PackedRows])[]

export function packStep(step: StepCounts): Uint8Array {
  const packed: PackedStep = [...step].map(([namespace, { sinceMs, queues, receivers }]) => [
    namespace,
    sinceMs,
    [...queues],
    [...receivers],
  ])
  // A copy: the packer returns a part of a larger buffer.
  return new Uint8Array(pack(packed))
}

export function unpackStep(bytes: Uint8Array | undefined): StepCounts {
  // Through a view of its own, because the unpacker attaches one to what it is given.
  const packed = bytes === undefined ? [] : (unpack(bytes.subarray()) as PackedStep)
  return new Map(
    packed.map(([namespace, sinceMs, queues, receivers]) => [
      namespace,
      { sinceMs, queues: new Map(queues), receivers: new Map(receivers) },
    ]),
  )
}
