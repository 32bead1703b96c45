// The simulated webhook receivers. They record every arrival at its true time, and respond in a
// randomly chosen manner.

import type { Prng } from '#base/prng'
import type { Attempt, AttemptReport } from '#engine/delivery/attempt'

/** How a receiver treats one attempt. */
export type Manner =
  | 'answers'
  | 'asksForRetry'
  | 'refuses'
  | 'hangs'
  /** The effect happened, the answer was lost. */
  | 'losesAnswer'
  /** Nothing arrived: the connection was not made. */
  | 'unreachable'
  /** It answers 202, and reports later (workload/takeovers.ts). */
  | 'takesOver'

export interface Arrival {
  readonly key: string
  readonly scheduleId: string
  readonly scheduledMs: number
  readonly attempt: number
  readonly token: number
  readonly node: number
  readonly body: string
  /** What a receiver or broker that drops repeats sees of the attempt. */
  readonly envelope?: Envelope
  /** The true times at which the request was sent and received. */
  readonly sentMs: number
  readonly arrivedMs: number
  readonly manner: Manner
  /** The token with which a receiver that answered 202 reports the outcome later. */
  readonly reportToken?: string
}

export interface Envelope {
  /** The webhook's URL, or the message's subject. */
  readonly address: string
  readonly idempotencyKey: string
  /** Only a message has this id. */
  readonly deduplicationId?: string
}

const nothing = new Uint8Array(0)

/** A receiver that takes an attempt over says that it reports within this time. */
export const reportWithinMs = 5_000

export class Receivers {
  readonly arrivals: Arrival[] = []
  private readonly succeeded: Attempt[] = []
  private readonly prng: Prng
  private readonly manners: readonly Manner[]
  /** Set when the faults end. Receivers then stop failing at random. */
  isHealed = false

  constructor(prng: Prng, manners: readonly Manner[]) {
    this.prng = prng
    this.manners = manners
  }

  /** Notes that the executor has read a successful answer before the attempt timed out. */
  noteSuccess(attempt: Attempt): void {
    this.succeeded.push(attempt)
  }

  listSuccesses(): Arrival[] {
    const names = new Set(this.succeeded.map((attempt) => `${keyOf(attempt)} ${attempt.token}`))
    return this.arrivals.filter(({ key, token }) => names.has(`${key} ${token}`))
  }

  chooseManner(body: string): Manner {
    if (body.startsWith('extra later') && this.prng.range(0, 4) > 0) return 'takesOver'
    // Tasks with an ordering key retry often, because a retry must block the tasks behind it.
    if (body.startsWith('extra line') && !this.isHealed && this.prng.range(0, 4) === 0) {
      return 'asksForRetry'
    }
    // Content is at risk when it changes after an attempt whose outcome is unknown.
    if (body.startsWith('extra edit') && !this.isHealed) {
      return this.prng.pick(['answers', 'losesAnswer', 'losesAnswer', 'unreachable', 'refuses'])
    }
    if (body.startsWith('extra member doomed')) return 'refuses'
    if (/extra (member|event)/.test(body) && !this.isHealed && this.prng.range(0, 3) === 0) {
      return this.prng.pick(['asksForRetry', 'refuses'])
    }
    return this.isHealed ? 'answers' : this.prng.pick(this.manners)
  }

  /** How long an answer takes, or until a broken connection is noticed. */
  answerMs(): number {
    return this.prng.range(0, 8) === 0 ? this.prng.range(20, 900) : this.prng.range(1, 20)
  }

  /** How long the request is on its way. */
  drawTransitMs(): number {
    return this.prng.range(200, 6_000) / 1_000
  }
}

export function buildReport(
  manner: Manner,
  times: { readonly startedAtMs: number; readonly endedAtMs: number },
): AttemptReport {
  const report = { status: 0, error: '', response: nothing, retryAfterMs: 0, ...times }
  switch (manner) {
    case 'answers':
      return { ...report, outcome: 'SUCCEEDED', status: 200, response: Buffer.from('done') }
    case 'takesOver':
      return { ...report, outcome: 'ACCEPTED', status: 202, backoffMs: reportWithinMs }
    case 'asksForRetry':
      return { ...report, outcome: 'FAILED_RETRYABLE', status: 503, error: 'asked to come again' }
    case 'refuses':
      return { ...report, outcome: 'FAILED_PERMANENT', status: 400, error: 'refused' }
    case 'hangs':
      return { ...report, outcome: 'TIMED_OUT', error: 'no answer in time' }
    case 'losesAnswer':
      return { ...report, outcome: 'BROKEN_OFF', error: 'the connection ended before the answer' }
    case 'unreachable':
      return { ...report, outcome: 'FAILED_RETRYABLE', error: 'connection refused' }
  }
}

export function keyOf(attempt: Attempt): string {
  return `${attempt.namespace}/${attempt.taskId}`
}
