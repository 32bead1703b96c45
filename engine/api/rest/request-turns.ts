// Makes large HTTP requests take turns, from before their bodies are read until they are answered.
// A turn is given for the length that a request announces, so a sender could hold it for nothing.
//   UPLOAD-1. Callers without valid credentials wait in a line of their own. They cannot be
//       refused unread, because the body may hold a report token.
//   UPLOAD-2. A body that arrives slowly loses its turn, and is read to its end without one. It
//       takes memory no faster than its sender's link allows.
//   UPLOAD-3. A chunked body announces no length. Once it has proved large, it waits for a turn of
//       the largest size, and gives back the rest when it has arrived.

import type { IncomingMessage } from 'node:http'
import type { Clock } from '#base/clock'
import { overloaded } from '#engine/kernel/errors'
import {
  MessageBudget,
  messageLimits,
  type Recipient,
  type Turn,
} from '#engine/kernel/load/message-budget'
import { readHeapBytes } from '#engine/kernel/memory-plan'
import { apiLimits } from '#proto'
import type { Proof } from '../request/context.ts'

export const requestTurnLimits = {
  /**
   * A request that has waited longer for its turn is refused unread. That drains a long line quickly,
   * before the port's timeout for requests would close their connections without a reason.
   */
  waitMsMax: 20_000,
  /** A body has this long to arrive once its turn has come (UPLOAD-2). */
  arrivalMsMax: 2_000,
} as const

type IsAuthentic = (proof: Proof) => Promise<boolean>

export class RequestTurns {
  readonly #clock: Clock
  readonly #isAuthentic: IsAuthentic
  readonly #ofKnownCallers: MessageBudget
  readonly #ofStrangers: MessageBudget

  constructor(clock: Clock, isAuthentic: IsAuthentic, heapBytes: number = readHeapBytes()) {
    this.#clock = clock.forCallers ?? clock
    this.#isAuthentic = isAuthentic
    this.#ofKnownCallers = new MessageBudget(clock, heapBytes / 16)
    this.#ofStrangers = new MessageBudget(clock, heapBytes / 64)
  }

  /** Resolves when the request's body may be read. Rejects with OVERLOADED after a long wait. */
  async take(
    request: IncomingMessage,
    proof: Proof,
    { peer, onSent }: Recipient,
  ): Promise<Turn | undefined> {
    const announced = Number(request.headers['content-length'] ?? Infinity)
    const bytes = Math.min(announced, apiLimits.requestBytesMax)
    if (bytes <= messageLimits.smallBytesMax) return undefined
    const budget = (await this.#isAuthentic(proof)) ? this.#ofKnownCallers : this.#ofStrangers
    const onOver = (release: () => void): void => {
      const timer = this.#clock.after(requestTurnLimits.arrivalMsMax, () => {
        if (!request.complete) release()
      })
      onSent(() => {
        timer.cancel()
        release()
      })
    }
    const turn = await budget.takeTurn(bytes, { peer, onSent: onOver })
    if (turn.waitedMs <= requestTurnLimits.waitMsMax) return turn
    const message = 'this node had no memory for another large request: send fewer at a time'
    throw overloaded('memory', message, 1_000)
  }
}
