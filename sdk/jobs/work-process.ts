// What `work()` does to its process: it listens for the signals to stop, and ends the process if a
// job outlives its worker.

const stopSignals = ['SIGTERM', 'SIGINT'] as const
/**
 * Signals closer together than this count as one. A terminal signals the whole process group, and a
 * wrapper such as npm then forwards the same signal again.
 */
const signalDebounceMs = 2_000

/**
 * Calls `stop` at the first signal. A later signal has its usual effect, which ends the process.
 * Returns a function that stops listening.
 */
export function listenForStop(stop: () => void): () => void {
  let debounce: NodeJS.Timeout | undefined
  const unlisten = (): void => {
    clearTimeout(debounce)
    for (const name of stopSignals) process.off(name, onSignal)
  }
  const onSignal = (): void => {
    debounce ??= setTimeout(unlisten, signalDebounceMs).unref()
    stop()
  }
  for (const name of stopSignals) process.on(name, onSignal)
  return unlisten
}

/**
 * Ends the process unless its abandoned handlers end soon. A stopped worker has handed their tasks
 * back, and their retries begin one lease time later. Until then, a handler that ignores its signal
 * keeps the process alive. The program gets a third of that time for its own cleanup.
 */
export function exitBeforeRetries(
  mayOverlapRetry: () => boolean,
  leaseTtlMs: number,
  warn: (message: string) => void,
): void {
  if (!mayOverlapRetry()) return
  const exitIfRunning = (): void => {
    if (!mayOverlapRetry()) return
    warn(
      'ending the process, because a job has ignored its signal and would run beside its retry: ' +
        'pass the signal on to whatever the job waits for',
    )
    // Without an argument, this keeps the program's own `process.exitCode`.
    process.exit()
  }
  setTimeout(exitIfRunning, leaseTtlMs / 3).unref()
}
