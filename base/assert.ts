// Assertions that stay on in production. A failed one is our bug: it ends the process, and a
// restart replays the log from the last valid state.

export class AssertionFailure extends Error {
  override readonly name = 'AssertionFailure'
}

/**
 * Throws unless `condition` holds. A `detail` that is costly to build is passed as a function. A
 * plain value is cheaper where it will do, because each call of the caller allocates the closure.
 */
export function assert(
  condition: boolean,
  message: string,
  detail?: string | number | object | (() => unknown),
): asserts condition {
  if (condition) return
  const shown: unknown = typeof detail === 'function' ? detail() : detail
  throw new AssertionFailure(
    detail === undefined ? message : `${message}: ${JSON.stringify(shown)}`,
  )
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
