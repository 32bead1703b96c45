// Mutants that make a job repeat its steps, or wake at the wrong time.

import type { Mutant } from './mutant.ts'

export const stepMutants: readonly Mutant[] = [
  {
    id: 'stale-worker-stores-step',
    rule: 'STEP-1',
    file: 'engine/machine/steps/save-step.ts',
    find: 'task?.lease?.token === token && task.lease.worker',
    replace: 'task?.lease?.worker',
    effect: 'a stalled worker stores a step of its successor',
  },
  {
    id: 'sleep-ends-at-any-attempt',
    rule: 'STEP-4',
    file: 'engine/machine/steps/step-waits.ts',
    find: 'endSleeps(before, presentClockMs(state),',
    replace: 'endSleeps(before, Infinity,',
    effect: 'a sleep ends early when its job wakes for another reason',
  },
  {
    id: 'ended-call-wakes-nobody',
    rule: 'STEP-5',
    file: 'engine/machine/steps/step-waits.ts',
    find: '  wakeIfSooner(state, caller)',
    replace: '',
    effect: 'a job waits a month for a call that has ended',
  },
  {
    id: 'restore-doubts-every-sleeper',
    rule: 'RESTORED-4',
    file: 'engine/machine/attempts/grants.ts',
    find: '    noteIfSleptThroughLostPeriod(state, task)',
    replace: '',
    effect: 'after a restore, the at-most-once calls of all sleeping jobs fail',
  },
  {
    id: 'new-sleep-ends-doubt',
    rule: 'RESTORED-4',
    file: 'engine/machine/steps/save-step.ts',
    find: '  markIfMayHaveRunBeforeRestore(state, task)',
    replace: '',
    effect: 'a job that repeats a sleep after a restore also repeats an at-most-once call',
  },
  {
    id: 'old-worker-gets-steps',
    rule: 'STEP-6',
    file: 'engine/api/workers/step-guard.ts',
    find: '|| replaysSteps(worker)',
    replace: '|| true',
    effect: 'after a rollback, a job starts from the top',
  },
  {
    id: 'stored-step-runs-again',
    rule: 'CLIENT-41',
    file: 'sdk/jobs/step-runner.ts',
    find: 'const json = isDone ?',
    replace: 'const json = false ?',
    effect: 'every attempt repeats the finished steps',
  },
]
