// Runs work through a dedupe store, with a timeout. While another attempt holds the task's key, it
// polls until the key is free.

import { monotonicMs } from '../base/clock.ts'
import type { DedupeStore, Done, Result } from './store.ts'

export interface RunOptions<Context> {
  readonly store: DedupeStore<Context>
  readonly key: string
  readonly token: number
  /**
   * The work to run. Once its signal is aborted, its result is ignored, even if it keeps running.
   */
  readonly work: (context: Context, signal: AbortSignal) => Promise<Done>
  /** The timeout of the work. Time spent waiting for another attempt does not count. */
  readonly workMsMax: number
  readonly waitMsMax: number
  /** Aborting this signal ends both the wait and the work. */
  readonly signal?: AbortSignal
}

const pollMsMin = 20
const pollMsMax = 500

/** Returns BUSY if another attempt holds the key for longer than `waitMsMax`. */
export async function runOnce<Context>(options: RunOptions<Context>): Promise<Result> {
  const untilMs = monotonicMs() + options.waitMsMax
  for (let waitMs = pollMsMin; ; waitMs = Math.min(2 * waitMs, pollMsMax)) {
    options.signal?.throwIfAborted()
    const result = await tryOnce(options)
    if (result.type !== 'BUSY' || monotonicMs() + waitMs > untilMs) return result
    await new Promise((resolve) => setTimeout(resolve, waitMs))
  }
}

async function tryOnce<Context>(options: RunOptions<Context>): Promise<Result> {
  const { store, key, token, work, workMsMax, signal } = options
  const control = new AbortController()
  const tooLong = (): void => control.abort(new Error(`the work took longer than ${workMsMax} ms`))
  const stop = (): void => control.abort(signal?.reason)
  // The timer alone must not keep the process alive.
  const timer = setTimeout(tooLong, workMsMax).unref()
  signal?.addEventListener('abort', stop, { once: true })
  try {
    return await store.once({ key, token, control }, (context) =>
      unlessStopped(work(context, control.signal), control.signal),
    )
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', stop)
  }
}

/** Rejects when the signal aborts, although the work may continue. */
function unlessStopped<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true })
    work.then(resolve, reject)
  })
}
