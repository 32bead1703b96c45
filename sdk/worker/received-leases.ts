// Remembers which assignments a worker has received. After a broken connection, a node asks about
// the leases that the worker does not hold, and those that never arrived are released at no cost.
//
// "Not held" is not enough for that. A worker also lets go of an attempt whose outcome was refused,
// and a restore can bring back a lease that had ended. Both have run (WORKER-13).

import type { MessageInputs } from '../../proto/index.ts'

/** The worker remembers between this many and twice as many assignments by name. */
const generationSize = 10_000

interface Lease {
  readonly taskId: string
  readonly leaseToken: string
}

interface Generation {
  readonly names: Set<string>
  /** The highest token of each shard, up to the end of this generation. */
  readonly tokens: Map<number, number>
}

export class ReceivedLeases {
  #newer: Generation = { names: new Set(), tokens: new Map() }
  #older: Generation = { names: new Set(), tokens: new Map() }
  /** The highest token of each shard whose name has been forgotten. */
  #forgottenTokens = new Map<number, number>()

  add(shard: number, { taskId, leaseToken }: Lease): void {
    const { names, tokens } = this.#newer
    names.add(`${taskId} ${leaseToken}`)
    tokens.set(shard, Math.max(tokens.get(shard) ?? 0, Number(leaseToken)))
    if (names.size < generationSize) return
    this.#forgottenTokens = this.#older.tokens
    this.#older = this.#newer
    this.#newer = { names: new Set(), tokens: new Map(tokens) }
  }

  /** Builds the report on a lease that the worker does not hold. */
  buildAnswer(shard: number, { taskId, leaseToken }: Lease): MessageInputs['WorkerReport'] {
    const name = `${taskId} ${leaseToken}`
    const mayHaveArrived =
      this.#newer.names.has(name) ||
      this.#older.names.has(name) ||
      Number(leaseToken) <= (this.#forgottenTokens.get(shard) ?? 0)
    const report = { taskId, leaseToken }
    return mayHaveArrived ? { report, failed: { leaseLost: true } } : { report, released: {} }
  }
}
