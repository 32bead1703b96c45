// The bytes of `TaskDefinition.spec`: target, payload, labels and metadata. The API writes them,
// executors and queries read them, and the state machine never looks inside.

import type { WireTask } from '#engine/kernel/wire-types'
import type { TaskDefinition } from '#machine'
import { apiCodec, type Codec, fieldsExcept, internalCodec, type MessageOutputs } from '#proto'

export { httpMethods } from './spec-parts.ts'

/** Exactly one is set. */
export interface SpecTarget {
  readonly webhook?: SpecWebhook | null | undefined
  /** Published to a message broker. */
  readonly queue?: SpecMessage | null | undefined
  /** Workers pull it. */
  readonly worker?: { readonly handler: string } | null | undefined
}

export interface SpecWebhook {
  readonly url: string
  /** Index in httpMethods. */
  readonly method: number
  readonly headers: Readonly<Record<string, string>>
  /** Response bytes to store; 0 or absent: the default, -1: none. */
  readonly responseBytesMax?: number
  /** Name of a secret; '' or absent: `default`, if there is one. */
  readonly signingSecret?: string
  readonly unsigned?: boolean
  /** Name of a credential; '' or absent: none. */
  readonly credential?: string
  /** Placeholders in the payload are filled in for each attempt. */
  readonly templatePayload?: boolean
}

/** Exactly one destination is set, as in sched.v1.QueueTarget. */
export interface SpecMessage {
  /** A connection of the namespace. */
  readonly connection: string
  readonly headers: Readonly<Record<string, string>>
  readonly rabbitmq?: {
    readonly exchange: string
    readonly routingKey: string
    readonly transient: boolean
  } | null
  readonly nats?: { readonly subject: string } | null
  readonly redisStream?: { readonly key: string; readonly maxLength: number } | null
  readonly kafka?: { readonly topic: string; readonly key: string } | null
  readonly sqs?: { readonly queueUrl: string; readonly messageGroupId: string } | null
}

export interface Spec {
  readonly target: SpecTarget
  readonly payload: Uint8Array
  readonly contentType: string
  readonly labels: Readonly<Record<string, string>>
  readonly metadata: Readonly<Record<string, string>>
  /** Only its `rareRetryFields`; enums are numbers. */
  readonly retryPolicy?: SpecRetry | null
  readonly traceContext?: { readonly traceparent: string; readonly tracestate: string } | null
}

interface SpecDuration {
  readonly seconds: number
  readonly nanos: number
}

export interface SpecRetry {
  readonly ignoreRetryAfter: boolean
  readonly maxRetryAfter: SpecDuration | null
  readonly rules: readonly {
    readonly httpStatuses: readonly { readonly first: number; readonly last: number }[]
    readonly kinds: readonly number[]
    readonly errorTypes: readonly string[]
    readonly action: number
    readonly backoff: SpecDuration | null
  }[]
}

const codec = internalCodec('TaskSpec') as unknown as Codec<Spec, Spec>

/** The fields that need no place of their own: a new field of Task is among them. */
const rareFields = fieldsExcept('Task', [
  // In every spec.
  'target',
  'payload',
  'contentType',
  'labels',
  'metadata',
  // In the task's record.
  'namespace',
  'taskId',
  'queue',
  'scheduleTime',
  'delay',
  'priority',
  'retryPolicy',
  'startDeadline',
  'attemptTimeout',
  'deliveryGuarantee',
  'dedupe',
  'retention',
  // Only for its creation.
  'ifExists',
])

/** The parts that the state machine's `RetryPolicy` lacks. */
const rareRetryFields = fieldsExcept('RetryPolicy', [
  'maxAttempts',
  'maxAge',
  'minBackoff',
  'maxBackoff',
  'backoffMultiplier',
  'jitter',
  'waits',
])

/** `more`: rarely used fields, appended as sent. Task and TaskSpec share their field numbers. */
export function encodeSpec(spec: Spec, more?: WireTask): Uint8Array {
  const common = codec.encode(spec)
  if (more === undefined) return common
  const retry = more.retryPolicy
  const retryPolicy = retry && rareRetryFields.isAnySet(retry) ? rareRetryFields.pick(retry) : null
  return Buffer.concat([common, apiCodec('Task').encode({ ...rareFields.pick(more), retryPolicy })])
}

/** Replaces a definition's spec, and the reduced copy that its callbacks report. */
export function withSpec(definition: TaskDefinition, spec: Spec): TaskDefinition {
  const { extra } = definition
  const changed = { ...definition, spec: encodeSpec(spec) }
  if (extra === undefined || extra.callbacks.length === 0) return changed
  const basicSpec = encodeSpec({ ...spec, payload: noPayload, metadata: {} })
  return { ...changed, extra: { ...extra, basicSpec } }
}

const noPayload = new Uint8Array(0)

/** Whether a task sets any of the rarely used fields. */
export function hasRareFields(task: WireTask): boolean {
  const retry = task.retryPolicy
  return rareFields.isAnySet(task) || Boolean(retry && rareRetryFields.isAnySet(retry))
}

export function decodeSpec(bytes: Uint8Array): Spec {
  return codec.decode(bytes)
}

/** The client's fields as a Task message of the public API. */
export function specToWire(bytes: Uint8Array): MessageOutputs['Task'] {
  return apiCodec('Task').decode(bytes)
}
