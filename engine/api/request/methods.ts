// Types for implementing a gRPC service as a table of functions. Each function is stored under its
// RPC's name, from which the types of its request and response are derived.

import type { Output } from '#engine/kernel/wire-types'
import type { MessageOutputs, ServiceDefinitions, ServiceName } from '#proto'
import type { CallContext, ServiceContext } from './context.ts'

/** The decoded request of a method, for example `RequestOf<'CreateTask'>`. */
export type RequestOf<M> = MessageOutputs[`${M & string}Request` & keyof MessageOutputs]

export type ResponseOf<M> = Output<`${M & string}Response` & keyof MessageOutputs>

/** The implementations of some or all unary methods of a service. */
export type Methods<S extends ServiceName, Context = ServiceContext> = {
  readonly [M in keyof ServiceDefinitions[S] as string extends M ? never : M]?: (
    context: Context,
    request: RequestOf<M>,
    call: CallContext,
  ) => Promise<ResponseOf<M>>
}

/** A method bound to its context. */
export type Handler = (request: never, call: CallContext) => Promise<object>

/** Maps `Service/Method` to its handler. */
export type Handlers = Readonly<Record<string, Handler>>

export function serve<S extends ServiceName, Context>(
  service: S,
  context: Context,
  ...tables: readonly NoInfer<Methods<S, Context>>[]
): Handlers {
  type Table = Record<string, (context: Context, ...rest: Parameters<Handler>) => Promise<object>>
  const methods = tables.flatMap((table) => Object.entries(table as Table))
  return Object.fromEntries(
    methods.map(([name, method]) => [`${service}/${name}`, method.bind(undefined, context)]),
  )
}
