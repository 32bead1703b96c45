// One replica's activity history of a shard. It holds counts per time bucket ("step") at three
// resolutions ("tiers"), and the periods for which it has no data ("gaps"). Replicas apply the same
// log entries, so their histories agree outside their gaps. This file does no I/O.
//   HISTORY-1. Each log entry is counted once. The counts are saved together with the position of
//       the last counted entry, and a replay skips the entries up to that position.
//   HISTORY-2. Entries that this replica did not count, and steps that it dropped, are reported as
//       gaps.

import type { EntrySummary } from '../entry-summary.ts'
import type { Span } from '#engine/kernel/time-span'
import { addTally, packStep, stepLimits, unpackStep } from './step-counts.ts'
import { OpenTally } from './tally.ts'

const minuteMs = 60_000
const hourMs = 3_600_000

/** The resolutions, finest first. Do not reorder them: their positions are stored and sent. */
export const tiers = [
  { stepMs: minuteMs, keptMs: 2 * hourMs },
  { stepMs: 10 * minuteMs, keptMs: 36 * hourMs },
  { stepMs: hourMs, keptMs: 8 * 24 * hourMs },
] as const

/** The maximum number of gaps. Beyond it, the oldest gaps are merged. */
const gapsMax = 100
/** The heap memory that a step takes in addition to its packed bytes. */
const stepOverheadBytes = 200

export interface LogPosition {
  readonly term: number
  readonly index: number
}

/** The log position up to which a replica has counted, and the gaps before it. */
export interface Coverage extends LogPosition {
  /** The time of the last log entry that carried a time. */
  readonly atMs: number
  readonly gaps: readonly Span[]
}

/**
 * The stored form of a history, so fields may only be added. When records are read back in order,
 * each one overwrites the steps that it contains and all other fields.
 */
export interface SavedHistory extends Coverage {
  readonly tiers: readonly {
    readonly droppedUntilMs: number
    readonly steps: readonly (readonly [fromMs: number, packed: Uint8Array])[]
  }[]
}

class Tier {
  /** The packed steps, keyed by their start time. */
  readonly steps = new Map<number, Uint8Array>()
  readonly unsaved = new Set<number>()
  droppedUntilMs = 0
  bytes = 0

  set(fromMs: number, packed: Uint8Array | undefined): void {
    this.bytes += estimateStepBytes(packed) - estimateStepBytes(this.steps.get(fromMs))
    if (packed === undefined) this.steps.delete(fromMs)
    else this.steps.set(fromMs, packed)
  }
}

export class ShardHistory {
  readonly #tiers = tiers.map((shape) => ({ ...shape, tier: new Tier() }))
  readonly #tierBytesMax: () => number
  #tally = new OpenTally()
  #tallyMinute = 0
  #position: LogPosition = { term: 0, index: 0 }
  #atMs = 0
  #gaps: readonly Span[] = []
  hasUnsaved = false

  constructor(tierBytesMax: () => number) {
    this.#tierBytesMax = tierBytesMax
  }

  get bytes(): number {
    return this.#tiers.reduce((sum, { tier }) => sum + tier.bytes, 0)
  }

  /**
   * Moves to a log position without counting the entries on the way, and records a gap that ends at
   * `nowMs`.
   */
  skipTo({ term, index }: LogPosition, nowMs: number): void {
    if (index <= this.#position.index) return
    const gaps = [...this.#gaps, { fromMs: this.#atMs, untilMs: Math.max(nowMs, this.#atMs) + 1 }]
    const joined = gaps.splice(0, Math.max(1, gaps.length - gapsMax + 1))
    const fromMs = Math.min(...joined.map((gap) => gap.fromMs))
    this.#gaps = [{ fromMs, untilMs: Math.max(...joined.map((gap) => gap.untilMs)) }, ...gaps]
    this.#position = { term, index }
    this.hasUnsaved = true
  }

  /** Returns whether entries before `index` were missed, so that `skipTo` must be called first. */
  isBehind(index: number): boolean {
    return index > this.#position.index + 1
  }

  note({ term, index }: LogPosition, summary: EntrySummary): void {
    // Skip entries that were already counted. The term is compared too, because after a forced
    // recovery from a lost majority, a higher term may reuse an index.
    if (index <= this.#position.index && term <= this.#position.term) return
    this.#position = { term, index }
    this.hasUnsaved = true
    if (summary.atMs > 0) this.#atMs = summary.atMs
    if (summary.queues.size === 0) return
    const minute = Math.floor(this.#atMs / minuteMs)
    if (minute !== this.#tallyMinute || this.#tally.rowCount >= stepLimits.rowsMax)
      this.#flushTally()
    this.#tallyMinute = minute
    this.#tally.add(summary)
  }

  getCoverage(tier: number): Coverage {
    const dropped = { fromMs: 0, untilMs: this.#tiers[tier]?.tier.droppedUntilMs ?? 0 }
    return { ...this.#position, atMs: this.#atMs, gaps: [dropped, ...this.#gaps] }
  }

  tierAt(tier: number): Readonly<Pick<Tier, 'steps' | 'droppedUntilMs'>> {
    this.#flushTally()
    return this.#tiers[tier]?.tier ?? new Tier()
  }

  save(what: 'changes' | 'all'): SavedHistory {
    this.#flushTally()
    this.hasUnsaved = false
    const saved = this.#tiers.map(({ tier }) => {
      const steps = [...tier.steps].filter(([fromMs]) => what === 'all' || tier.unsaved.has(fromMs))
      tier.unsaved.clear()
      return { droppedUntilMs: tier.droppedUntilMs, steps }
    })
    return { ...this.#position, atMs: this.#atMs, gaps: this.#gaps, tiers: saved }
  }

  restore({ term, index, atMs, gaps, tiers: saved }: SavedHistory): void {
    this.#position = { term, index }
    this.#atMs = atMs
    this.#gaps = gaps
    for (const [at, { tier }] of this.#tiers.entries()) {
      const { droppedUntilMs = 0, steps = [] } = saved[at] ?? {}
      tier.droppedUntilMs = droppedUntilMs
      // Copy the bytes, so that the buffer with the whole file can be freed.
      for (const [fromMs, packed] of steps) tier.set(fromMs, new Uint8Array(packed))
      for (const fromMs of tier.steps.keys()) {
        if (fromMs < droppedUntilMs) tier.set(fromMs, undefined)
      }
    }
  }

  /** Drops the expired steps, and then the oldest steps until each tier fits its memory limit. */
  trim(nowMs: number): void {
    const bytesMax = this.#tierBytesMax()
    for (const { tier, stepMs, keptMs } of this.#tiers) {
      // A clock that was fast has dropped steps whose time is yet to come.
      if (tier.droppedUntilMs > nowMs + stepMs) tier.droppedUntilMs = nowMs
      for (const fromMs of [...tier.steps.keys()].sort((a, b) => a - b)) {
        if (fromMs + stepMs > nowMs - keptMs && tier.bytes <= bytesMax) break
        tier.set(fromMs, undefined)
        tier.unsaved.delete(fromMs)
        tier.droppedUntilMs = Math.max(tier.droppedUntilMs, fromMs + stepMs)
        this.hasUnsaved = true
      }
    }
  }

  #flushTally(): void {
    if (this.#tally.rowCount === 0) return
    const atMs = this.#tallyMinute * minuteMs
    for (const { tier, stepMs } of this.#tiers) {
      const fromMs = atMs - (atMs % stepMs)
      if (fromMs < tier.droppedUntilMs) continue
      const step = unpackStep(tier.steps.get(fromMs))
      addTally(step, this.#tally)
      tier.set(fromMs, packStep(step))
      tier.unsaved.add(fromMs)
    }
    this.#tally = new OpenTally()
    const bytesMax = this.#tierBytesMax()
    if (this.#tiers.some(({ tier }) => tier.bytes > bytesMax)) this.trim(0)
  }
}

function estimateStepBytes(packed: Uint8Array | undefined): number {
  return packed === undefined ? 0 : packed.length + stepOverheadBytes
}
