// Tells the cluster which steps of a job are running, so that an operator learns which one hangs.
// A short step is never reported. The end of a step needs no report, since its outcome is stored.

import { monotonicMs } from '../base/clock.ts'
import { findWatch, type SignalWatch } from './worker-signal.ts'
import type { WorkerContext } from './worker-types.ts'

const reportAfterMs = 1_000

/** Calls a step's function, and lists the step in the attempt's progress while that takes long. */
export async function reportWhileRunning<T>(
  context: WorkerContext,
  name: string,
  work: () => T,
): Promise<Awaited<T>> {
  const watch = findWatch(context)
  const endStep = watch.mirror?.beginStep(name) ?? beginStep(watch, name)
  try {
    return await work()
  } finally {
    endStep()
  }
}

/** Returns the function to call when the step has ended. */
export function beginStep({ signal, openOutput }: SignalWatch, name: string): () => void {
  const startedMs = monotonicMs()
  let isListed = false
  const list = (): void => {
    isListed = true
    openOutput?.().addRunningStep(name, startedMs)
  }
  const timer = setTimeout(list, reportAfterMs).unref()
  return () => {
    clearTimeout(timer)
    // The attempt's outcome then names the step that was stopped.
    if (signal.aborted) list()
    else if (isListed) openOutput?.().removeRunningStep(name)
  }
}
