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
]
