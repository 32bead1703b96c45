// Mutants of the creation index and its backfill.

import type { Mutant } from './mutant.ts'

const file = 'engine/shard/creation-index.ts'
const noticedBy = 'engine/shard/creation-index.test.ts'
const rule = 'INDEX-4'

export const creationIndexMutants: readonly Mutant[] = [
  {
    id: 'backfill-never-begun',
    rule,
    file,
    find: 'begins && shard.taskCount > 0',
    replace: 'false',
    harm: 'lists of the newest tasks leave out all that are older than the upgrade',
    noticedBy,
  },
  {
    id: 'flush-forgets-backfill',
    rule,
    file,
    find: 'backfill === undefined ? { format } : { format, backfill }',
    replace: '{ format }',
    harm: 'a flush ends the backfill, and the tasks that it had not reached are never listed',
    noticedBy,
  },
  {
    id: 'backfill-repeats-young-tasks',
    rule,
    file,
    find: '      if (number >= backfill.belowNumber) continue\n',
    replace: '',
    harm: 'an entry lies in a page and in a row, and one of them outlives its task',
    noticedBy,
  },
  {
    id: 'half-built-index-is-read',
    rule,
    file,
    find: ' && backfill === undefined\n',
    replace: '\n',
    harm: 'during the backfill, lists leave out tasks without saying so',
    noticedBy,
  },
  {
    id: 'backfill-beside-flush',
    rule,
    file: 'engine/shard/replica.ts',
    find: '    while (this.flushing !== undefined) await this.flushing\n    if (this.stopped ||',
    replace: '    if (this.stopped ||',
    harm: 'a step writes an older meta row over that of a flush, whose entries are applied twice',
    noticedBy,
  },
  {
    id: 'restore-forgets-backfill',
    rule,
    file: 'engine/node/restore-backup.ts',
    find: 'payloadBytes: _, ...kept }',
    replace: 'payloadBytes: _, backfill: __, ...kept }',
    harm: 'a cluster restored from a backup takes its half-built index for complete',
    noticedBy: 'engine/node/backup.test.ts',
  },
]
