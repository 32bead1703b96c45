// Mutants that let an edit or a bulk operation do more than it was asked to.

import type { Mutant } from './mutant.ts'

export const repairMutants: readonly Mutant[] = [
  {
    id: 'failed-parent-is-copied',
    rule: 'REPAIR-2',
    file: 'engine/api/tasks/bulk/rerun-selection.ts',
    find: 'const note = (await this.#hasCopiedStarter(task))',
    replace: `const ended = { ...task, state: 'COMPLETED', endReason: 'SUCCEEDED' } as const
      const copy = task.endReason === 'DEPENDENCY_FAILED' && buildRerunCommand(this.#rerun, ended)
      if (typeof copy === 'object') return { type: 'run', command: copy }
      const note = (await this.#hasCopiedStarter(task))`,
    effect: 'a rerun of one failed child repeats the children that succeeded',
  },
  {
    id: 'backoff-drops-attempt-limit',
    rule: 'REPAIR-1',
    file: 'engine/api/tasks/input/policy-change.ts',
    find: '{ waits: given.waits } : current',
    replace: '{ waits: given.waits } : current.waits?.length && hasBackoff(given) ? {} : current',
    effect: 'a new backoff removes the limit on attempts',
  },
  {
    id: 'settled-original-runs-again',
    rule: 'REPAIR-2',
    file: 'engine/machine/tasks/copies.ts',
    find: "if (settledBy !== undefined) return { key: settledBy, outcome: 'SUCCEEDED' }",
    replace: 'if (settledBy !== undefined) return undefined',
    effect: 'a second rerun repeats what the first has repaired',
  },
  {
    id: 'clean-up-purges-failed-copies',
    rule: 'REPAIR-3',
    file: 'engine/api/tasks/bulk/dead-letter-selection.ts',
    find: "return outcome === 'SUCCEEDED' ?",
    replace: 'return task.extra?.lineage ?',
    effect: 'the purge after a rerun deletes the last record of unfinished work',
  },
  {
    id: 'bulk-pause-shortens-pauses',
    rule: 'REPAIR-1',
    file: 'cli/commands/schedule-control.ts',
    find: "const begun = await call('BulkPauseSchedules', request)",
    replace: `const begun = await call('BulkPauseSchedules', request)
      const { schedules } = await call('ListSchedules', { namespace, filter })
      for (const { scheduleId } of options.dryRun ? [] : schedules)
        await shortenSchedulePause(session, { namespace, scheduleId, reason, until })`,
    effect: "the end of a maintenance pause resumes a suspended customer's schedule",
  },
  {
    id: 'empty-list-selects-all',
    rule: 'REPAIR-1',
    file: 'engine/api/rest/empty-filter.ts',
    find: 'lists.every((name) => names.has(name))',
    replace: 'lists.length > 0',
    effect: 'an empty list of queues changes the tasks of all queues',
  },
  {
    id: 'dry-run-counts-needed-tasks',
    rule: 'REPAIR-4',
    file: 'engine/api/tasks/bulk/bulk-previews.ts',
    find: 'return tasks.filter((task) => !needed.has(task))',
    replace: 'return tasks',
    effect: 'a dry run promises to delete tasks that their groups still need',
  },
]
