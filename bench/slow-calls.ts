// Shows what slow calls wait for. The kernel counts how long each thread has run, and how long it
// has waited for a core. This reads those counts of the nodes' main threads around every call.

import type { Figure } from './distribution.ts'
import type { Caller } from './probe.ts'
import { readMainThreadTimes } from './process-usage.ts'

const slowMs = 100

export class SlowCalls {
  readonly #pids: readonly number[]
  readonly #sums = { elapsedMs: 0, runningMs: 0, queuedMs: 0 }

  /** The processes must stay alive until the last call has ended. */
  constructor(pids: readonly number[]) {
    this.#pids = pids
  }

  watch(caller: Caller): Caller {
    return {
      add: (task) => this.#measure(() => caller.add(task)),
      cancel: (taskId) => this.#measure(() => caller.cancel(taskId)),
    }
  }

  /** Divides the time of the slow calls by what the average main thread did meanwhile. */
  get figures(): Figure[] {
    const { elapsedMs, runningMs, queuedMs } = this.#sums
    const asleep = Math.max(0, elapsedMs - runningMs - queuedMs)
    const parts = { computing: runningMs, 'waiting for a core': queuedMs, asleep }
    return Object.entries(parts).map(([state, ms]) => {
      return { name: `in slow calls: ${state}`, value: (100 * ms) / elapsedMs, unit: '%' }
    })
  }

  async #measure<Result>(call: () => Promise<Result>): Promise<Result> {
    const fromMs = performance.now()
    const before = this.#pids.map((pid) => ({ pid, ...readMainThreadTimes(pid) }))
    const result = await call()
    const elapsedMs = performance.now() - fromMs
    if (elapsedMs < slowMs) return result
    for (const { pid, runningMs, queuedMs } of before) {
      const after = readMainThreadTimes(pid)
      this.#sums.elapsedMs += elapsedMs
      this.#sums.runningMs += after.runningMs - runningMs
      this.#sums.queuedMs += after.queuedMs - queuedMs
    }
    return result
  }
}
