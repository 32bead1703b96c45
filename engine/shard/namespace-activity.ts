// Counts a shard's activity of the last hour for each namespace, in the time steps and counter
// columns that activity.ts defines. A full ring buffer would take 160 KB per namespace, so a
// finished step keeps only its non-zero counts. When many namespaces are busy, the history gets
// shorter for all of them, and `sinceMs` says where it begins.

import { activityLimits, activityShape, emptyCounts, toActivityStep } from './activity.ts'

export const namespaceActivityLimits = {
  /**
   * The memory limit for finished steps. A namespace that is busy for an hour takes about 50 KB.
   */
  bytesMax: 2 << 20,
  /**
   * With more namespaces than this, the current step is finished early and continues in a new
   * record.
   */
  openNamespacesMax: 256,
} as const

/**
 * The heap overhead of a finished step and of each namespace name in it, in addition to the cells.
 */
const overheadBytes = { step: 320, name: 64 } as const
const { columns } = activityShape

interface FinishedStep {
  readonly step: number
  readonly namespaces: readonly string[]
  /** Pairs of a position, which is the namespace's index × `columns` + the column, and a count. */
  readonly cells: Uint32Array
}

export class NamespaceActivity {
  /** Counts from before this time were dropped for lack of room. */
  sinceMs = 0
  private step = 0
  private readonly open = new Map<string, Uint32Array>()
  /**
   * The finished steps in the order in which they were counted. A step can appear again if a new
   * leader's clock is behind.
   */
  private readonly finished: FinishedStep[] = []
  private finishedBytes = 0

  /**
   * Returns a namespace's counters for this time, by column. The caller must increment them at
   * once.
   */
  countsAt(namespace: string, atMs: number): Uint32Array {
    const step = toActivityStep(atMs)
    if (step !== this.step) this.finishStep()
    this.step = step
    const known = this.open.get(namespace)
    if (known !== undefined) return known
    if (this.open.size >= namespaceActivityLimits.openNamespacesMax) this.finishStep()
    const counts = emptyCounts()
    this.open.set(namespace, counts)
    return counts
  }

  /** Adds a namespace's steps from `firstStep` on to `sums`, which is keyed by step. */
  addTo(sums: Map<number, Uint32Array>, namespace: string, firstStep: number): void {
    for (const { step, namespaces, cells } of [...this.finished, this.packOpenStep()]) {
      const first = step < firstStep ? -1 : namespaces.indexOf(namespace) * columns
      if (first < 0) continue
      const sum = sums.get(step) ?? emptyCounts()
      sums.set(step, sum)
      for (let at = 0; at < cells.length; at += 2) {
        const column = (cells[at] ?? 0) - first
        if (column >= columns) break
        if (column >= 0) sum[column] = (sum[column] ?? 0) + (cells[at + 1] ?? 0)
      }
    }
  }

  private finishStep(): void {
    if (this.open.size === 0) return
    const packed = this.packOpenStep()
    this.open.clear()
    this.finished.push(packed)
    this.finishedBytes += estimateStepBytes(packed)
    for (let [oldest] = this.finished; oldest !== undefined; [oldest] = this.finished) {
      const isExpired = oldest.step <= this.step - activityLimits.stepsMax
      if (!isExpired && this.finishedBytes <= namespaceActivityLimits.bytesMax) return
      this.finished.shift()
      this.finishedBytes -= estimateStepBytes(oldest)
      this.sinceMs = Math.max(this.sinceMs, (oldest.step + 1) * activityLimits.stepMs)
    }
  }

  private packOpenStep(): FinishedStep {
    const cells: number[] = []
    for (const [index, counts] of [...this.open.values()].entries()) {
      counts.forEach((count, column) => count > 0 && cells.push(index * columns + column, count))
    }
    return { step: this.step, namespaces: [...this.open.keys()], cells: Uint32Array.from(cells) }
  }
}

function estimateStepBytes({ namespaces, cells }: FinishedStep): number {
  return overheadBytes.step + namespaces.length * overheadBytes.name + cells.byteLength
}
