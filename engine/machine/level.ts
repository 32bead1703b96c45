// The shard's feature level is a replicated number that selects which rules the state machine
// follows where versions of schedd differ.
//   APPLY-2. A rule changes at the same log index on all replicas. The leader raises the level with
//       a command once every node supports it, and older entries replay under the old rules.

import { latestLevel, rulesSince } from '#base/feature-levels'
import type { Outcome, RaiseLevel } from './command.ts'
import type { ShardMeta } from './records/records.ts'
import { type StateHash, mix } from './state-hash.ts'

export { latestLevel }

/**
 * The part of a shard's state that this file needs. Importing the full type would be a cycle,
 * because `state.ts` imports this file.
 */
interface State {
  level: number
  stampedFrom: number | undefined
  outcomesSince: ShardMeta['outcomesSince']
  readonly nextNumber: number
  readonly atMs: number
  readonly clockMs: number
  readonly stateHash: StateHash
}

export function isRuleActive(state: State, rule: keyof typeof rulesSince): boolean {
  return state.level >= rulesSince[rule]
}

export function raiseLevel(state: State, { level }: RaiseLevel): Outcome {
  if (level > latestLevel) {
    throw new RangeError(
      `the log requires feature level ${level}, this build knows up to ${latestLevel}: it was ` +
        'written by a newer schedd; upgrade this node',
    )
  }
  state.level = Math.max(state.level, level)
  if (isRuleActive(state, 'messagesAreStamped')) state.stampedFrom ??= state.nextNumber
  if (isRuleActive(state, 'schedulesRememberOccurrences')) {
    const atMs = Math.max(state.atMs, state.clockMs) + 1
    state.outcomesSince ??= { number: state.nextNumber, atMs }
  }
  mix(state.stateHash, state.level)
  return { ok: true, version: 0, repeated: false }
}
