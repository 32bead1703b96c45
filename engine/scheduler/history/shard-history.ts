// One replica's history of a shard: its counts in steps of three lengths, and the times of which it
// knows nothing. Replicas apply the same entries, so they agree wherever they have no gap. No I/O.
//   HISTORY-1. An entry is counted once. The counts are saved together with the position of the
//       last entry in them, and a replay skips what is not beyond it.
//   HISTORY-2. Entries that were not counted here, and steps that were dropped, are a gap.

import type { EntrySummary } from '#engine/shard/entry-summary'
import type { Span } from '../forecast/slot-counts.ts'
import { addTally, packStep, stepLimits, unpackStep } from './step-counts.ts'
import { OpenTally } from './tally.ts'

const minuteMs = 60_000
const hourMs = 3_600_000

/** The finest first. Their positions are stored and sent. */
export const tiers = [
  { stepMs: minuteMs, keptMs: 2 * hourMs },
  { stepMs: 10 * minuteMs, keptMs: 36 * hourMs },
  { stepMs: hourMs, keptMs: 8 * 24 * hourMs },
] as const

/** More gaps are joined, the oldest first. */
const gapsMax = 100
/** What the heap spends on a step, beside its bytes. */
const stepOverheadBytes = 200

export interface LogPosition {
  readonly term: number
  readonly index: number
}

/** How far a replica has counted, and what it has missed before. */
export interface Coverage extends LogPosition {
  /** The time of the last entry that had one. */
  readonly atMs: number
  readonly gaps: readonly Span[]
}

/** A stored format: only add fields. A later one replaces the steps that it has, and all else. */
export interface SavedHistory extends Coverage {
  readonly tiers: readonly {
    readonly droppedUntilMs: number
    readonly steps: readonly (readonly [fromMs: number, packed: Uint8Array])[]
  }[]
}

class Tier {
  /** Packed, by their start. */
  readonly steps = new Map<number, Uint8Array>()
  readonly unsaved = new Set<number>()
  droppedUntilMs = 0
  bytes = 0

  set(fromMs: number, packed: Uint8Array | undefined): void {
    this.bytes += bytesOf(packed) - bytesOf(this.steps.get(fromMs))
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

  /** The replica has come to this position. What it passed without `note` was before `nowMs`. */
  skipTo({ term, index }: LogPosition, nowMs: number): void {
    if (index <= this.#position.index) return
    const gaps = [...this.#gaps, { fromMs: this.#atMs, untilMs: Math.max(nowMs, this.#atMs) + 1 }]
    const joined = gaps.splice(0, Math.max(1, gaps.length - gapsMax + 1))
    const fromMs = Math.min(...joined.map((gap) => gap.fromMs))
    this.#gaps = [{ fromMs, untilMs: Math.max(...joined.map((gap) => gap.untilMs)) }, ...gaps]
    this.#position = { term, index }
    this.hasUnsaved = true
  }

  /** Whether entries before this one are missing, so that `skipTo` has to come first. */
  isBehind(index: number): boolean {
    return index > this.#position.index + 1
  }

  note({ term, index }: LogPosition, summary: EntrySummary): void {
    // After a forced recovery, a higher term may use an index again.
    if (index <= this.#position.index && term <= this.#position.term) return
    this.#position = { term, index }
    this.hasUnsaved = true
    if (summary.atMs > 0) this.#atMs = summary.atMs
    if (summary.queues.size === 0) return
    const minute = Math.floor(this.#atMs / minuteMs)
    if (minute !== this.#tallyMinute || this.#tally.rowCount >= stepLimits.rowsMax) this.#settle()
    this.#tallyMinute = minute
    this.#tally.add(summary)
  }

  coverageOf(tier: number): Coverage {
    const dropped = { fromMs: 0, untilMs: this.#tiers[tier]?.tier.droppedUntilMs ?? 0 }
    return { ...this.#position, atMs: this.#atMs, gaps: [dropped, ...this.#gaps] }
  }

  tierAt(tier: number): Readonly<Pick<Tier, 'steps' | 'droppedUntilMs'>> {
    this.#settle()
    return this.#tiers[tier]?.tier ?? new Tier()
  }

  save(what: 'changes' | 'all'): SavedHistory {
    this.#settle()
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
      // Copies, so that the file's content can be freed.
      for (const [fromMs, packed] of steps) tier.set(fromMs, new Uint8Array(packed))
      for (const fromMs of tier.steps.keys()) {
        if (fromMs < droppedUntilMs) tier.set(fromMs, undefined)
      }
    }
  }

  /** Drops the steps that are too old, and the oldest of those for which there is no room. */
  trim(nowMs: number): void {
    const bytesMax = this.#tierBytesMax()
    for (const { tier, stepMs, keptMs } of this.#tiers) {
      for (const fromMs of [...tier.steps.keys()].sort((a, b) => a - b)) {
        if (fromMs + stepMs > nowMs - keptMs && tier.bytes <= bytesMax) break
        tier.set(fromMs, undefined)
        tier.unsaved.delete(fromMs)
        tier.droppedUntilMs = Math.max(tier.droppedUntilMs, fromMs + stepMs)
        this.hasUnsaved = true
      }
    }
  }

  #settle(): void {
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

function bytesOf(packed: Uint8Array | undefined): number {
  return packed === undefined ? 0 : packed.length + stepOverheadBytes
}
