// Decides when a node is short of memory. A shortage begins after a few seconds, because the node
// may not have long. It ends only after a minute well below the threshold, so that it does not come
// and go with each peak or collection.

import type { MemoryShortage, MemoryUse } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'

const measureEveryMs = 2_000
const samplesToBegin = 3
const samplesToEnd = 30
/** A level ends this far below the share at which it begins. */
const endMargin = 0.05

/**
 * The shares of the limit at which a shortage begins, and at which it is critical. The heap's are
 * lower, because V8 collects almost without a break well before its limit.
 */
const thresholds: Readonly<Record<MemoryUse['kind'], readonly number[]>> = {
  heap: [0.7, 0.85],
  container: [0.85, 0.95],
  machine: [0.9, 0.95],
}

interface Trend {
  /** The latest shares of the limit, oldest first. */
  readonly shares: readonly number[]
  /** The number of thresholds that count as exceeded. */
  readonly level: number
}

type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

export class MemoryWatch {
  latest: readonly MemoryUse[] = []
  readonly #trends = new Map<MemoryUse['kind'], Trend>()
  readonly #warn: Warn

  constructor(warn: Warn) {
    this.#warn = warn
  }

  backgroundJobs(measure: (() => Promise<MemoryUse[]>) | undefined): BackgroundJob[] {
    if (measure === undefined) return []
    const run = async (): Promise<void> => this.observe(await measure())
    return [{ name: 'check the memory', everyMs: measureEveryMs, run }]
  }

  observe(uses: readonly MemoryUse[]): void {
    this.latest = uses
    for (const use of uses) {
      const before = this.#trends.get(use.kind) ?? { shares: [0], level: 0 }
      const shares = [...before.shares, use.usedBytes / use.limitBytes].slice(-samplesToEnd)
      const level = thresholds[use.kind].filter((threshold, at) =>
        at < before.level
          ? shares.some((share) => share >= threshold - endMargin)
          : shares.slice(-samplesToBegin).every((share) => share >= threshold),
      ).length
      this.#trends.set(use.kind, { shares, level })
      if (level > before.level) this.#warn('memory is short: see "schedctl problems"', { ...use })
      if (level === 0 && before.level > 0) this.#warn('memory is no longer short', { ...use })
    }
  }

  get isHeapCritical(): boolean {
    return (this.#trends.get('heap')?.level ?? 0) > 1
  }

  listShortages(): MemoryShortage[] {
    return this.latest.flatMap((use) => {
      const level = this.#trends.get(use.kind)?.level ?? 0
      return level === 0 ? [] : { ...use, isCritical: level > 1 }
    })
  }
}
