// Mutants that show only where two options meet, or an option and an event.

import type { Mutant } from './mutant.ts'

export const pairMutants: readonly Mutant[] = [
  {
    id: 'missed-runs-overlap',
    rule: 'SCHEDULE-12',
    file: 'engine/machine/schedules/schedule-runs.ts',
    find: 'if (offer.isOwed === true || followsHeldRun(life, offer)) {',
    replace: 'if (false) {',
    effect: 'of all missed runs only the oldest runs',
  },
  {
    id: 'update-settles-pause',
    rule: 'SCHEDULE-5',
    file: 'engine/api/schedules/schedule-update.ts',
    find: 'keepsTimes ? lifeOf(schedule).pause?.atMs : undefined',
    replace: 'undefined',
    effect: 'an update during a pause loses the runs that the resume was to make up',
  },
  {
    id: 'retry-keeps-old-template',
    rule: 'S-09',
    file: 'engine/machine/schedules/schedule-commands.ts',
    find: "mayBeRetried && isRuleActive(state, 'retriesTakeTemplate')",
    replace: 'false',
    effect: 'after an update a run is retried with the old payload',
  },
  {
    id: 'held-task-outlives-deadline',
    rule: 'LIMIT-16',
    file: 'engine/dispatch/wait-timeouts.ts',
    find: 'computeWaitDeadline(task, asOfMs, level)\n      : computeLatestStartMs(task, level)',
    replace: 'computeWaitDeadline(task, asOfMs, level) : Infinity',
    effect: 'a task of a paused queue expires only when the pause ends',
  },
  {
    id: 'duplicate-needs-room',
    rule: 'S-10',
    file: 'engine/api/tasks/calls/task-quotas.ts',
    find: 'isDuplicate === true ? 0 : 1',
    replace: '1',
    effect: 'a full queue refuses the edit of a task that it has',
  },
  {
    id: 'young-runs-never-trimmed',
    rule: 'TRIM-1',
    file: 'engine/shard/stats/retained-tasks.ts',
    find: 'count - max - oldest.length)',
    replace: '0)',
    effect: 'a schedule keeps more runs than its count until it runs again',
  },
]
