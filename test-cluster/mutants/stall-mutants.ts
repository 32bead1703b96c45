// Mutants of how a node keeps its results through a stall.

import type { Mutant } from './mutant.ts'

export const stallMutants: readonly Mutant[] = [
  {
    id: 'timeout-before-read',
    rule: 'DELIVERY-1',
    file: 'engine/delivery/in-flight.ts',
    find: 'setImmediate(expireIfUnanswered, one)',
    replace: 'expireIfUnanswered(one)',
    effect: 'a success that waits in the socket after a stall is repeated',
  },
  {
    id: 'lost-report-blocks-renewal',
    rule: 'STEAL-5',
    file: 'engine/node/executor/node-executor.ts',
    find: 'sentMs < answerWaitMsMax',
    replace: 'sentMs < Infinity',
    effect: 'two lost reports end the session of a healthy node, and its successes are repeated',
  },
]
