// `@schedd/client/nestjs`: the client as a provider, and a webhook receiver for a controller.
// It does not import NestJS: a dynamic module is a plain object, and needs no decorators.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { SchedulerClient } from '../client.ts'
import type { SchedulerClientOptions } from '../calls/options.ts'
import type { ReceiverOptions } from '../receiver/index.ts'
import { lazyReceiver, type OptionsOr } from './lazy-receiver.ts'

export interface ScheddAsyncOptions<Import, Token> {
  readonly imports?: readonly Import[]
  /** The providers that are passed to `useFactory`. */
  readonly inject?: readonly Token[]
  readonly useFactory: (
    ...injected: never[]
  ) => SchedulerClientOptions | Promise<SchedulerClientOptions>
}

type Provides = typeof SchedulerClient | symbol

/** A `DynamicModule` of NestJS. */
export interface ScheddDynamicModule<Import, Token> {
  readonly module: typeof ScheddModule
  readonly global: true
  readonly imports: Import[]
  readonly providers: {
    readonly provide: Provides
    readonly inject: (Token | Provides)[]
    useFactory(...injected: unknown[]): unknown
  }[]
  readonly exports: Provides[]
}

/** Provides one `SchedulerClient` to all modules, and closes it when the application shuts down. */
// oxlint-disable-next-line typescript/no-extraneous-class -- NestJS identifies a module by a class.
export class ScheddModule {
  static forRoot(options: SchedulerClientOptions): ScheddDynamicModule<never, never> {
    return ScheddModule.forRootAsync({ useFactory: () => options })
  }

  static forRootAsync<Import = never, Token = never>(
    options: ScheddAsyncOptions<Import, Token>,
  ): ScheddDynamicModule<Import, Token> {
    const { imports = [], inject = [], useFactory } = options
    const client = {
      provide: SchedulerClient,
      inject: [...inject],
      useFactory: async (...injected: never[]) =>
        new SchedulerClient(await useFactory(...injected)),
    }
    // onApplicationShutdown is the last shutdown hook, so other providers can still use the client
    // in their earlier hooks.
    const closer = {
      provide: Symbol('closes the schedd client'),
      inject: [SchedulerClient],
      useFactory: (made: SchedulerClient) => ({ onApplicationShutdown: () => made.close() }),
    }
    return {
      module: ScheddModule,
      global: true,
      imports: [...imports],
      providers: [client, closer],
      exports: [SchedulerClient],
    }
  }
}

/**
 * Takes the values of `@Req()` and `@Res()`, on Express or Fastify. It resolves once it has
 * responded.
 */
export type NestHandler = (request: unknown, response: unknown) => Promise<void>

/**
 * Creates a handler to call from a controller's method. The application must be created with
 * `rawBody: true`.
 */
export function webhookHandler<Context>(options: OptionsOr<ReceiverOptions<Context>>): NestHandler {
  const receiver = lazyReceiver(options)
  return async (request, response) => {
    const { node } = await receiver()
    const incoming = withRawBody(request as ParsedRequest)
    const outgoing = toNodeObject<ServerResponse>(response)
    await new Promise((resolve, reject) => {
      outgoing.once('close', resolve)
      node(incoming, outgoing, reject)
      if (outgoing.destroyed) resolve(undefined)
    })
  }
}

interface ParsedRequest {
  readonly rawBody?: unknown
  readonly body?: unknown
}

function withRawBody(request: ParsedRequest): IncomingMessage {
  const incoming = toNodeObject<IncomingMessage>(request)
  const rawBody = request.rawBody ?? request.body
  const isRaw = rawBody instanceof Uint8Array || typeof rawBody === 'string'
  if (isRaw) return Object.assign(incoming, { rawBody })
  if (!incoming.readableEnded) return incoming
  throw new TypeError(
    'NestJS has parsed the body, but the signature covers the raw bytes: ' +
      'create the application with NestFactory.create(AppModule, { rawBody: true })',
  )
}

/**
 * Returns Node's own request or response. Express extends these objects, and Fastify keeps them in
 * `raw`.
 */
function toNodeObject<Node>(given: unknown): Node {
  return (given as { readonly raw?: Node }).raw ?? (given as Node)
}
