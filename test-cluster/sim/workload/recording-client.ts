// Sends a simulated client's calls to random nodes. It retries a write under the same request id
// until the outcome is known or it gives up, and classifies the result as done, refused or unknown.

import type { NodeId } from '#base/brand'
import type { Prng } from '#base/prng'
import { SchedulerError } from '#engine/kernel/errors'
import type { ReadingChecker } from '../checkers/readings.ts'
import type { History, WriteOutcome } from '../history.ts'
import type { SimulationPlan } from '../plan.ts'
import type { Trace } from '../trace.ts'

export interface ClientContext {
  readonly plan: Pick<SimulationPlan, 'seed' | 'clients' | 'thinkMs' | 'schedules' | 'work'>
  /** The webhook URLs for tasks and for their callbacks. */
  readonly targets: { readonly task: string; readonly callback: string }
  readonly history: History
  readonly trace: Pick<Trace, 'say'>
  readonly readings: ReadingChecker
  readonly nowMs: () => number
  readonly nodes: readonly NodeId[]
  readonly pause: (ms: number) => Promise<void>
  /** Rejects when there is no answer, or a refusal. */
  readonly call: (node: NodeId, method: string, request: object) => Promise<object>
  readonly violated: (what: string) => void
  /** Returns the term of the metadata group, whose leader runs bulk operations, if it is known. */
  readonly directoryTerm?: () => number
}

/** The message of a call that timed out because the simulation lost it or its answer. */
export const lostCallMessage = 'lost on the way'

/** Tries of one write before its outcome counts as unknown. */
const triesMax = 6
/**
 * After each try with an unknown outcome, the client gives up with a chance of one in this many.
 */
const givesUpOneIn = 12
/** A write that must succeed (`isFirm`) is retried until long after all faults are healed. */
const firmTriesMax = 400

export type WriteResult =
  | {
      readonly answer: object
      readonly outcome: 'done'
      readonly requestId: string
      /** True if an earlier try got no answer, so that the write may have taken effect then. */
      readonly mayBeOlder?: boolean
    }
  | {
      readonly outcome: Exclude<WriteOutcome, 'done' | 'pending'>
      readonly code: string
      readonly metadata: Readonly<Record<string, string>>
      readonly requestId: string
    }

export class RecordingClient {
  readonly sim: ClientContext
  readonly prng: Prng
  readonly number: number
  readonly name: string
  private serial = 0

  constructor(sim: ClientContext, number: number, prng: Prng) {
    this.sim = sim
    this.number = number
    this.prng = prng
    this.name = `client ${number}`
  }

  get nowMs(): number {
    return this.sim.nowMs()
  }

  say(what: string): void {
    this.sim.trace.say(this.name, what)
  }

  newRequestId(): string {
    this.serial += 1
    return `c${this.number}-r${this.serial}`
  }

  /**
   * Sends a write, and retries it under its request id until the outcome is known or it gives up.
   */
  async write(
    method: string,
    request: object,
    how: { readonly requestId?: string; readonly isFirm?: boolean } = {},
  ): Promise<WriteResult> {
    const requestId = how.requestId ?? this.newRequestId()
    const full = withRequestId(method, request, requestId)
    const tries = how.isFirm === true ? firmTriesMax : triesMax
    let maybeDone = false
    for (let made = 0; made < tries; made += 1) {
      try {
        const answer = await this.call(method, full)
        return { answer, outcome: 'done', requestId, mayBeOlder: maybeDone }
      } catch (error) {
        const known = error instanceof SchedulerError ? error : undefined
        const code = known?.code ?? 'NO_ANSWER'
        const metadata = known?.metadata ?? {}
        const isInDoubt = known === undefined || known.tryAgain === 'sameRequestId'
        maybeDone ||= isInDoubt
        const givesUp = isInDoubt && how.isFirm !== true && this.prng.range(0, givesUpOneIn) === 0
        if (givesUp)
          return this.recordFailure({ outcome: 'unknown', code: 'WALKED_AWAY', requestId })
        if (known?.tryAgain === 'no') {
          const outcome = maybeDone ? 'unknown' : 'refused'
          return this.recordFailure({ outcome, code, metadata, requestId })
        }
        await this.sim.pause(this.prng.range(20, 400))
      }
    }
    return this.recordFailure({
      outcome: maybeDone ? 'unknown' : 'refused',
      code: 'GAVE_UP',
      requestId,
    })
  }

  private recordFailure(failed: {
    readonly outcome: 'refused' | 'unknown'
    readonly code: string
    readonly metadata?: Readonly<Record<string, string>>
    readonly requestId: string
  }): WriteResult {
    const { history } = this.sim
    history.wasRefused(failed.code)
    if (failed.outcome === 'unknown') history.unknownCalls += 1
    return { metadata: {}, ...failed }
  }

  /** Sends a call to a random node, without retries. */
  call(method: string, request: object): Promise<object> {
    return this.callAt(this.prng.pick(this.sim.nodes), method, request)
  }

  callAt(node: NodeId, method: string, request: object): Promise<object> {
    this.sim.history.calls += 1
    return this.sim.call(node, method, request)
  }
}

/** Adds the request id, which bulk operations take inside their `options`. */
function withRequestId(method: string, request: object, requestId: string): object {
  if (!/\/(?:Bulk|Purge|RedriveDeadLetters)/.test(method)) return { ...request, requestId }
  const { options = {} } = request as { options?: object }
  return { ...request, options: { ...options, requestId } }
}
