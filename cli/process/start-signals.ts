// Handles the signals that reach a node while it loads its code and reads its configuration.
//
// A starting node may replace its process (memory-options.ts), which discards every signal that
// still waits for a listener. So until then, SIGTERM and SIGINT keep their default action, which
// ends the process at once. The first process of a container cannot do that, because the kernel
// drops each signal for which that process has no handler.

import { setImmediate as nextTurn } from 'node:timers/promises'

export const stopSignals = ['SIGTERM', 'SIGINT'] as const

/** Call this as early as possible. A second call changes nothing. */
export function handleSignalsDuringStart(): void {
  // Node.js restores the default action even under nohup, so a reload would end the process.
  if (process.listenerCount('SIGHUP') === 0) process.on('SIGHUP', () => {})
  if (process.pid !== 1) return
  for (const signal of stopSignals.filter((name) => process.listenerCount(name) === 0)) {
    // Like the default action, this applies only while the signal has no other listener.
    process.on(signal, () => process.listenerCount(signal) === 1 && process.exit(0))
  }
}

/** Runs the listeners of the signals that have arrived. Call it before replacing the process. */
export async function deliverPendingSignals(): Promise<void> {
  // The event loop polls for signals between two turns, but not always before the first.
  await nextTurn()
  await nextTurn()
}
