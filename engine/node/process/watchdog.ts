// Ends the process if its main thread is stuck, so that a supervisor restarts it. A stuck node
// answers nobody, ignores SIGTERM and logs nothing. The watching is done by another thread
// (watchdog-thread-main.ts), and the main thread only answers its pings.

import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'

export interface WatchdogSettings {
  /** The CPU time that the main thread may use without a turn of its event loop. */
  readonly stuckAfterMs: number
  /** The node's id, for the log. */
  readonly node?: number
}

/** Starts the watchdog on the main thread, and returns a function that stops it. */
export function startWatchdog(
  settings: WatchdogSettings,
  onError: (error: Error) => void,
): () => void {
  if (settings.stuckAfterMs === 0) return () => {}
  // The extension is .ts in the sources, and .js in the build.
  const file = new URL(`./watchdog-thread-main${extname(import.meta.url)}`, import.meta.url)
  const thread = new Worker(file, { workerData: settings, name: 'watchdog' })
  thread.on('message', () => thread.postMessage('pong', []))
  thread.on('error', onError)
  thread.unref()
  return () => void thread.terminate()
}
