// Runs background jobs on a real scheduler whose ticks the test triggers.

import assert from 'node:assert/strict'
import { type Clock, systemClock } from '#base/clock'
import { type BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'

/** Returns a function that starts the jobs which are due by `clock`. */
export function createTicker(
  clock: Pick<Clock, 'monotonicMs'>,
  jobs: readonly BackgroundJob[],
  onFatal: (error: unknown) => void = assert.ifError,
): () => void {
  let tick: (() => void) | undefined
  const ticking: Clock = {
    ...systemClock,
    monotonicMs: () => clock.monotonicMs(),
    after: (_delayMs, act) => {
      tick = act
      return { cancel: () => {} }
    },
    soon: (act) => act(),
  }
  const scheduler = new BackgroundScheduler(ticking, onFatal)
  scheduler.add(...jobs)
  scheduler.start()
  return () => tick?.()
}
