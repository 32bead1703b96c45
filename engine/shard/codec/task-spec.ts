// Encodes and decodes `TaskDefinition.spec`, which holds a task's target, payload, labels and
// metadata. The API writes these bytes, delivery and queries read them, and the state machine only
// compares them.

import type { WireTask } from '#engine/kernel/wire-types'
import type { TaskDefinition } from '#machine'
import { apiCodec, type Codec, fieldsExcept, internalCodec, type MessageOutputs } from '#proto'

export { httpMethods } from './spec-parts.ts'

/** A task's target. Exactly one of the fields is set. */
export interface SpecTarget {
  readonly webhook?: SpecWebhook | null | undefined
  /** The task is published to a message broker. */
  readonly queue?: SpecMessage | null | undefined
  /** Workers pull the task. */
  readonly worker?: { readonly handler: string } | null | undefined
}

export interface SpecWebhook {
  readonly url: string
  /** Index in httpMethods. */
  readonly method: number
  readonly headers: Readonly<Record<string, string>>
  /** How many bytes of the response to store. 0 or absent means the default, and -1 means none. */
  readonly responseBytesMax?: number
  /** The name of the signing secret. If empty, the secret `default` is used if it exists. */
  readonly signingSecret?: string
  readonly unsigned?: boolean
  /** The name of a credential. If empty, no credential is sent. */
  readonly credential?: string
  /** Placeholders in the payload are filled in for each attempt. */
  readonly templatePayload?: boolean
}

/** Exactly one destination is set, as in sched.v1.QueueTarget. */
export interface SpecMessage {
  /** The name of a broker connection in the task's namespace. */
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
  /** The fields of the retry policy that are in `rareRetryFields`. Enums are stored as numbers. */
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

/**
 * The fields of Task that are stored in the spec just as the client sent them. A new field of Task
 * is included automatically.
 */
const rareFields = fieldsExcept('Task', [
  // These are encoded explicitly in every spec.
  'target',
  'payload',
  'contentType',
  'labels',
  'metadata',
  // These are stored in the task's record.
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
  // This is used only while the task is created.
  'ifExists',
])

/** The fields of a retry policy that the state machine's `RetryPolicy` lacks. */
const rareRetryFields = fieldsExcept('RetryPolicy', [
  'maxAttempts',
  'maxAge',
  'minBackoff',
  'maxBackoff',
  'backoffMultiplier',
  'jitter',
  'waits',
])

/**
 * Encodes a spec, and appends the rarely used fields of `more` as they were sent. Appending works
 * because Task and TaskSpec use the same field numbers.
 */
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

/** Decodes a spec as a Task message of the public API. */
export function specToWire(bytes: Uint8Array): MessageOutputs['Task'] {
  return apiCodec('Task').decode(bytes)
}
