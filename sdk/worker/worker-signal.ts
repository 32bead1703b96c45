// Tracks whether a handler has accessed its abort signal.
//   CLIENT-25. A handler that returns after its signal was aborted has succeeded only if it never
//       accessed the signal. Otherwise it may have returned early, and work would be lost.
//
// Reading `context.signal` counts as an access, and so does spreading the context. The SDK's own
// handler wrappers therefore use the functions in this file.

import type { AttemptOutput, OutputMirror } from './worker-output.ts'
import type { WorkerContext } from './worker-types.ts'

export interface SignalWatch {
  readonly signal: AbortSignal
  wasRead: boolean
  /**
   * Settles when the user's handler has ended. It is set by wrappers that may return before that.
   */
  handlerEnd?: Promise<unknown>
  /** Returns the attempt's log and progress, to which a job adds its running steps. */
  openOutput?: () => AttemptOutput
  /** In a job process, the worker times the steps, because one may block this event loop. */
  mirror?: OutputMirror | undefined
}

/** Watches a controller's signal, which Node creates only when it is first read. */
export class ControllerWatch implements SignalWatch {
  wasRead = false
  readonly #controller: AbortController

  constructor(controller: AbortController) {
    this.#controller = controller
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }
}

/** A handler may be wrapped by `dedupe` or `batched` of another copy of this package. */
const watchKey = Symbol.for('schedd.signalWatch')

/** All contexts share one getter, because V8 is slow with objects that each have their own. */
const signalProperty: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: { readonly [watchKey]: SignalWatch }): AbortSignal {
    this[watchKey].wasRead = true
    return this[watchKey].signal
  },
}

/** Adds a `signal` property to a context. Reading it sets `watch.wasRead`. */
export function addWatchedSignal(
  context: Omit<WorkerContext, 'signal'>,
  watch: SignalWatch,
): WorkerContext {
  // The watch is not enumerable, so a copy with another signal does not inherit it.
  Object.defineProperty(context, watchKey, { value: watch })
  return Object.defineProperty(context, 'signal', signalProperty) as WorkerContext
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
  if (!(watchKey in context)) return { ...context, ...more }
  return Object.assign(replaceWatch(context, findWatch(context)), more)
}

/** Copies a context with the signal of another watch, and marks neither as read. */
export function replaceWatch<Context extends WorkerContext>(
  context: Context,
  watch: SignalWatch,
): Context {
  const copy = {} as Context
  for (const key of Object.keys(context) as (keyof Context)[]) {
    if (key !== 'signal') copy[key] = context[key]
  }
  addWatchedSignal(copy, watch)
  return copy
}
