// Sends attempts for peers that cannot reach their hosts, and whose leases cannot move (DIVERT-4).
//   RELAY-2. A ticket starts at most one request, however often its polls are repeated. It is
//       valid only in the process that issued it.

import { type Clock, waitAtMost } from '#base/clock'
import type { RelayAnswer, RelayPoll, RelayTicket } from '#engine/cluster/node-calls'
import type { AttemptReport, Executor, RunningAttempt } from '#engine/delivery/attempt'
import { SessionDeadline } from '#engine/delivery/lease-deadline'

export const relayLimits = {
  /** A poll is answered after this long even if the attempt still runs. */
  pollMs: 1_000,
  /** One poll allows sending for at most this long. */
  trustMsMax: 5_000,
  /** A ticket is dropped, and its request aborted, if it is not polled for this long. */
  abandonedMs: 10_000,
} as const

interface Relay {
  readonly deadline: SessionDeadline
  readonly report: PromiseWithResolvers<AttemptReport>
  polledMs: number
  isStarted: boolean
  running?: RunningAttempt | undefined
}

interface Options {
  readonly clock: Clock
  readonly sessionId: number
  readonly local: Pick<Executor, 'start'>
  readonly hasRoom: () => boolean
  /** Called when an attempt has ended, so that its slot is free. */
  readonly onEnd: () => void
}

export class RelayDesk {
  readonly #options: Options
  readonly #relays = new Map<string, Relay>()
  #ticketCount = 0

  constructor(options: Options) {
    this.#options = options
  }

  open(): RelayTicket {
    const { clock, sessionId, hasRoom } = this.#options
    const nowMs = clock.monotonicMs()
    if (!hasRoom()) return { nowMs }
    this.#ticketCount += 1
    const ticket = `${sessionId}.${this.#ticketCount}`
    const report = Promise.withResolvers<AttemptReport>()
    this.#relays.set(ticket, {
      deadline: new SessionDeadline(),
      report,
      polledMs: nowMs,
      isStarted: false,
    })
    return { ticket, nowMs }
  }

  async poll({ ticket, attempt, sendByMs, cutReason }: RelayPoll): Promise<RelayAnswer> {
    const { clock, local, onEnd } = this.#options
    const relay = this.#relays.get(ticket)
    // A cut may overtake the poll that carries the attempt, which must then start nothing.
    if (relay === undefined || (cutReason !== undefined && !relay.isStarted)) {
      this.#relays.delete(ticket)
      return { isRunning: false, nowMs: clock.monotonicMs() }
    }
    relay.polledMs = clock.monotonicMs()
    relay.deadline.extend(relay.polledMs, sendByMs)
    if (attempt !== undefined && !relay.isStarted) {
      relay.isStarted = true
      relay.running = local.start({ ...attempt, trust: relay.deadline.lease() }, (report) => {
        relay.running = undefined
        relay.report.resolve(report)
        onEnd()
      })
    }
    if (cutReason !== undefined) relay.running?.cut(cutReason)
    const report = await waitAtMost(clock, relayLimits.pollMs, relay.report.promise)
    return { isRunning: report === undefined, report, nowMs: clock.monotonicMs() }
  }

  prune(): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [ticket, { polledMs, running }] of this.#relays) {
      if (nowMs - polledMs < relayLimits.abandonedMs) continue
      this.#relays.delete(ticket)
      running?.cut('the node that asked for it is silent')
    }
  }
}
