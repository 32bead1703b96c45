// Bugs in what webhooks prove themselves with, and in what receivers report later.
// Owns: the list.  Does not: plant (bank.ts).

import type { Mutant } from './bank.ts'

export const secretMutants: readonly Mutant[] = [
  {
    id: 'sealed-for-anything',
    rule: 'G4',
    file: 'engine/catalog/secrets/keyring.ts',
    find: 'return Buffer.from(name)',
    replace: 'return Buffer.alloc(name.length > 0 ? 0 : 1)',
    harm: 'who may write to a disk gives a credential to whom it was not meant for',
    noticedBy: 'engine/catalog/secrets/secret-source.test.ts',
  },
  {
    id: 'credential-sent-anywhere',
    rule: 'G5',
    file: 'engine/delivery/webhook/authentication.ts',
    find: 'allowedHosts.length > 0 &&',
    replace: 'allowedHosts.length > 64 &&',
    harm: 'a task that names a credential and a host of its own gets the password',
    noticedBy: 'engine/delivery/webhook/webhook-proof.test.ts',
  },
  {
    id: 'old-secret-never-ends',
    rule: 'G4',
    file: 'engine/catalog/secrets/secret-source.ts',
    find: 'kept.keys.filter(({ untilMs }) => untilMs > nowMs)',
    replace: 'kept.keys.filter(() => true)',
    harm: 'a secret that was given up goes on signing',
    noticedBy: 'engine/catalog/secrets/secret-source.test.ts',
  },
  {
    id: 'report-token-of-any-attempt',
    rule: 'G6',
    file: 'engine/catalog/secrets/report-tokens.ts',
    find: 'timingSafeEqual(Buffer.from(macOf(hmac, `${key}/${token}`)), Buffer.from(mac))',
    replace: 'timingSafeEqual(Buffer.from(mac), Buffer.from(mac)) || hmac === undefined',
    harm: 'anybody says that a task is done',
    noticedBy: 'engine/catalog/secrets/report-tokens.test.ts',
  },
  {
    id: 'receiver-dies-with-sender',
    rule: 'L6',
    file: 'engine/machine/attempts.ts',
    find: 't.lease = { ...lease, sessionId: noSession, deadlineMs, startedAtMs }',
    replace: 't.lease = { ...lease, deadlineMs, startedAtMs }',
    harm: 'work of hours is begun again when the node ends that asked for it',
    noticedBy: 'engine/machine/scenarios.test.ts',
  },
  {
    id: 'accepted-answers-replayed',
    rule: 'S-10',
    file: 'sdk/receiver/answer.ts',
    find: 'status < 300 && !isLater',
    replace: 'status < 300',
    harm: 'work that was never reported is not begun again: each attempt is promised a report',
    noticedBy: 'sdk/receiver/receiver.test.ts',
  },
]
