// Mutants of engine/delivery.

import type { Mutant } from './mutant.ts'

export const deliveryMutants: readonly Mutant[] = [
  {
    id: 'credential-sent-anywhere',
    rule: 'EGRESS-5',
    file: 'engine/delivery/webhook/authentication.ts',
    find: 'allowedHosts.length > 0 &&',
    replace: 'allowedHosts.length > 64 &&',
    effect: 'a task that names a credential and a host of its own gets the password',
  },
  {
    id: 'trust-comes-back',
    rule: 'LEADER-3',
    file: 'engine/delivery/lease-deadline.ts',
    find: 'if (!this.isHeld(nowMs)) Atomics.add(this.#cells, 1, 1n)',
    replace: '',
    effect: 'after a pause what others were given meanwhile is sent all the same',
  },
  {
    id: 'sent-after-trust',
    rule: 'LEADER-3',
    file: 'engine/delivery/webhook/delivery.ts',
    find: 'if (!mayBeSent(this.attempt, this.owner.clock.monotonicMs())) {',
    replace: 'if (this.attempt.token < 0) {',
    effect: 'a request that waited for a connection is sent under a lease that is over',
  },
  {
    id: 'flawed-success-repeated',
    rule: 'DELIVERY-8',
    file: 'engine/delivery/webhook/delivery.ts',
    find: 'wasSent ? findPartialHead(error) : undefined',
    replace: 'wasSent ? undefined : findPartialHead(error)',
    effect: 'a receiver that answers 200 with a malformed header gets the task again',
  },
  {
    id: 'stale-status-succeeds',
    rule: 'DELIVERY-8',
    file: 'engine/delivery/webhook/lenient-parser.ts',
    find: 'Object.values(headerErrors).includes(errorNumber)',
    replace: 'errorNumber > 0',
    effect: "an answer that is not HTTP takes the status of the connection's previous response",
  },
]
