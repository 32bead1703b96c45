// Test cases (rows of table.ts) for at-most-once tasks. However the attempt ends, no second attempt
// may follow.

import assert from 'node:assert/strict'
import type { Run } from './path.ts'
import { done, failure, once, onlyWorkers, type Row, withoutRequests } from './row.ts'
import {
  attemptTimeoutMs,
  killedWorker,
  startOverlappingRuns,
  ownWorker,
  stopDuring,
  timeOut,
} from './stop-rows.ts'
import type { Trial } from './trial.ts'

interface Ending extends Omit<Row, 'run'> {
  readonly endsAs: string
  readonly cause: (trial: Trial) => Promise<Run>
}

async function beginAndThen(s: Trial, then: (run: Run) => unknown): Promise<Run> {
  const run = await s.begin()
  await then(run)
  return run
}

const endings: readonly Ending[] = [
  {
    name: 'fails',
    endsAs: 'FAILED MAX_ATTEMPTS',
    cause: (s) => beginAndThen(s, (run) => run.finish(failure)),
  },
  {
    name: 'asks for a retry',
    without: withoutRequests,
    endsAs: 'FAILED MAX_ATTEMPTS',
    cause: (s) =>
      beginAndThen(s, (run) => run.finish({ ...failure, type: 'retryAfter', delayMs: 1_000 })),
  },
  {
    name: 'times out',
    task: { attemptTimeoutMs },
    endsAs: 'FAILED OUTCOME_UNKNOWN',
    cause: timeOut,
  },
  {
    name: 'is cancelled',
    endsAs: 'CANCELLED CANCELLED_BY_REQUEST',
    cause: (s) => beginAndThen(s, (run) => s.admin.cancelTask(run.taskId)),
  },
  {
    name: 'is replaced',
    endsAs: 'CANCELLED REPLACED',
    async cause(s) {
      const run = await startOverlappingRuns(s, 'CANCEL_OTHER')
      await s.awaitStopRequest(run, 'REPLACED')
      if (s.isWorker) await run.finish(failure)
      return run
    },
  },
  {
    name: 'its worker stops',
    without: onlyWorkers,
    worker: ownWorker,
    endsAs: 'FAILED OUTCOME_UNKNOWN',
    cause: (s) => stopDuring(s, { obeys: true }),
  },
  {
    name: 'its process is killed',
    worker: killedWorker,
    endsAs: 'FAILED OUTCOME_UNKNOWN',
    cause: (s) => beginAndThen(s, () => s.target.kill()),
  },
]

export const onceRows: readonly Row[] = [
  ...endings.map(
    ({ name, task, endsAs, cause, ...rest }): Row => ({
      ...rest,
      name: `at most once: ${name}`,
      task: { ...task, ...once },
      async run(s) {
        const run = await cause(s)
        await s.assertEndsAs(run, endsAs)
        assert.equal(s.seen.runs.all.filter(({ taskId }) => taskId === run.taskId).length, 1)
        if (s.isWorker) assert.equal(run.isLast, true)
      },
    }),
  ),
  {
    name: 'at most once: snoozes',
    without: withoutRequests,
    task: once,
    async run(s) {
      const run = await beginAndThen(s, (first) => first.finish({ type: 'snooze', delayMs: 2_000 }))
      await (await s.run(2)).finish(done)
      await s.assertEndsAs(run, 'COMPLETED SUCCEEDED')
    },
  },
]
