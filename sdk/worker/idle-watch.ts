// Decides when a worker with an idle timeout stops. An application's pools share one watch.
//   CLIENT-70. A worker stops for idleness only if, for its whole idle timeout, none of its pools
//       has held an attempt or seen an outage, and a node has then answered each of them. Without
//       that answer, a frozen node would look like an empty queue.

import { invalidArgument } from '../base/errors.ts'

/** A shorter timeout could end a new worker before it has been offered the backlog. */
const idleMsMin = 1_000
const idleMsMax = 86_400_000

export interface WatchedPool {
  /** Whether the pool is connected, takes tasks, and has no handler running or result unsent. */
  readonly isEmpty: () => boolean
  /** Resolves when the pool's node has answered a new keepalive, or the connection has ended. */
  readonly ping: () => Promise<void> | undefined
}

export class IdleWatch {
  readonly #timeoutMs: number
  readonly #onIdle: () => void
  readonly #pools: WatchedPool[] = []
  #timer: NodeJS.Timeout | undefined

  /** `field` names the user's option in the error for an invalid timeout. */
  constructor(field: string, timeoutMs: number, onIdle: () => void) {
    if (!(timeoutMs >= idleMsMin && timeoutMs <= idleMsMax))
      throw invalidArgument(field, 'must be 1 second to 24 hours')
    this.#timeoutMs = timeoutMs
    this.#onIdle = onIdle
  }

  add(pool: WatchedPool): void {
    this.#pools.push(pool)
  }

  /** Begins the timeout again. A pool calls this when it becomes empty, and in an outage. */
  restart(): void {
    clearTimeout(this.#timer)
    const timer = setTimeout(() => void this.#confirm(timer), this.#timeoutMs).unref()
    this.#timer = timer
  }

  async #confirm(timer: NodeJS.Timeout): Promise<void> {
    const isIdle = (): boolean => timer === this.#timer && this.#pools.every((one) => one.isEmpty())
    if (!isIdle()) return
    await Promise.all(this.#pools.map(async (pool) => await pool.ping()))
    if (isIdle()) this.#onIdle()
  }
}
