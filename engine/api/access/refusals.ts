// Callers that were refused: counted, and told in the log.
// Owns: how often the log tells of them.  Does not: refuse anybody (guard.ts).

import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { Proof } from './callers.ts'

/** Between two lines of the log: whoever tries keys all day fills no disk. */
const lineEveryMs = 10_000

const reasons = { UNAUTHENTICATED: 'unknown', PERMISSION_DENIED: 'forbidden' } as const

export interface RefusedCall {
  readonly path: string
  readonly peer: string
  readonly proof: Proof | undefined
}

export class Refusals {
  /** Since the start, by why: nobody knows the caller, or it lacks the role. */
  readonly counts = { unknown: 0, forbidden: 0 }
  readonly #clock: Clock
  readonly #warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  #toldMs = Number.NEGATIVE_INFINITY
  #untold = 0

  constructor(options: {
    readonly clock: Clock
    readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  }) {
    this.#clock = options.clock
    this.#warn = options.warn
  }

  /** Of other errors it takes no note. */
  note(error: unknown, { path, peer, proof }: RefusedCall): void {
    if (!(error instanceof SchedulerError)) return
    if (error.code !== 'UNAUTHENTICATED' && error.code !== 'PERMISSION_DENIED') return
    this.counts[reasons[error.code]] += 1
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#toldMs < lineEveryMs) {
      this.#untold += 1
      return
    }
    const others = this.#untold === 0 ? {} : { othersSince: this.#untold }
    this.#toldMs = nowMs
    this.#untold = 0
    const key = keyIdOf(proof)
    const shown = key === undefined ? {} : { key }
    this.#warn('a caller was refused', { path, peer, ...shown, why: error.message, ...others })
  }
}

/** The part of a key that is no secret. */
function keyIdOf(proof: Proof | undefined): string | undefined {
  return /^Bearer +schedd_([a-z2-7]{16})_/i.exec(proof?.authorization ?? '')?.[1]
}
