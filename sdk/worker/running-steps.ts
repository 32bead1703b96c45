// Tells the cluster which steps of a job are running, so that an operator learns which one hangs.
// A short step is never reported. The end of a step needs no report, since its outcome is stored.

import { monotonicMs } from '../base/clock.ts'
import { findWatch } from './worker-signal.ts'
import type { WorkerContext } from './worker-types.ts'

const reportAfterMs = 1_000

/** Calls a step's function, and lists the step in the attempt's progress while that takes long. */
export async function reportWhileRunning<T>(
  context: WorkerContext,
  name: string,
  work: () => T,
): Promise<Awaited<T>> {
  const { signal, openOutput } = findWatch(context)
  const startedMs = monotonicMs()
  let isListed = false
  const list = (): void => {
    isListed = true
    openOutput?.().addRunningStep(name, startedMs)
  }
  const timer = setTimeout(list, reportAfterMs).unref()
  try {
    return await work()
  } finally {
    clearTimeout(timer)
    // The attempt's outcome then names the step that was stopped.
    if (signal.aborted) list()
    else if (isListed) openOutput?.().removeRunningStep(name)
  }
}
