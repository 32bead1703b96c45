// Matches responses to small calls that travel on the connection for Raft messages, which is faster
// than gRPC. A call is identified by the sequence number of its frame. It is answered on the same
// connection, so a response cannot reach another process or a later connection.
//
//   response = sequence u48 | CallResponse

import type { Clock } from '#base/clock'
import { peerService, type WireCallAnswer } from './wire.ts'

/** A larger request uses gRPC instead, so that it does not delay Raft messages. */
export const streamCallBytesMax: number = 64 << 10
/** The large answers to reads that may be in transit at once. Other answers wait behind them. */
export const streamAnswerBytesMax: number = 1 << 20
const sequenceBytes = 6

export function encodeStreamAnswer(sequence: number, answer: WireCallAnswer): Buffer {
  const head = Buffer.alloc(sequenceBytes)
  head.writeUIntBE(sequence, 0, sequenceBytes)
  return Buffer.concat([head, peerService.Call.responseSerialize(answer)])
}

/** The unanswered calls of one stream. */
export class StreamCalls {
  readonly #clock: Clock
  readonly #open = new Map<number, PromiseWithResolvers<WireCallAnswer>>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  awaitAnswer(sequence: number, timeoutMs: number): Promise<WireCallAnswer> {
    const call = Promise.withResolvers<WireCallAnswer>()
    this.#open.set(sequence, call)
    const timer = this.#clock.after(timeoutMs, () => call.reject(new Error('the deadline passed')))
    return call.promise.finally(() => {
      timer.cancel()
      this.#open.delete(sequence)
    })
  }

  handleAnswer(piece: Buffer): void {
    const answer = peerService.Call.responseDeserialize(piece.subarray(sequenceBytes))
    this.#open.get(piece.readUIntBE(0, sequenceBytes))?.resolve(answer)
  }

  end(): void {
    for (const call of this.#open.values()) call.reject(new Error('the connection ended'))
  }
}
