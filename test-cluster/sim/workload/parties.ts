// Which party a simulation has.
// Owns: the choice, and what of the simulation each of them may see.  Does not: run any.

import type { PartyKind, SimulationPlan } from '../plan.ts'
import { Limited } from './limited.ts'
import { Lines } from './lines.ts'
import type { Guests, Party, PartyContext } from './party.ts'
import { Takeovers } from './takeovers.ts'
import { Tenants } from './tenants.ts'

export interface PartySight extends PartyContext {
  readonly shardOf: (key: string) => number
  /** Attempts under way at a place, by the newest replica of each shard. */
  readonly underWay: (place: string) => number
  /** When the attempt under this token began. */
  readonly beganMs: (key: string, token: number) => number
}

export type SimulatedParty = Party & { readonly guests: Guests }

const made: Readonly<
  Record<PartyKind, (plan: SimulationPlan, sight: PartySight) => SimulatedParty>
> = {
  lines: (_, sight) => new Lines(sight),
  takeovers: (_, sight) => new Takeovers(sight),
  tenants: ({ nodes, concurrency }, sight) => {
    return new Tenants(sight, { atOnce: nodes * concurrency, shardOf: sight.shardOf })
  },
  limits: (_, sight) => new Limited(sight, sight),
}

export function partyOf(plan: SimulationPlan, sight: PartySight): SimulatedParty | undefined {
  return plan.party === '' ? undefined : made[plan.party](plan, sight)
}
