// Counts and logs failed authentications and authorizations.

import type { Clock } from '#base/clock'
import { SchedulerError } from '#engine/kernel/errors'
import type { Proof } from '../request/context.ts'
import type { Warn } from '../service/leader-job.ts'

/** The log is throttled, so that guessing keys cannot fill the disk. */
const lineEveryMs = 10_000

const reasons = { UNAUTHENTICATED: 'unknown', PERMISSION_DENIED: 'forbidden' } as const

export interface RefusedCall {
  readonly path: string
  readonly peer: string
  readonly proof: Proof | undefined
}

export class Refusals {
  /**
   * The number of refused calls since the node started. `unknown` counts failed authentications,
   * and `forbidden` counts callers that lacked a role.
   */
  readonly counts = { unknown: 0, forbidden: 0 }
  readonly #clock: Clock
  readonly #warn: Warn
  #loggedMs = Number.NEGATIVE_INFINITY
  #suppressed = 0

  constructor(options: { readonly clock: Clock; readonly warn: Warn }) {
    this.#clock = options.clock
    this.#warn = options.warn
  }

  /** Counts and logs a refused call. Errors that are not about access are ignored. */
  record(error: unknown, { path, peer, proof }: RefusedCall): void {
    if (!(error instanceof SchedulerError)) return
    if (error.code !== 'UNAUTHENTICATED' && error.code !== 'PERMISSION_DENIED') return
    this.counts[reasons[error.code]] += 1
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#loggedMs < lineEveryMs) {
      this.#suppressed += 1
      return
    }
    const others = this.#suppressed === 0 ? {} : { othersSince: this.#suppressed }
    this.#loggedMs = nowMs
    this.#suppressed = 0
    const key = extractKeyId(proof)
    const shown = key === undefined ? {} : { key }
    this.#warn('a caller was refused', { path, peer, ...shown, why: error.message, ...others })
  }
}

/** Returns the id of the presented API key, which is the part that is not secret. */
function extractKeyId(proof: Proof | undefined): string | undefined {
  return /^Bearer +schedd_([a-z2-7]{16})_/i.exec(proof?.authorization ?? '')?.[1]
}
