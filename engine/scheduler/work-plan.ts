// What a desk adds to an entry of duties: that of workers, and that of other nodes.

import type { SchedulerError } from '#engine/kernel/errors'
import type { CommandFields } from '#engine/shard/codec/command-codec'
import type { Outcome } from '#machine'

/** Rough bytes of a report or grant in an entry, without its texts. */
export const itemBytes = 96

export interface WorkPlan {
  readonly commands: readonly CommandFields[]
  readonly bytes: number
  /** Of each command its outcome, or why the entry is not known to be applied. */
  readonly settle: (error: SchedulerError | undefined, outcomes: readonly Outcome[]) => void
}

/** Several plans as one; undefined: there are none. */
export function joined(parts: readonly (WorkPlan | undefined)[]): WorkPlan | undefined {
  const plans = parts.filter((part) => part !== undefined)
  if (plans.length < 2) return plans[0]
  return {
    commands: plans.flatMap(({ commands }) => commands),
    bytes: plans.reduce((sum, { bytes }) => sum + bytes, 0),
    settle: (error, outcomes) => {
      let from = 0
      for (const { commands, settle } of plans) {
        settle(error, outcomes.slice(from, from + commands.length))
        from += commands.length
      }
    },
  }
}
