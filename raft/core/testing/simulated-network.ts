// A simulated network that loses, duplicates, delays and reorders the messages between replicas.
// Each direction of a link can be cut. The simulation decides when a message is delivered.

import type { NodeId } from '#base/brand'
import type { Prng, Ratio } from '#base/prng'
import type { PeerMessage } from '../messages.ts'

export interface NetworkFaults {
  readonly drop: Ratio
  readonly duplicate: Ratio
  /** Chance that a delivery takes any message instead of the oldest one. */
  readonly reorder: Ratio
}

/** When more messages than this are in flight, the oldest is lost. */
const inFlightMax = 400

export class Network {
  faults: NetworkFaults
  readonly #prng: Prng
  readonly #cut = new Set<string>()
  #inFlight: PeerMessage[] = []

  constructor(prng: Prng, faults: NetworkFaults) {
    this.#prng = prng
    this.faults = faults
  }

  get count(): number {
    return this.#inFlight.length
  }

  send(message: PeerMessage): void {
    if (this.#cut.has(`${message.from}>${message.to}`)) return
    if (this.#prng.chance(this.faults.drop)) return
    this.#inFlight.push(message)
    if (this.#prng.chance(this.faults.duplicate)) this.#inFlight.push(message)
    if (this.#inFlight.length > inFlightMax) this.#inFlight.shift()
  }

  /** Takes the next message to arrive. */
  take(): PeerMessage | undefined {
    if (!this.#prng.chance(this.faults.reorder)) return this.#inFlight.shift()
    if (this.#inFlight.length === 0) return undefined
    return this.#inFlight.splice(this.#prng.range(0, this.#inFlight.length), 1)[0]
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from}>${to}`)
    this.#inFlight = this.#inFlight.filter((m) => m.from !== from || m.to !== to)
  }

  heal(): void {
    this.#cut.clear()
  }
}
