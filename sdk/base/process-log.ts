// Writes the client's own messages to standard error, which may have become unwritable.

import { describeThrown } from './thrown-values.ts'

/** Works like `console.error`, but neither throws nor ends the process. */
export const logError = (...parts: readonly unknown[]): void => log('error', parts)
export const logWarning = (...parts: readonly unknown[]): void => log('warn', parts)

function log(method: 'error' | 'warn', parts: readonly unknown[]): void {
  try {
    ignoreWriteErrors(process.stderr)
    console[method](...parts.map(toPrintable))
  } catch {
    // The program has replaced the console by a logger that fails, so nothing is left to log to.
  }
}

/**
 * Keeps the process alive if its output cannot be written, as when a log collector has gone or a
 * disk is full. Node raises that as an uncaught exception, even for a handler's `console.log`.
 */
export function surviveBrokenOutput(): void {
  ignoreWriteErrors(process.stdout)
  ignoreWriteErrors(process.stderr)
}

const ignore = (): void => {}

/** Edge runtimes, on which a receiver may run, have no such streams. */
function ignoreWriteErrors(stream: NodeJS.WriteStream | undefined): void {
  if (stream?.listeners?.('error').includes(ignore) === false) stream.on('error', ignore)
}

/** The console reads these properties of an error, and their getters may throw. */
function toPrintable(part: unknown): unknown {
  try {
    if (part instanceof Error) void `${part.name}${part.message}${part.stack}`
    return part
  } catch {
    return describeThrown(part).message
  }
}
