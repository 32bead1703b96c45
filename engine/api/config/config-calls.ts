// Reads, creates and updates a resource by calling its own service, as a client would.

import type { KeyMessage } from '#engine/catalog/key-record'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { apiCodec, type MessageName, snakeCase } from '#proto'
import type { CallContext } from '../request/context.ts'
import { changeableFields } from '../request/field-mask.ts'
import type { Handlers } from '../request/methods.ts'
import { warningsOf, formatWarning } from '../request/warnings.ts'
import { type ConfigKind, type Message, getStringField } from './config-kinds.ts'
import { type StateStep, findDesiredPause } from './config-states.ts'

export interface GivenResource {
  readonly kind: ConfigKind
  readonly id: string
  readonly message: Message
  readonly keys: readonly KeyMessage[]
  /** The resource's field path in the request, such as `resources[3].queue`. */
  readonly path: string
}

export interface ApplyScope {
  readonly handlers: Handlers
  readonly namespace: string
  readonly call: CallContext
  /** The current wall-clock time. */
  readonly nowMs: number
}

export const isMissing = (error: unknown): boolean =>
  hasAnyErrorCode(error, ['RESOURCE_NOT_FOUND', 'SCHEDULE_NOT_FOUND'])

export const hasAnyErrorCode = (error: unknown, codes: readonly string[]): boolean =>
  error instanceof SchedulerError && codes.includes(error.code)

/**
 * Calls a method of the resource's service. The request is encoded and decoded first, which fills
 * in every default.
 */
export async function invoke(
  { handlers, call }: Pick<ApplyScope, 'handlers' | 'call'>,
  kind: ConfigKind,
  { method, request }: { readonly method: string; readonly request: object },
): Promise<Message> {
  const codec = apiCodec(`${method}Request` as MessageName)
  const handler = handlers[`${kind.service}/${method}`]
  if (handler === undefined) throw new SchedulerError('INTERNAL', `there is no method ${method}`)
  const invocation = codec.decode(codec.encode(request)) as never
  return (await handler(invocation, { ...call, isApplied: true })) as Message
}

export async function readExisting(
  scope: ApplyScope,
  { kind, id }: GivenResource,
): Promise<Message | undefined> {
  // The full view of a queue would query every shard for statistics.
  const view = kind.field === 'queue' ? 'VIEW_BASIC' : 'VIEW_FULL'
  try {
    const request = { namespace: scope.namespace, [kind.idField]: id, view }
    const answer = await invoke(scope, kind, { method: `Get${kind.message}`, request })
    return answer[kind.field] as Message
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

interface Upsert {
  readonly given: GivenResource
  readonly isNew: boolean
  readonly etag: string
  readonly requestId: string
  readonly validateOnly?: boolean
  /** Whether the schedule is written in the state COMPLETED. */
  readonly isOver: boolean
}

/** Creates the resource, or replaces all its user-defined fields. */
export async function upsert(
  scope: ApplyScope,
  options: Upsert,
): Promise<{ readonly made: Message; readonly warnings: readonly string[] }> {
  const { given, isNew, etag, requestId, validateOnly = false, isOver } = options
  const { kind, id } = given
  const { namespace } = scope
  const named = { ...given.message, namespace, [kind.idField]: id, etag }
  const message = kind.field === 'schedule' ? withInitialState(named, isOver, scope.nowMs) : named
  const request = { [kind.field]: message, requestId, validateOnly }
  const updateMask = { paths: changeableFields(kind.message).map(snakeCase) }
  const invocation = isNew
    ? { method: `Create${kind.message}`, request }
    : { method: `Update${kind.message}`, request: { ...request, updateMask } }
  const answer = await invoke(scope, kind, invocation)
  return { made: answer[kind.field] as Message, warnings: warningsOf(answer).map(formatWarning) }
}

/**
 * Sets a schedule's initial state. A schedule that should be paused is created paused, so that no
 * run can start between its creation and the pause.
 */
function withInitialState(message: Message, isOver: boolean, nowMs: number): Message {
  const pause = findDesiredPause(message, nowMs)
  const reason = pause === undefined ? message['initialPauseReason'] : pause.reason || 'paused'
  const state = isOver ? 'SCHEDULE_STATE_COMPLETED' : 'SCHEDULE_STATE_UNSPECIFIED'
  return { ...message, state, initialPauseReason: isOver ? '' : reason }
}

/** Applies pauses, drains and key limits in order, passing the etag from call to call. */
export async function applySteps(
  scope: ApplyScope,
  { kind, id }: GivenResource,
  to: { readonly steps: readonly StateStep[]; readonly etag: string; readonly requestId?: string },
): Promise<void> {
  let { etag } = to
  for (const { method, takesEtag, change, request: fields } of to.steps) {
    // Derive the request id from the changed field, not from the step's position. A retry has fewer
    // steps, which would reuse the ids of steps that are already done and be skipped as duplicates.
    const requestId = to.requestId ? `${to.requestId}-${hash53(change.path).toString(36)}` : ''
    const named = { namespace: scope.namespace, [kind.idField]: id, requestId }
    const request = { ...fields, ...named, ...(takesEtag ? { etag } : {}) }
    const answer = await invoke(scope, kind, { method, request })
    if (takesEtag) etag = getStringField(answer[kind.field] as Message, 'etag')
  }
}
