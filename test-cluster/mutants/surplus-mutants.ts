// Bugs in how the executors of other nodes take what a leader has no room for.
// Owns: the list.  Does not: plant (bank.ts).

import type { Mutant } from './bank.ts'

export const surplusMutants: readonly Mutant[] = [
  {
    id: 'standing-leases-hidden',
    rule: 'E2',
    file: 'engine/scheduler/work-stealing.ts',
    find: 'isInDoubt ? this.o.machine()',
    replace: 'isInDoubt && ttlMs === 0 ? this.o.machine()',
    harm: 'a task whose grant was told too late waits until its lease ends, and may be given up',
    noticedBy: 'engine/node/work-stealing.test.ts',
  },
  {
    id: 'surplus-while-there-is-room',
    rule: 'D8',
    file: 'engine/scheduler/work-stealing.ts',
    find: 'const ready = this.o.isFull() ? this.o.machine().readyCount : 0',
    replace: 'const ready = this.o.machine().readyCount',
    harm: 'tasks take the long way though their leader has room',
    noticedBy: 'engine/node/work-stealing.test.ts',
  },
  {
    id: 'dead-order-granted',
    rule: 'E2',
    file: 'engine/scheduler/work-stealing.ts',
    find: 'this.withdraw(node)?.reject(this.notLeading())',
    replace: 'this.waiting.get(node)?.reject(this.notLeading())',
    harm: 'tasks are granted to a node that does not wait for them any more',
    noticedBy: 'engine/node/work-stealing.test.ts',
  },
  {
    id: 'surplus-trusted-from-answer',
    rule: 'E3',
    file: 'engine/node/work-stealer.ts',
    find: 'session.renewed(askedAtMs)',
    replace: 'session.renewed(clock.monotonicMs())',
    harm: "an attempt is sent under a lease that is another one's by then",
  },
  {
    id: 'lost-answer-forgotten',
    rule: 'E2',
    file: 'engine/node/work-stealer.ts',
    find: "if (error.tryAgain === 'sameRequestId') this.doubts.add(group)",
    replace: "if (error.tryAgain === 'sameRequestId') this.doubts.delete(group)",
    harm: 'a task whose grant was confirmed too late ends as lost, though nobody began it',
  },
  {
    id: 'late-answer-begun',
    rule: 'E2',
    file: 'engine/node/work-stealer.ts',
    find: 'if (session.settledCount === settledCount) {',
    replace: 'if (session.settledCount >= settledCount) {',
    harm: 'what a node gave back when it led is sent all the same: twice',
  },
  {
    id: 'others-before-own',
    rule: 'E4',
    file: 'engine/node/work-stealer.ts',
    find: 'if (isBusy()) return 0',
    replace: '',
    harm: 'the tasks of its own shards wait for those of others',
  },
  {
    id: 'result-elsewhere-forgotten',
    rule: 'E1',
    file: 'engine/node/node-executor.ts',
    find: 'session.reported(report, undefined)',
    replace: 'session.reported(report, [])',
    harm: 'what ran while its leader died is run again',
  },
]
