// Adds up a namespace's activity history for a query. History is stored as counts per time bucket
// ("step"), at several resolutions ("tiers"). Each node first sums the steps of its shards into a
// `HistoryPart`, and the parts of all nodes are then summed in the same way.

import type { Span } from '#engine/kernel/time-span'
import {
  addCounts,
  addRow,
  type Counts,
  emptyCounts,
  type Kind,
  kinds,
  otherName,
  type Rows,
  type StepCounts,
  stepLimits,
} from './step-counts.ts'

/** The maximum number of queues, and of receivers, that the totals list by name. */
const namesMax = 5_000
/**
 * The creation times of a namespace and its first task come from different clocks, which may differ
 * by this much.
 */
const clockSkewMs = 1_000

/**
 * A history query, as it is sent between nodes. The span must be a multiple of `stepMs`, and
 * `stepMs` a multiple of the tier's step length.
 */
export interface HistoryQuery extends Span {
  readonly namespace: string
  /**
   * When the namespace was created. Older counts belong to a deleted namespace of the same name.
   */
  readonly createdMs: number
  readonly tier: number
  readonly stepMs: number
  /** Restricts the steps to one queue or receiver. By default they count all queues. */
  readonly only?: { readonly kind: Kind; readonly name: string } | undefined
}

/**
 * One node's response to a query. Its totals per queue and receiver cover the whole span, and
 * ignore the query's `only`.
 */
export interface HistoryPart {
  readonly queues: Totals
  readonly receivers: Totals
  readonly jobs?: Totals
  readonly steps: readonly Counts[]
  /** The positions in `steps` for which some counts may be missing. */
  readonly incomplete: readonly number[]
}

type Totals = readonly (readonly [string, Counts])[]

export class HistorySums {
  readonly #query: HistoryQuery
  readonly #steps: Counts[]
  readonly #incomplete = new Set<number>()
  readonly #totals: Record<Kind, Rows> = {
    queues: new Map(),
    receivers: new Map(),
    jobs: new Map(),
  }

  constructor(query: HistoryQuery) {
    const { fromMs, untilMs, stepMs } = query
    this.#query = query
    this.#steps = Array.from({ length: (untilMs - fromMs) / stepMs }, emptyCounts)
  }

  markIncomplete(atMs: number): void {
    this.#incomplete.add(this.#positionOf(atMs))
  }

  addStep(fromMs: number, step: StepCounts): void {
    const { namespace, createdMs, only } = this.#query
    const found = step.get(namespace)
    if (found === undefined) {
      if (step.size >= stepLimits.namespacesMax) this.markIncomplete(fromMs)
      return
    }
    if (found.sinceMs < createdMs - clockSkewMs) return this.markIncomplete(fromMs)
    const sum = this.#steps[this.#positionOf(fromMs)] ?? []
    const rows = found[only?.kind ?? 'queues']
    if (only === undefined) rows.forEach((counts) => addCounts(sum, counts))
    else if (rows.has(only.name)) addCounts(sum, rows.get(only.name) ?? [])
    else if (rows.has(otherName)) this.markIncomplete(fromMs)
    for (const kind of kinds) this.#addTotals(kind, found[kind])
  }

  addPart(part: HistoryPart): void {
    this.#steps.forEach((sum, at) => addCounts(sum, part.steps[at] ?? []))
    for (const at of part.incomplete) this.#incomplete.add(at)
    for (const kind of kinds) this.#addTotals(kind, part[kind] ?? [])
  }

  toPart(): HistoryPart {
    return {
      steps: this.#steps,
      incomplete: [...this.#incomplete],
      queues: [...this.#totals.queues],
      receivers: [...this.#totals.receivers],
      jobs: [...this.#totals.jobs],
    }
  }

  #addTotals(kind: Kind, rows: Iterable<readonly [string, Counts]>): void {
    const totals = this.#totals[kind]
    for (const [name, counts] of rows) addRow(totals, name, counts, totals.size < namesMax)
  }

  #positionOf(atMs: number): number {
    return Math.floor((atMs - this.#query.fromMs) / this.#query.stepMs)
  }
}
