// What a redrive, a manual or a backfilled run does otherwise than the definition says.
// Owns: checks of TaskOverrides, and the definition with them.  Does not: run anything.

import { Violations } from '#engine/kernel/violations'
import { decodeSpec, type Spec, withWords } from '#engine/shard/codec/task-spec'
import { plainDefinition, type TaskDefinition } from '#machine'
import { apiLimits, type MessageOutputs, namePatterns } from '#proto'
import { checkLabels, checkMetadata } from '../request/label-input.ts'
import { checkPayload, type InputContext } from '../request/validate.ts'
import { checkTarget, handlerOf } from './target-input.ts'

export type Overrides = MessageOutputs['TaskOverrides']

/** `context.path` ends with the name of the field and a dot. */
export function checkOverrides(overrides: Overrides, context: InputContext): void {
  const { violations: v, path } = context
  checkPayload(overrides.payload, context)
  if (overrides.payload.length > 0 && !overrides.overridePayload) {
    v.add(`${path}override_payload`, 'must be true for the payload to be used')
  }
  checkLabels(overrides.labels, context)
  checkMetadata(overrides.metadata, context)
  if (overrides.queue !== '' && !namePatterns.queueId.test(overrides.queue)) {
    v.add(`${path}queue`, 'must be 1 to 100 of [A-Za-z0-9_.-]')
  }
  const { priority } = overrides
  const isPriority = Number.isInteger(priority) && (priority ?? 0) >= 0
  if (priority !== undefined && !(isPriority && priority <= apiLimits.priorityMax)) {
    v.add(`${path}priority`, `must be 0 to ${apiLimits.priorityMax}; 9 is the most urgent`)
  }
  if (overrides.target !== null) checkTarget({ target: overrides.target }, context)
}

/** Of overrides that were checked. */
export function withOverrides(definition: TaskDefinition, overrides: Overrides): TaskDefinition {
  const spec = decodeSpec(definition.spec)
  const violations = new Violations()
  const context = { violations, path: '', nowMs: 0 }
  const { target } = overrides
  const changed = target === null ? spec.target : retargeted(spec.target, target, context)
  const words = {
    ...spec,
    target: changed,
    payload: overrides.overridePayload ? overrides.payload : spec.payload,
    labels: { ...spec.labels, ...overrides.labels },
    metadata: { ...spec.metadata, ...overrides.metadata },
  }
  return {
    ...withHandler(withWords(definition, words), handlerOf(changed)),
    queue: overrides.queue || definition.queue,
    priority: overrides.priority ?? definition.priority,
  }
}

/** Another place for the same call: what the override leaves unset stays as it is. */
function retargeted(
  before: Spec['target'],
  target: NonNullable<Overrides['target']>,
  context: InputContext,
): Spec['target'] {
  const now = checkTarget({ target }, context)
  if (before.webhook && now.webhook) {
    const { method, ...given } = now.webhook
    const isGiven = target.webhook?.method !== 'HTTP_METHOD_UNSPECIFIED'
    const set = Object.fromEntries(Object.entries(given).filter(([, value]) => value))
    const headers = withHeaders(before.webhook.headers, now.webhook.headers)
    const webhook = { ...before.webhook, ...set, url: now.webhook.url, headers }
    // One of the two excludes the other.
    const signs = now.webhook.signingSecret ? { unsigned: false } : {}
    const isUnsigned = now.webhook.unsigned === true ? { signingSecret: '' } : {}
    return { webhook: { ...webhook, ...signs, ...isUnsigned, ...(isGiven ? { method } : {}) } }
  }
  if (before.queue && now.queue) {
    return {
      queue: { ...now.queue, headers: withHeaders(before.queue.headers, now.queue.headers) },
    }
  }
  return now
}

type Headers = Readonly<Record<string, string>>

/** Their names are not case sensitive. */
function withHeaders(before: Headers, now: Headers): Headers {
  const names = new Set(Object.keys(now).map((name) => name.toLowerCase()))
  const kept = Object.entries(before).filter(([name]) => !names.has(name.toLowerCase()))
  return { ...Object.fromEntries(kept), ...now }
}

/** Who takes it follows its target. */
function withHandler(definition: TaskDefinition, handler: string | undefined): TaskDefinition {
  const { extra } = definition
  if (extra?.handler === handler) return definition
  const { handler: _, ...rest } = extra ?? plainDefinition
  return { ...definition, extra: handler === undefined ? rest : { ...rest, handler } }
}
