// Reading, making and changing a resource through the methods of its own service.
// Owns: which methods those are, and requests as a client would send them.  Does not: decide what
// to change (config-plan.ts).

import type { KeyMessage } from '#engine/catalog/key-record'
import { SchedulerError } from '#engine/kernel/errors'
import { apiCodec, type MessageName } from '#proto'
import type { CallContext, Handler } from '../request/status.ts'
import type { ConfigKind, Message } from './config-kinds.ts'
import { type StateStep, wantedPause } from './config-states.ts'

export type Handlers = Readonly<Record<string, Handler>>

export interface GivenResource {
  readonly kind: ConfigKind
  readonly id: string
  readonly message: Message
  readonly keys: readonly KeyMessage[]
  /** Such as `resources[3].queue`. */
  readonly path: string
}

/** Where a call is made, and for whom. */
export interface Place {
  readonly handlers: Handlers
  readonly namespace: string
  readonly call: CallContext
  /** Of the wall. */
  readonly nowMs: number
}

/** How services say that there is none. */
const missing: readonly string[] = ['RESOURCE_NOT_FOUND', 'SCHEDULE_NOT_FOUND']

export const isMissing = (error: unknown): boolean => isOf(error, missing)

export const isOf = (error: unknown, codes: readonly string[]): boolean =>
  error instanceof SchedulerError && codes.includes(error.code)

/** As a client would: through the codec, with every default filled in. */
export async function ask(
  { handlers, call }: Pick<Place, 'handlers' | 'call'>,
  kind: ConfigKind,
  { method, request }: { readonly method: string; readonly request: object },
): Promise<Message> {
  const codec = apiCodec(`${method}Request` as MessageName)
  const handler = handlers[`${kind.message}Service/${method}`]
  if (handler === undefined) throw new SchedulerError('INTERNAL', `there is no method ${method}`)
  const asked = codec.decode(codec.encode(request as never)) as never
  return (await handler(asked, { ...call, isApplied: true })) as Message
}

/** Undefined: there is none. */
export async function read(
  place: Place,
  { kind, id }: Pick<GivenResource, 'kind' | 'id'>,
): Promise<Message | undefined> {
  // Not the numbers of a queue: they ask every shard.
  const view = kind.field === 'queue' ? 'VIEW_BASIC' : 'VIEW_FULL'
  try {
    const request = { namespace: place.namespace, [kind.idField]: id, view }
    return (await ask(place, kind, { method: `Get${kind.message}`, request }))[
      kind.field
    ] as Message
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

export interface Making {
  readonly given: GivenResource
  readonly action: 'CREATE' | 'UPDATE'
  readonly etag: string
  readonly requestId: string
  /** Only checked and shown. */
  readonly validateOnly: boolean
  /** A schedule that is over from the start, or from now on. */
  readonly isOver: boolean
}

/** Creates it, or changes all that its owner says of it. */
export async function make(place: Place, making: Making): Promise<Message> {
  const { given, action, etag, requestId, validateOnly, isOver } = making
  const { kind, id } = given
  const { namespace } = place
  const named = { ...given.message, namespace, [kind.idField]: id, etag }
  const message = kind.field === 'schedule' ? asMade(named, isOver, place.nowMs) : named
  const request = { [kind.field]: message, requestId, validateOnly }
  const updateMask = { paths: kind.fields }
  const asked =
    action === 'CREATE'
      ? { method: `Create${kind.message}`, request }
      : { method: `Update${kind.message}`, request: { ...request, updateMask } }
  return (await ask(place, kind, asked))[kind.field] as Message
}

/** One that is to be paused is so from its first moment: none of its runs starts before. */
function asMade(message: Message, isOver: boolean, nowMs: number): Message {
  const pause = wantedPause(message, nowMs)
  const reason = pause === undefined ? message['initialPauseReason'] : pause.reason || 'paused'
  const state = isOver ? 'SCHEDULE_STATE_COMPLETED' : 'SCHEDULE_STATE_UNSPECIFIED'
  return { ...message, state, initialPauseReason: isOver ? '' : reason }
}

/** The resource as it is then; calls about keys do not say. */
export async function take(
  place: Place,
  { kind, id }: Pick<GivenResource, 'kind' | 'id'>,
  step: StateStep & { readonly etag: string; readonly requestId: string },
): Promise<Message | undefined> {
  const { method, takesEtag, etag, requestId } = step
  const named = { namespace: place.namespace, [kind.idField]: id, requestId }
  const request = { ...step.request, ...named, ...(takesEtag ? { etag } : {}) }
  const answer = await ask(place, kind, { method, request })
  return takesEtag ? (answer[kind.field] as Message) : undefined
}
