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
    id: 'slices-share-a-turn',
    rule: 'BACKGROUND-2',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'if (!this.#isGrantingSlices)',
    replace: 'if (true)',
    effect: 'a call waits for a slice of every long job',
  },
  {
    id: 'slices-without-rest',
    rule: 'BACKGROUND-2',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'turnMs * restPerTurn',
    replace: '0',
    effect: 'long work takes most of the event loop',
  },
  {
    id: 'slices-ignore-peak',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/scheduler.ts',
    find: "this.postpones('slices')",
    replace: 'false',
    effect: 'long work takes a third of the time from late tasks',
  },
  {
    id: 'job-ignores-peak',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'job.waitsForPeak === true',
    replace: 'false',
    effect: 'work that could wait takes time from late tasks',
  },
  {
    id: 'job-ends-at-peak',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/scheduler.ts',
    find: 'this.#isBeforeCalm(job)) return',
    replace: 'this.#isBeforeCalm(job)) return void (scheduled.dueMs = Infinity)',
    effect: 'after its first peak a node never scrubs again',
  },
  {
    id: 'postponed-for-ever',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/peak.ts',
    find: 'return beyondMinMs < 0 ||',
    replace: 'return true ||',
    effect: 'a lasting overload starves background work',
  },
  {
    id: 'postponed-work-resumes-at-once',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/peak.ts',
    find: 'crc32(name)',
    replace: '0',
    effect: 'all postponed work starts at the same moment',
  },
  {
    id: 'lull-renews-postponement',
    rule: 'PEAK-1',
    file: 'engine/kernel/background/peak.ts',
    find: '>= calmMs',
    replace: '>= 0',
    effect: 'a load with short lulls starves background work',
  },
]
