// A handler's stop signal, and whether the handler has looked at it.
//   CLIENT-25. A handler that returns after it was told to stop has succeeded only if it never
//       looked at its signal. Otherwise it may have returned early, and its work would be lost.
// Reading `context.signal` counts as a look, and so does spreading the context. The client's own
// wrappers of handlers therefore use the functions of this file.

import type { WorkerContext } from './worker-types.ts'

export interface SignalWatch {
  readonly signal: AbortSignal
  wasRead: boolean
  /** Settles when the handler has ended, if a wrapper may give up on it before that. */
  handlerEnd?: Promise<unknown>
}

const watchKey = Symbol('signal watch')

/** Gives a context the signal of `watch`, and notes there when it is read. */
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

/** Gives access to the signal without a look. A context that no worker made counts as read. */
export function findWatch(context: WorkerContext): SignalWatch {
  const watch = (context as { [watchKey]?: SignalWatch })[watchKey]
  return watch ?? { signal: context.signal, wasRead: true }
}

/** Like `{ ...context, ...more }`, but without a look at the signal. */
export function extendContext<Context extends WorkerContext, More extends object>(
  context: Context,
  more: More,
): Omit<Context, keyof More> & More {
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(context))
  return Object.assign(copy as Context, more)
}
