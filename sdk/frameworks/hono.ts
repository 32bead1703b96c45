// `@schedd/client/hono`: a webhook receiver as a Hono handler. It does not import Hono.

import type { Delivery, ReceiverOptions } from '../receiver/index.ts'
import { lazyReceiver, type OptionsOr } from './lazy-receiver.ts'

/** The part of Hono's `Context` that the handler uses. */
export interface HonoContext {
  readonly req: { readonly raw: Request; arrayBuffer(): Promise<ArrayBuffer> }
}

export interface HonoReceiverOptions<Context, Hono>
  extends Omit<ReceiverOptions<Context>, 'handle'> {
  /**
   * Processes a delivery like the `handle` of `createReceiver`, with Hono's context as a third
   * argument.
   */
  readonly handle: (
    delivery: Delivery,
    context: Context,
    hono: Hono,
  ) => ReturnType<ReceiverOptions<Context>['handle']>
}

/**
 * Creates a handler to pass to `app.post(path, …)`. If `options` is a function, it is called with
 * the context of the first request.
 */
export function webhookHandler<Context, Hono extends HonoContext>(
  options: OptionsOr<HonoReceiverOptions<Context, Hono>, [hono: Hono]>,
): (hono: Hono) => Promise<Response> {
  // All requests share one receiver, so that its limits apply across them. To find a delivery's
  // Hono context, we look it up by the request's headers object.
  const contexts = new WeakMap<object, Hono>()
  const adapt = (own: HonoReceiverOptions<Context, Hono>): ReceiverOptions<Context> => ({
    ...own,
    handle: (delivery, context) =>
      own.handle(delivery, context, contexts.get(delivery.headers) as Hono),
  })
  const receiver = lazyReceiver(
    typeof options === 'function'
      ? async (hono: Hono) => adapt(await options(hono))
      : adapt(options),
  )
  return async (hono) => {
    const request = await unreadRequest(hono)
    contexts.set(request.headers, hono)
    return (await receiver(hono)).fetch(request)
  }
}

/**
 * Returns a request whose body can be read. If a middleware has consumed the body, the request is
 * rebuilt from Hono's cached copy.
 */
async function unreadRequest({ req }: HonoContext): Promise<Request> {
  const { raw } = req
  if (!raw.bodyUsed) return raw
  const { method, headers } = raw
  return new Request(raw.url, { method, headers, body: await req.arrayBuffer() })
}
