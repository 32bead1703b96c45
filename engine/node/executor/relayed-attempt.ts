// Has a peer send one attempt under this node's lease, if that lease cannot move (DIVERT-4). The
// node gets a ticket, and polls with it until the report comes. Every poll can safely be repeated.
//   RELAY-1. The peer sends only while this node trusts the lease (LEADER-3) and waits for the
//       report. The deadline is given on the peer's own monotonic clock, counted from its last
//       answer, so no delay in the network and no stall can extend it.

import { type Clock, pause } from '#base/clock'
import type { NodeCalls, RelayPoll } from '#engine/cluster/node-calls'
import type { Attempt, AttemptReport, RunningAttempt } from '#engine/delivery/attempt'
import { buildNotSentReport } from '#engine/dispatch/executors/executor-session'
import { relayLimits } from './relay-desk.ts'

const retryMs = 200

interface Options {
  readonly clock: Clock
  readonly cluster: NodeCalls
  readonly peer: number
  readonly attempt: Attempt
}

export class RelayedAttempt implements RunningAttempt {
  readonly #options: Options
  #ticket: string | undefined
  #cutReason: string | undefined
  #isInterrupted = false

  constructor(options: Options) {
    this.#options = options
  }

  cut(why: string): void {
    this.#cutReason = why
    if (this.#ticket !== undefined) void this.#poll({ ticket: this.#ticket, sendByMs: 0 })
  }

  /** Aborts the attempt because this node stops. */
  interrupt(): void {
    this.#isInterrupted = true
    this.cut('the node stops')
  }

  async run(): Promise<AttemptReport> {
    const { clock, cluster, peer } = this.#options
    // Getting a ticket has no effect, so a peer that has just died leaves nothing in doubt.
    const opened = await cluster.tryCall(peer, 'openRelay', {})
    if (opened?.ticket === undefined || this.#cutReason !== undefined)
      return buildNotSentReport(clock, `node ${peer} did not take it`)
    this.#ticket = opened.ticket
    const lost = `outcome unknown: node ${peer}, which was sending it, did not report`
    const report: AttemptReport = (await this.#follow(opened.ticket, opened.nowMs)) ?? {
      ...buildNotSentReport(clock, ''),
      outcome: 'BROKEN_OFF',
      error: lost,
    }
    const wasInterrupted = this.#isInterrupted && report.outcome === 'BROKEN_OFF'
    return wasInterrupted ? { ...report, outcome: 'TIMED_OUT', isInterrupted: true } : report
  }

  /** Polls for the report. Returns undefined if the peer has restarted or fallen silent. */
  async #follow(ticket: string, peerNowMs: number): Promise<AttemptReport | undefined> {
    const { clock, attempt } = this.#options
    const sendByMs = peerNowMs + this.#computeTrustedMs()
    let poll: RelayPoll = { ticket, sendByMs, attempt: { ...attempt, trust: undefined } }
    let heardMs = clock.monotonicMs()
    for (;;) {
      const isLastTry = clock.monotonicMs() - heardMs > relayLimits.trustMsMax
      const answer = await this.#poll(poll)
      if (answer === undefined) {
        if (isLastTry) return undefined
        await pause(clock, retryMs)
      } else if (answer.isRunning) {
        heardMs = clock.monotonicMs()
        poll = { ticket, sendByMs: answer.nowMs + this.#computeTrustedMs() }
      } else return answer.report
    }
  }

  #poll(poll: RelayPoll) {
    const { cluster, peer } = this.#options
    const request = { ...poll, cutReason: this.#cutReason }
    return cluster.call(peer, 'pollRelay', request, 3 * relayLimits.pollMs).catch(() => undefined)
  }

  #computeTrustedMs(): number {
    const { clock, attempt } = this.#options
    const leftMs = attempt.trust?.session.computeLeftMs(attempt.trust.run, clock.monotonicMs())
    return Math.min(leftMs ?? Infinity, relayLimits.trustMsMax)
  }
}
