// Tasks with ordering keys: one client makes them one after the other, each due no earlier than the
// one before.
// Owns: the tasks, and their order as receivers see it.  Does not: judge what one task alone shows.

import type { Arrival } from '../receivers.ts'
import { type Guest, Guests, type Party, type PartyContext } from './party.ts'

const keys = ['one', 'two'] as const
const perKeyMax = 25

export class Lines implements Party {
  private readonly sim: PartyContext
  readonly guests: Guests
  /** By key, as they were acknowledged: what is in doubt may come at any place. */
  private readonly lines = new Map<string, Guest[]>()

  constructor(sim: PartyContext) {
    this.sim = sim
    this.guests = new Guests(sim)
  }

  async run(isOver: () => boolean): Promise<void> {
    await Promise.all(keys.map((key) => this.fill(key, isOver)))
  }

  private async fill(orderingKey: string, isOver: () => boolean): Promise<void> {
    const { api } = this.sim
    const line: Guest[] = []
    this.lines.set(orderingKey, line)
    let dueMs = 0
    for (let number = 1; number <= perKeyMax && !isOver(); number += 1) {
      dueMs = Math.max(dueMs, Math.ceil(api.nowMs) + api.prng.pick([0, 0, 200, 1_500]))
      const guest = await this.guests.make(`line ${orderingKey} ${number}`, dueMs, { orderingKey })
      if (guest !== undefined) line.push(guest)
      await api.sim.pause(api.prng.range(5, 300))
    }
  }

  arrived(arrival: Arrival): void {
    this.guests.arrived(arrival)
  }

  /** Tokens of a shard grow: one that came first has no grant after the first of the next. */
  judge(): void {
    const { violated, api } = this.sim
    for (const [key, line] of this.lines) {
      let before: { readonly guest: Guest; readonly token: number } | undefined
      for (const guest of line) {
        const tokens = guest.arrivals.map(({ token }) => token)
        if (tokens.length === 0) continue
        const first = Math.min(...tokens)
        if (before !== undefined) {
          api.sim.history.saw('in order')
          if (first <= before.token) {
            const late = `${before.guest.body} under token ${before.token}`
            violated(`${key}: ${guest.body} began under token ${first}, and ${late}`)
          }
        }
        before = { guest, token: Math.max(...tokens) }
      }
    }
  }
}
