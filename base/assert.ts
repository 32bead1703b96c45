// Assertions that stay on in production. A failed one is our bug: it ends the process, and a
// restart replays the log from the last valid state.

export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure'
}

/** Throws unless `condition` holds. `detail` is evaluated only on failure. */
export function assert(
  condition: boolean,
  message: string,
  detail?: () => unknown,
): asserts condition {
  if (condition) return
  const extra = detail === undefined ? '' : `: ${JSON.stringify(detail())}`
  throw new AssertionFailure(message + extra)
}

/** Marks a branch that the compiler proves dead. It runs only if a value contradicts its type. */
export function unreachable(value: never): never {
  throw new AssertionFailure(`unreachable: ${JSON.stringify(value)}`)
}

/** Returns `value`, and throws if it is undefined. `why` states why it must be defined. */
export function defined<T>(value: T | undefined, why: string): T {
  if (value === undefined) throw new AssertionFailure(`undefined: ${why}`)
  return value
}
