// `@schedd/client/next`: a webhook receiver as a route handler of Next.js's App Router.

import type { FetchHandler, ReceiverOptions } from '../receiver/index.ts'
import { lazyReceiver, type OptionsOr } from './lazy-receiver.ts'

/**
 * Creates a handler to export as `POST` from a route's file. `next build` loads that file, so pass
 * a function if the options depend on anything that exists only at run time.
 */
export function webhookHandler<Context>(
  options: OptionsOr<ReceiverOptions<Context>>,
): FetchHandler {
  const receiver = lazyReceiver(options)
  return async (request) => (await receiver()).fetch(request)
}
