// Mutants of engine/shard/codec.

import type { Mutant } from './mutant.ts'

export const codecMutants: readonly Mutant[] = [
  {
    id: 'entries-decoded-twice',
    rule: 'cost',
    file: 'engine/shard/codec/command-codec.ts',
    find: 'const [version, atMs, commands] = packr.unpack(payload)',
    replace: 'packr.unpack(payload); const [version, atMs, commands] = packr.unpack(payload)',
    effect: 'more garbage for each task: longer pauses, less throughput',
  },
  {
    id: 'request-ids-not-stored',
    rule: 'request ids',
    file: 'engine/shard/codec/packed-task.ts',
    find: '  return record\n',
    replace: '  return { ...record, requests: [] }\n',
    effect: 'after a restart a repeated request is done again',
  },
  {
    id: 'state-codes-moved',
    rule: 'PITFALL-32',
    file: 'engine/shard/codec/definition-codec.ts',
    find: 'oneOf(countedStates,',
    replace: "oneOf(countedStates.with(1, 'RUNNING').with(2, 'CLAIMED'),",
    effect: 'two versions read one record differently: replicas diverge',
  },
]
