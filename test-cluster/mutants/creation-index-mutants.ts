// Mutants of the indexes of state format 3: the creation index, and dead letters in pages.

import type { Mutant } from './mutant.ts'

const file = 'engine/shard/creation-index.ts'
const rule = 'INDEX-4'

export const creationIndexMutants: readonly Mutant[] = [
  {
    id: 'backfill-never-begun',
    rule,
    file,
    find: 'begins && shard.taskCount > 0',
    replace: 'false',
    effect: 'lists of the newest tasks leave out all that are older than the upgrade',
  },
  {
    id: 'flush-forgets-backfill',
    rule,
    file,
    find: 'backfill === undefined ? { format } : { format, backfill }',
    replace: '{ format }',
    effect: 'a flush ends the backfill, and the tasks that it had not reached are never listed',
  },
  {
    id: 'backfill-repeats-young-tasks',
    rule,
    file,
    find: '      if (number >= backfill.belowNumber) continue\n',
    replace: '',
    effect: 'an entry lies in a page and in a row, and one of them outlives its task',
  },
  {
    id: 'half-built-index-is-read',
    rule,
    file,
    find: ' && (backfill?.belowNumber ?? 0) === 0\n',
    replace: '\n',
    effect: 'during the backfill, lists leave out tasks without saying so',
  },
  {
    id: 'backfill-beside-flush',
    rule,
    file: 'engine/shard/flusher.ts',
    find: '    while (this.#flushing !== undefined) await this.#flushing\n    if (this.#stopped ||',
    replace: '    if (this.#stopped ||',
    effect: 'a step writes an older meta row over that of a flush, whose entries are applied twice',
  },
  {
    id: 'restore-forgets-backfill',
    rule,
    file: 'engine/node/backup/restore-backup.ts',
    find: 'shard: old, ...kept }',
    replace: 'shard: old, backfill: _, ...kept }',
    effect: 'a cluster restored from a backup takes its half-built index for complete',
  },
  {
    id: 'dead-letters-paged-early',
    rule: 'FORMAT-1',
    file: 'engine/shard/dead-letter-index.ts',
    find: 'format >= pagedFormat',
    replace: 'format > 1',
    effect: 'after a rollback, the dead letters of a mass failure are in no list',
  },
  {
    id: 'paged-dead-letters-never-trimmed',
    rule: 'PAGE-3',
    file: 'engine/shard/stats/retained-tasks.ts',
    find: 'scanIndex(store, { ...range, reverse',
    replace: 'store.scan({ ...range, reverse',
    effect: 'the dead letters of a mass failure outgrow their limit',
  },
  {
    id: 'dead-letter-under-neighbours-queue',
    rule: 'INDEX-1',
    file: 'engine/shard/dead-letter-index.ts',
    find: ' && a.queue === b.queue',
    replace: '',
    effect: "a dead letter is missing from its queue's list, and its entry is never removed",
  },
]
