// Calls the functions through which a user watches the client, such as `onError` and `log`.
//   CLIENT-43. A callback that throws or rejects changes no outcome, and stops no loop of ours.

import { logError } from './process-log.ts'

/**
 * Wraps a callback so that its failure is only logged, together with the arguments that it could
 * not report. The wrapper then returns undefined.
 */
export function guardCallback<Args extends unknown[], Result>(
  name: string,
  callback: (...args: Args) => Result,
): (...args: Args) => Result | undefined {
  return (...args) => {
    const report = (error: unknown): void =>
      logError(`schedd: ${name} has failed:`, error, '\nIt was called with:', ...args)
    try {
      const returned = callback(...args)
      // The type `void` also admits an async function, whose rejection would end the process.
      Promise.resolve(returned).catch(report)
      return returned
    } catch (error) {
      report(error)
      return undefined
    }
  }
}
