// Mutants of the rules that keep finished work from being repeated.

import type { Mutant } from './mutant.ts'

export const leaseMutants: readonly Mutant[] = [
  {
    id: 'expiry-beats-success',
    rule: 'LEASE-8',
    file: 'engine/machine/apply.ts',
    find: 'state.successes.reset(batch.commands)',
    replace: '',
    effect: 'a task becomes a dead letter in the entry that reports its success',
  },
  {
    id: 'success-beats-expiry-below-level',
    rule: 'APPLY-2',
    file: 'engine/machine/attempts/attempts.ts',
    find: "isRuleActive(state, 'successesPrecedeExpiry')",
    replace: 'true',
    effect: 'replicas of two versions diverge during an upgrade',
  },
  {
    id: 'late-success-overtakes',
    rule: 'LEASE-9',
    file: 'engine/machine/attempts/late-success.ts',
    find: 'attempt.token === task.attempts.at(-1)?.token',
    replace: 'true',
    effect: 'replicas of two versions disagree on a success that a later attempt has overtaken',
  },
  {
    id: 'late-success-drops-edit',
    rule: 'LEASE-9',
    file: 'engine/machine/attempts/late-success.ts',
    find: 'extra?.reservation === undefined',
    replace: 'true',
    effect: 'a debounced edit is never delivered',
  },
  {
    id: 'late-failure-completes',
    rule: 'LEASE-9',
    file: 'engine/machine/attempts/attempts.ts',
    find: " || result.outcome !== 'SUCCEEDED'",
    replace: '',
    effect: 'a failure that comes late completes its task',
  },
  {
    id: 'overrun-without-end',
    rule: 'LEASE-10',
    file: 'engine/machine/attempts/overruns.ts',
    find: "overrun: 'BEGUN', ",
    replace: '',
    effect: 'a handler that hangs holds its task for ever',
  },
  {
    id: 'slow-job-multiplies',
    rule: 'LEASE-11',
    file: 'engine/machine/attempts/overruns.ts',
    find: 'level < rulesSince.overrunsGrow',
    replace: 'true',
    effect: 'a slow job starts again beside itself every five minutes',
  },
  {
    id: 'overrun-outlasts-success',
    rule: 'LEASE-11',
    file: 'engine/machine/attempts/overruns.ts',
    find: 'lease.earlierSuccess !== undefined',
    replace: 'false',
    effect: 'a task whose work is done waits up to a day for its second copy',
  },
]
