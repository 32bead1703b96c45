// Decides whether an address still belongs to a host (REUSE-4). Some name servers answer with
// another part of their pool each time, and the host would lose its connections with each answer.
// An address that has left the answers and come back may therefore be missing for a while. Any
// other address is given up at once, so an ordinary move is not delayed.

import type { LookupAddress } from 'node:dns'

export const rotationGraceMs = 60_000

interface Sighting {
  readonly atMs: number
  readonly hasReturned: boolean
  isMissing: boolean
}

export class AddressHistory {
  readonly #sightings = new Map<string, Sighting>()

  /** Records an answer. That of a deleted name is empty. */
  record(answer: readonly LookupAddress[], nowMs: number): void {
    for (const [known, last] of this.#sightings) {
      if (answer.length === 0 || nowMs - last.atMs > rotationGraceMs) this.#sightings.delete(known)
      else last.isMissing ||= !answer.some(({ address }) => address === known)
    }
    for (const { address } of answer) {
      const last = this.#sightings.get(address)
      const hasReturned = last !== undefined && (last.isMissing || last.hasReturned)
      this.#sightings.set(address, { atMs: nowMs, hasReturned, isMissing: false })
    }
  }

  isCurrent(address: string): boolean {
    const last = this.#sightings.get(address)
    return last !== undefined && (!last.isMissing || last.hasReturned)
  }
}
