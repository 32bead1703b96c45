// Mutants of the SDK.

import type { Mutant } from './mutant.ts'

export const sdkMutants: readonly Mutant[] = [
  {
    id: 'accepted-answers-replayed',
    rule: 'S-10',
    file: 'sdk/receiver/answer.ts',
    find: 'status < 300 && !isLater',
    replace: 'status < 300',
    effect: 'work that was never reported is not begun again: each attempt is promised a report',
  },
  {
    id: 'no-time-to-stop',
    rule: 'CLIENT-10',
    file: 'sdk/worker/lease-deadline.ts',
    find: 'sentMs + ttlMs - marginMs',
    replace: 'sentMs + ttlMs',
    effect: 'a handler is told to stop when another worker may have begun',
  },
  {
    id: 'refusal-is-shared',
    rule: 'CLIENT-18',
    file: 'sdk/tasks/request-merger.ts',
    find: 'isRefusal(sent.error) ? sender.send(batch) : sent',
    replace: 'sent',
    effect: "a call fails because another call's queue is draining or full",
  },
  {
    id: 'grace-holds-slot',
    rule: 'CLIENT-60',
    file: 'sdk/worker/worker-slots.ts',
    find: "if (holder.state.type !== 'held' || !mayLend) return",
    replace: "if (holder.state.type === 'held' || !mayLend) return",
    effect: 'each sleep after parallel steps holds a slot for a second',
  },
  {
    id: 'step-runs-without-slot',
    rule: 'CLIENT-61',
    file: 'sdk/worker/worker-slots.ts',
    find: "holder.state.type === 'lent' && this.freeCount > 0",
    replace: "holder.state.type === 'lent'",
    effect: 'a worker with one slot runs the steps of two jobs at once',
  },
]
