// Creates a webhook receiver lazily, on its first request. A framework may load a route's module at
// build time, as `next build` does, when the secrets and the database are not available.

import { createReceiver, type Receiver, type ReceiverOptions } from '../receiver/index.ts'

/** Either the options, or a function that returns them and is called on the first request. */
export type OptionsOr<Options, Arguments extends unknown[] = []> =
  Options | ((...given: Arguments) => Options | Promise<Options>)

/** Concurrent first requests share one receiver. After a failure, the next request tries again. */
export function lazyReceiver<Context, Arguments extends unknown[]>(
  options: OptionsOr<ReceiverOptions<Context>, Arguments>,
): (...given: Arguments) => Promise<Receiver> {
  if (typeof options !== 'function') {
    const receiver = createReceiver(options)
    return async () => receiver
  }
  let made: Promise<Receiver> | undefined
  const make = async (given: Arguments): Promise<Receiver> =>
    createReceiver(await options(...given))
  return (...given) => {
    made ??= make(given).catch((error: unknown) => {
      made = undefined
      throw error
    })
    return made
  }
}
