// Tracks whether a handler has accessed its abort signal.
//   CLIENT-25. A handler that returns after its signal was aborted has succeeded only if it never
//       accessed the signal. Otherwise it may have returned early, and work would be lost.
//
// Reading `context.signal` counts as an access, and so does spreading the context. The SDK's own
// handler wrappers therefore use the functions in this file.

import type { WorkerContext } from './worker-types.ts'

export interface SignalWatch {
  readonly signal: AbortSignal
  wasRead: boolean
  /**
   * Settles when the user's handler has ended. It is set by wrappers that may return before that.
   */
  handlerEnd?: Promise<unknown>
}

const watchKey = Symbol('signal watch')

/** Adds a `signal` property to a context. Reading it sets `watch.wasRead`. */
export function addWatchedSignal(
  context: Omit<WorkerContext, 'signal'>,
  watch: SignalWatch,
): WorkerContext {
  const get = (): AbortSignal => {
    watch.wasRead = true
    return watch.signal
  }
  // The watch is not enumerable, so a copy with another signal does not inherit it.
  const added = {
    signal: { get, enumerable: true, configurable: true },
    [watchKey]: { value: watch },
  }
  return Object.defineProperties(context, added) as WorkerContext
}

/**
 * Returns a context's watch, through which the signal can be used without marking it as read. A
 * context that was not created by a worker counts as read.
 */
export function findWatch(context: WorkerContext): SignalWatch {
  const watch = (context as { [watchKey]?: SignalWatch })[watchKey]
  return watch ?? { signal: context.signal, wasRead: true }
}

/** Works like `{ ...context, ...more }`, but does not mark the signal as read. */
export function extendContext<Context extends WorkerContext, More extends object>(
  context: Context,
  more: More,
): Omit<Context, keyof More> & More {
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(context))
  return Object.assign(copy as Context, more)
}
