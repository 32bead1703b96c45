// Changes that break nothing and make every task dearer.
// Owns: the list.  Does not: plant (bank.ts).

import type { Mutant } from './bank.ts'

const noticedBy = 'bench/counting/costs.test.ts'

export const costMutants: readonly Mutant[] = [
  {
    id: 'duties-run-alone',
    rule: 'cost',
    file: 'engine/node/wakeup-scheduler.ts',
    find: 'this.nextMs - nowMs',
    replace: '0',
    harm: 'at a steady rate each task pays for log writes of its own',
    noticedBy,
  },
  {
    id: 'entries-do-not-grow',
    rule: 'cost',
    file: 'engine/shard/proposer.ts',
    find: 'if (this.clientsInFlight > 0 && !full && !isDuty) return',
    replace: 'if (this.clientsInFlight > entriesInFlightMax && !full && !isDuty) return',
    harm: 'what comes while an entry is on its way does not share the next one',
    noticedBy,
  },
  {
    id: 'meta-with-every-record',
    rule: 'cost',
    file: 'engine/shard/state-rows.ts',
    find: '    encodeChange(batch, group, change)\n',
    replace:
      '    encodeChange(batch, group, change)\n' +
      '    batch.put(keys.metaKey(group), encodeMeta(stored))\n',
    harm: 'the state store writes more rows for each task',
    noticedBy,
  },
  {
    id: 'entries-decoded-twice',
    rule: 'cost',
    file: 'engine/shard/codec/command-codec.ts',
    find: 'const [version, atMs, commands] = packr.unpack(payload)',
    replace: 'packr.unpack(payload); const [version, atMs, commands] = packr.unpack(payload)',
    harm: 'more garbage for each task: longer pauses, less throughput',
    noticedBy: 'bench/counting/allocation.test.ts',
  },
  {
    id: 'ready-queue-copied',
    rule: 'cost',
    file: 'engine/machine/deque.ts',
    find: 'if (this.length === 0) return undefined',
    replace: 'if (this.#items.slice(this.#head).length === 0) return undefined',
    harm: 'a herd drains the slower the larger it is',
    noticedBy,
  },
]
