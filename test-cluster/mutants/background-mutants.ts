// Mutants of the background scheduler.

import type { Mutant } from './mutant.ts'

export const backgroundMutants: readonly Mutant[] = [
  {
    id: 'job-runs-overlap',
    rule: 'BACKGROUND-1',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'scheduled.dueMs = Number.POSITIVE_INFINITY',
    replace: '',
    effect: 'a slow job starts again at every tick',
  },
  {
    id: 'slices-without-rest',
    rule: 'PEAK-3',
    file: 'engine/kernel/load/upkeep-budget.ts',
    find: 'this.#load.isUpkeepFree',
    replace: 'true',
    effect: 'long work takes most of the event loop',
  },
  {
    id: 'slices-ignore-peak',
    rule: 'PEAK-3',
    file: 'engine/kernel/load/load-meter.ts',
    find: ' ** power',
    replace: '',
    effect: 'long work takes a third of the time from late tasks',
  },
  {
    id: 'job-ignores-peak',
    rule: 'PEAK-2',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'job.waitsForPeak === true',
    replace: 'false',
    effect: 'work that could wait takes time from late tasks',
  },
  {
    id: 'job-ends-at-peak',
    rule: 'PEAK-2',
    file: 'engine/kernel/background/scheduler.ts',
    find: "'uninterruptible')) return",
    replace: "'uninterruptible')) return void (scheduled.dueMs = Infinity)",
    effect: 'after its first peak a node never scrubs again',
  },
  {
    id: 'postponed-for-ever',
    rule: 'PEAK-2',
    file: 'engine/kernel/load/load-meter.ts',
    find: 'this.debts.time < 1',
    replace: 'true',
    effect: 'a lasting overload starves background work',
  },
  {
    id: 'pacing-ignores-creations',
    rule: 'PEAK-4',
    file: 'engine/kernel/load/dispatch-window.ts',
    find: ' + createdCount',
    replace: '',
    effect: 'a busy node starts 512 tasks a second, however many it accepts',
  },
]
