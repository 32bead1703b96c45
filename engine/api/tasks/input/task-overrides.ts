// Validates and applies TaskOverrides, which change parts of a task's definition when a failed task
// is redriven, or when a schedule is triggered or backfilled.

import { isUtf8 } from 'node:buffer'
import type { OperationRequest } from '#engine/catalog/operation-record'
import { invalid, Violations } from '#engine/kernel/violations'
import type { WireTarget } from '#engine/kernel/wire-types'
import { decodeSpec, type Spec, withSpec } from '#engine/shard/codec/task-spec'
import { plainDefinition, type TaskDefinition } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import { connectionsOf } from './message-input.ts'
import { checkPolicyChange, findTimeoutProblem, withPolicy } from './policy-change.ts'
import { findSqsProblem } from './sqs-payload.ts'
import {
  assertNotDraining,
  checkReferences,
  inputRules,
  type InputRules,
  resolveReferences,
  resolveSecrets,
} from './task-defaults.ts'
import { checkContent, checkContentType, checkTarget, isJson } from './task-input.ts'
import { listSecretReferences } from './webhook-references.ts'

export type Overrides = MessageOutputs['TaskOverrides']

const path = 'overrides.'
/** The maximum length of a DNS name together with a scheme and a port. */
const hostCharsMax = 270

function checkOverrides(v: Violations, overrides: Overrides | null, rules: InputRules): void {
  if (overrides === null) return
  const context = { violations: v, path, nowMs: 0, ...rules }
  checkContent(overrides, context)
  checkPolicyChange(v, path, overrides)
  checkContentType(overrides.contentType, context)
  if (overrides.payload.length > 0 && !overrides.overridePayload) {
    v.add(`${path}override_payload`, 'must be true for the payload to be used')
  }
  if (overrides.target !== null) checkTarget({ target: overrides.target }, context)
  if (overrides.host !== '') checkHost(v, overrides)
}

function checkHost(v: Violations, { host, target }: Overrides): void {
  if (target !== null) v.add(`${path}host`, 'contradicts a new target: give one of them')
  const isOrigin = /^(?:https?:\/\/)?[^/?#@\\\s]+\/?$/i.test(host)
  if (isOrigin && host.length <= hostCharsMax && URL.canParse(withHost('http://a', host))) return
  const examples = 'new.example.com, new.example.com:8443 or https://new.example.com'
  v.add(`${path}host`, `must be a host without a path, such as ${examples}`)
}

/**
 * Replaces a URL's host. It edits the text, since a URL parser would rewrite the path and query.
 */
function withHost(url: string, host: string): string {
  const origin = host.replace(/\/$/, '')
  return url.replace(/^([^/]*\/\/)[^/?#]*/, (_, scheme: string) =>
    origin.includes('//') ? origin : scheme + origin,
  )
}

/** Checks the overrides and the resources that they name. Throws all violations. */
export async function admitOverrides(
  context: ServiceContext,
  v: Violations,
  { namespace, overrides }: { readonly namespace: string; readonly overrides: Overrides | null },
  call: CallContext,
): Promise<void> {
  const connections = connectionsOf(overrides ?? {})
  if (connections[0])
    await resolveReferences(context, [{ namespace, queue: '', connections }], call)
  checkOverrides(v, overrides, inputRules(context, namespace))
  const secrets = listSecretReferences(overrides ?? {})
  await resolveSecrets(context, { namespace, secrets }, { violations: v, path }, call)
  v.check()
  if (!overrides?.queue) return
  const destination = { namespace, queue: overrides.queue }
  await resolveReferences(context, [destination], call)
  checkReferences(context, destination, { violations: v, path })
  v.check()
  assertNotDraining(context, [destination])
}

/** Encodes the overrides for storage in the details of a long-running operation. */
export function encodeOverrides(overrides: Overrides | null): { overrides?: Uint8Array } {
  return overrides === null ? {} : { overrides: apiCodec('TaskOverrides').encode(overrides) }
}

/** Applies an operation's stored overrides, or returns undefined if it has none. */
export function withStoredOverrides(
  definition: TaskDefinition,
  request: OperationRequest,
): TaskDefinition | undefined {
  const overrides = readStoredOverrides(request)
  return overrides && withOverrides(definition, overrides)
}

export function readStoredOverrides({ details }: OperationRequest): Overrides | undefined {
  const stored = details['overrides']
  return stored instanceof Uint8Array ? apiCodec('TaskOverrides').decode(stored) : undefined
}

/** Says why valid overrides do not suit this task or template, if they do not. */
export function findOverridesProblem(
  definition: TaskDefinition,
  overrides: Overrides | null | undefined,
): string | undefined {
  return overrides ? findMisfit(definition, overrides)?.problem : undefined
}

export function assertOverridesFit(definition: TaskDefinition, overrides: Overrides | null): void {
  const misfit = overrides && findMisfit(definition, overrides)
  if (misfit) throw invalid(path + misfit.field, misfit.problem)
}

function findMisfit(
  definition: TaskDefinition,
  overrides: Overrides,
): { readonly field: string; readonly problem: string } | undefined {
  if (!overrides.attemptTimeout && !overrides.overridePayload) return undefined
  const changed = withOverrides(definition, overrides)
  const ofTimeout = overrides.attemptTimeout && findTimeoutProblem(changed, overrides)
  if (ofTimeout) return { field: 'attempt_timeout', problem: ofTimeout }
  const ofPayload = overrides.overridePayload && findSqsProblem(changed.spec)
  return ofPayload ? { field: 'payload', problem: `the new payload ${ofPayload}` } : undefined
}

/** Applies overrides that have already been validated. */
export function withOverrides(definition: TaskDefinition, overrides: Overrides): TaskDefinition {
  const spec = decodeSpec(definition.spec)
  const { target, host } = overrides
  const changed =
    target === null ? overrideHost(spec.target, host) : overrideTarget(spec.target, target)
  const content = {
    ...spec,
    target: changed,
    payload: overrides.overridePayload ? overrides.payload : spec.payload,
    contentType: overrides.contentType || chooseContentType(spec.contentType, overrides),
    labels: { ...spec.labels, ...overrides.labels },
    metadata: { ...spec.metadata, ...overrides.metadata },
  }
  return {
    ...withHandler(withPolicy(withSpec(definition, content), overrides), changed.worker?.handler),
    queue: overrides.queue || definition.queue,
    priority: overrides.priority ?? definition.priority,
  }
}

/**
 * Chooses the content type for an overridden payload. The old type is kept if it still fits,
 * because detecting it anew would turn XML or form data into plain text.
 */
function chooseContentType(before: string, { payload, overridePayload }: Overrides): string {
  if (!overridePayload || payload.length === 0) return before
  const wasJson = /[/+]json\s*(?:;|$)/i.test(before)
  if (isJson(payload)) return wasJson ? before : 'application/json'
  if (!isUtf8(payload)) return wasJson || /^text\/.*utf-8/i.test(before) ? '' : before
  return wasJson ? 'text/plain; charset=utf-8' : before
}

function overrideHost(target: Spec['target'], host: string): Spec['target'] {
  const { webhook } = target
  if (host === '' || !webhook) return target
  return { webhook: { ...webhook, url: withHost(webhook.url, host) } }
}

/** Applies a target override. The options and headers that it leaves unset are kept. */
function overrideTarget(before: Spec['target'], target: WireTarget): Spec['target'] {
  const now = checkTarget({ target }, { violations: new Violations(), path, nowMs: 0 })
  if (before.webhook && now.webhook) {
    const { method, ...given } = now.webhook
    const isGiven = target.webhook?.method !== 'HTTP_METHOD_UNSPECIFIED'
    const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value))
    const headers = withHeaders(before.webhook.headers, now.webhook.headers)
    const webhook = { ...before.webhook, ...set, url: now.webhook.url, headers }
    // `signingSecret` and `unsigned` exclude each other, so setting one clears the other.
    const signs = now.webhook.signingSecret ? { unsigned: false } : {}
    const isUnsigned = now.webhook.unsigned === true ? { signingSecret: '' } : {}
    return { webhook: { ...webhook, ...signs, ...isUnsigned, ...(isGiven ? { method } : {}) } }
  }
  if (!before.queue || !now.queue) return now
  const headers = withHeaders(before.queue.headers, now.queue.headers)
  return { queue: { ...withDestinationSetting(before.queue, now.queue), headers } }
}

type Broker = NonNullable<Spec['target']['queue']>

/** Keeps the setting of a destination of the same kind, unless the override has its own. */
function withDestinationSetting(before: Broker, now: Broker): Broker {
  const { rabbitmq, redisStream, kafka, sqs } = now
  if (rabbitmq && before.rabbitmq?.transient) {
    return { ...now, rabbitmq: { ...rabbitmq, transient: true } }
  }
  if (redisStream && before.redisStream && !Number(redisStream.maxLength)) {
    return { ...now, redisStream: { ...before.redisStream, key: redisStream.key } }
  }
  if (kafka && before.kafka && !kafka.key) {
    return { ...now, kafka: { ...before.kafka, topic: kafka.topic } }
  }
  if (sqs && before.sqs && !sqs.messageGroupId) {
    return { ...now, sqs: { ...before.sqs, queueUrl: sqs.queueUrl } }
  }
  return now
}

type Headers = Readonly<Record<string, string>>

/** Merges new headers over the old ones, comparing their names case-insensitively. */
function withHeaders(before: Headers, now: Headers): Headers {
  const names = new Set(Object.keys(now).map((name) => name.toLowerCase()))
  const kept = Object.entries(before).filter(([name]) => !names.has(name.toLowerCase()))
  return { ...Object.fromEntries(kept), ...now }
}

/** Updates `extra.handler`, the state machine's copy of the target's handler name. */
function withHandler(definition: TaskDefinition, handler: string | undefined): TaskDefinition {
  const { extra } = definition
  if (extra?.handler === handler) return definition
  const { handler: _, ...rest } = extra ?? plainDefinition
  return { ...definition, extra: handler === undefined ? rest : { ...rest, handler } }
}
