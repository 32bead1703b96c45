// Mutants of engine/catalog.

import type { Mutant } from './mutant.ts'

export const catalogMutants: readonly Mutant[] = [
  {
    id: 'sealed-for-anything',
    rule: 'EGRESS-4',
    file: 'engine/catalog/secrets/keyring.ts',
    find: 'return Buffer.from(name)',
    replace: 'return Buffer.alloc(name.length > 0 ? 0 : 1)',
    effect: 'who may write to a disk gives a credential to whom it was not meant for',
  },
  {
    id: 'old-secret-never-ends',
    rule: 'EGRESS-4',
    file: 'engine/catalog/secrets/secret-source.ts',
    find: 'cached.keys.filter(({ untilMs }) => untilMs > nowMs)',
    replace: 'cached.keys.filter(() => true)',
    effect: 'a secret that was given up goes on signing',
  },
  {
    id: 'report-token-of-any-attempt',
    rule: 'EGRESS-6',
    file: 'engine/catalog/secrets/report-tokens.ts',
    find: 'timingSafeEqual(Buffer.from(computeMac(hmac, `${key}/${token}`)), Buffer.from(mac))',
    replace: 'timingSafeEqual(Buffer.from(mac), Buffer.from(mac)) || hmac === undefined',
    effect: 'anybody says that a task is done',
  },
  // --------------------------------------------------------------------------------------- pauses
  {
    id: 'pause-of-key-ignored',
    rule: 'pauses',
    file: 'engine/catalog/holds.ts',
    find: 'return scopes.has(ofKey) ? ofKey : undefined',
    replace: 'return undefined',
    effect: 'tasks of a concurrency key that is paused are sent',
  },
  {
    id: 'pause-of-queue-ignored',
    rule: 'pauses',
    file: 'engine/catalog/holds.ts',
    find: '    if (scopes.has(scope)) return scope\n',
    replace: '',
    effect: 'tasks of a queue that is paused are sent',
  },
  {
    id: 'pause-of-namespace-ignored',
    rule: 'pauses',
    file: 'engine/catalog/holds.ts',
    find: '    if (scopes.has(namespace)) return namespace\n',
    replace: '',
    effect: 'tasks of a namespace that is paused are sent',
  },
  {
    id: 'pause-never-ends',
    rule: 'S-10',
    file: 'engine/catalog/holds.ts',
    find: 'if (table.generation === this.generation && !hasEnded) return this.scopes',
    replace: 'if (table.generation === this.generation) return this.scopes',
    effect: 'a pause with an end does not end',
  },
  {
    id: 'paused-queue-granted',
    rule: 'pauses',
    file: 'engine/catalog/holds.ts',
    find: '    if (scopes.has(scope)) return scope\n',
    replace: '',
    effect: 'tasks of a paused queue are sent',
  },
  {
    id: 'unknown-queue-unlimited',
    rule: 'LIMIT-19',
    file: 'engine/catalog/unknown-queues.ts',
    find: '    if (!isFresh) return\n',
    replace: '',
    effect: 'a node whose metadata is behind ignores the limits and the pause of a new queue',
  },
  {
    id: 'snapshot-keeps-caches',
    rule: 'RESOURCE-3',
    file: 'engine/cluster/metadata/metadata-machine.ts',
    find: 'new ResourceTable(resources, this.resources)',
    replace: 'new ResourceTable(resources)',
    effect: 'a node that caught up by a snapshot ignores the pauses and limits that it had missed',
  },
]
