// Loads timers from the due index on disk into the timing wheel, for a window of time ahead of the
// clock. Memory use therefore depends on how many tasks are due soon, and not on how many are
// stored.

import { keys, scanIndex } from '#storage'
import { decodeDueRow } from './codec/due-codec.ts'
import type { TaskSource } from './state-rows.ts'

/** How far ahead of the clock the wheel is filled at least, and in which steps. */
export const windowAheadMs = 60_000
export const windowStepMs = 60_000

export class DueIndexLoader {
  private readonly source: TaskSource
  private loading: Promise<void> | undefined
  private closed = false

  constructor(source: TaskSource) {
    this.source = source
  }

  /** Starts a load if the window is about to run out. Returns the load in progress. */
  keepAhead(nowMs: number): Promise<void> | undefined {
    if (this.loading !== undefined || this.closed) return this.loading
    if (this.source.machine.loadedUntilMs >= nowMs + windowAheadMs) return undefined
    this.loading = this.load(nowMs + windowAheadMs + windowStepMs)
    return this.loading
  }

  /** Resolves once everything due before `untilMs` is in the wheel. */
  async ensure(untilMs: number): Promise<void> {
    while (!this.closed && this.source.machine.loadedUntilMs < untilMs) {
      this.loading ??= this.load(untilMs + windowStepMs)
      await this.loading
    }
    await this.loading
  }

  close(): void {
    this.closed = true
  }

  private async load(untilMs: number): Promise<void> {
    const { store, group, machine } = this.source
    const fromMs = machine.loadedUntilMs
    // Open the read view in the same turn in which the window grows. Any timer that is set later
    // goes to the wheel directly, so none is missed.
    machine.beginLoad(untilMs)
    const view = store.view()
    const range = keys.dueRange(group, { fromMs, untilMs })
    try {
      for await (const page of scanIndex(view, range)) {
        if (this.closed) return
        machine.addLoaded(page.map(decodeDueRow))
      }
      if (!this.closed) machine.endLoad()
    } finally {
      this.loading = undefined
      await view.close()
    }
  }
}
