// Mutants of what happens after fast clocks have been put right.

import type { Mutant } from './mutant.ts'

export const rewindMutants: readonly Mutant[] = [
  {
    id: 'named-time-ignores-present',
    rule: 'PRESENT-2',
    file: 'engine/dispatch/lanes/due-tasks.ts',
    find: '&& computeEarliestStartMs(task, { clockMs, presentMs }) <= presentMs',
    replace: '',
    effect: 'a task for later starts at once on a shard whose clock has run ahead',
  },
  {
    id: 'backlog-of-wrong-clock-waits',
    rule: 'PRESENT-2',
    file: 'engine/machine/tasks/wrong-times.ts',
    find: 'return isDueWhenWritten(createdAtMs) || isDueWhenWritten(updatedAtMs)',
    replace: 'return false',
    effect: 'a job that was enqueued under a fast clock waits until the present reaches that time',
  },
  {
    id: 'waits-count-from-shard-clock',
    rule: 'PRESENT-1',
    file: 'engine/machine/timers/present.ts',
    find: 'return isClockAhead(clocks) ? clocks.atMs : clocks.clockMs',
    replace: 'return clocks.clockMs',
    effect: 'retries stall and new tasks expire on a shard whose clock has run ahead',
  },
  {
    id: 'rewind-leaves-sessions',
    rule: 'REWIND-1',
    file: 'engine/machine/rewind/rewind-clock.ts',
    find: 'session.expiresAtMs - aheadMs',
    replace: 'session.expiresAtMs',
    effect: 'the job of a lost worker is not retried after a rewind',
  },
  {
    id: 'rewind-moves-dates',
    rule: 'REWIND-2',
    file: 'engine/machine/rewind/correct-task-times.ts',
    find: 'if (!movesDelays || !hasDoubtfulDelay(task, nowMs))',
    replace: 'if (!hasDoubtfulDelay(task, nowMs))',
    effect: 'a rewind makes a task start before the date that its client gave',
  },
  {
    id: 'rewind-leaves-schedules',
    rule: 'REWIND-3',
    file: 'engine/machine/rewind/correct-schedule-times.ts',
    find: 'settledMs: Math.min(life.settledMs, nowMs),',
    replace: '',
    effect: 'a schedule stays silent after a rewind',
  },
  {
    id: 'rewind-shuffles-ordering-key',
    rule: 'REWIND-4',
    file: 'engine/api/cluster/rewind-step.ts',
    find: 'tasks.sort((a, b) => a.fireAtMs - b.fireAtMs || a.number - b.number)',
    replace: '',
    effect: 'the tasks of an ordering key run out of order after a rewind',
  },
]
