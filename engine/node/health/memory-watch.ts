// Decides when a node is short of memory. A shortage begins after a few seconds, because the node
// may not have long. It ends only after a minute well below the threshold, so that it does not come
// and go with each peak or collection. It also notices when the process stays above `node.memory`,
// which is no shortage as long as its machine or container has room.

import type { MemoryExcess, MemoryShortage, MemoryUse } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'

const measureEveryMs = 2_000
const samplesToBegin = 3
const samplesPerMinute = 60_000 / measureEveryMs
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
  readonly #settingBytes: number
  /** The process's anonymous memory in the last minute, oldest first. */
  #ownBytes: readonly number[] = [0]
  #isAboveSetting = false

  /** `settingBytes` is `node.memory`, or `Infinity` on a node without that setting. */
  constructor(warn: Warn, settingBytes: number) {
    this.#warn = warn
    this.#settingBytes = settingBytes
  }

  backgroundJobs(measure: (() => Promise<MemoryUse[]>) | undefined): BackgroundJob[] {
    if (measure === undefined) return []
    const run = async (): Promise<void> => this.observe(await measure())
    return [{ name: 'check the memory', everyMs: measureEveryMs, run }]
  }

  observe(uses: readonly MemoryUse[]): void {
    this.latest = uses
    this.#compareWithSetting(uses.find(({ kind }) => kind === 'machine')?.ownBytes ?? 0)
    for (const use of uses) {
      const before = this.#trends.get(use.kind) ?? { shares: [0], level: 0 }
      const shares = [...before.shares, use.usedBytes / use.limitBytes].slice(-samplesPerMinute)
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

  /** An excess begins after a minute above the setting, and ends after a minute within it. */
  #compareWithSetting(ownBytes: number): void {
    this.#ownBytes = [...this.#ownBytes, ownBytes].slice(-samplesPerMinute)
    const isAbove = (bytes: number): boolean => bytes > this.#settingBytes
    this.#isAboveSetting = this.#isAboveSetting
      ? this.#ownBytes.some(isAbove)
      : this.#ownBytes.every(isAbove)
  }

  get excess(): MemoryExcess | undefined {
    if (!this.#isAboveSetting) return undefined
    return { peakBytes: Math.max(...this.#ownBytes), settingBytes: this.#settingBytes }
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
