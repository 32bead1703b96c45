// Mutants of the clock quorum, which lets a shard's time advance only as far as a majority of its
// voters' clocks has come.

import type { Mutant } from './mutant.ts'

export const clockQuorumMutants: readonly Mutant[] = [
  {
    id: 'stall-sets-clock-back',
    rule: 'CLOCK-3',
    file: 'engine/leader/clock-quorum.ts',
    find: 'Math.max(limitMs, plausibleMs)',
    replace: 'limitMs',
    effect: 'a delay that is asked for just after a stall ends early',
  },
  {
    id: 'fast-clock-decides',
    rule: 'CLOCK-1',
    file: 'engine/leader/clock-quorum.ts',
    find: 'return Math.floor(walls[majority - 1] as number)',
    replace: 'return Math.floor(walls[0] as number)',
    effect: 'one fast clock fires tasks early',
  },
  {
    id: 'no-majority-of-clocks',
    rule: 'CLOCK-2',
    file: 'engine/leader/clock-quorum.ts',
    find: 'if (walls.length < majority) return undefined',
    replace: 'if (walls.length === 0) return undefined',
    effect: 'a node alone decides what time it is',
  },
  {
    id: 'old-clock-samples',
    rule: 'CLOCK-2',
    file: 'engine/leader/clock-quorum.ts',
    find: `      if (nowMs - sample.atMonotonicMs > sampleAgeMaxMs) continue
      const isBetter`,
    replace: '      const isBetter',
    effect: 'a clock that was heard of an hour ago approves of a time',
  },
]
