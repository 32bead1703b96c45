// Targets, and what few tasks say, as messages: dedupe, jitter, callbacks, trace, retry rules.
// Owns: names and units.  Does not: check what the server checks.

import type { Task as WireTask } from '../proto/index.ts'
import { invalidArgument } from './errors.ts'
import { wireMessageOf } from './message-target.ts'
import type {
  JitterInput,
  RetryInput,
  RetryRule,
  TaskChanges,
  TaskInput,
  Webhook,
} from './task-types.ts'
import { wireDuration } from './wire-values.ts'

type Extras = Pick<WireTask, 'dedupe' | 'jitter' | 'callbacks' | 'traceContext'>

export function saysMore(input: TaskInput): boolean {
  const { dedupe, jitter, callbacks, traceContext } = input
  return (dedupe ?? jitter ?? callbacks ?? traceContext) !== undefined
}

export function wireExtrasOf(input: TaskInput): Extras {
  const { dedupe, jitter, callbacks, traceContext } = input
  const extras: Extras = {}
  if (dedupe !== undefined) {
    extras.dedupe = {
      key: dedupe.key,
      window: wireDuration(dedupe.windowMs, 'dedupe.windowMs') ?? null,
      onConflict: `DEDUPE_CONFLICT_${dedupe.onConflict ?? 'REJECT'}`,
      ...(dedupe.maxWaitMs === undefined
        ? {}
        : { maxWait: wireDuration(dedupe.maxWaitMs, 'dedupe.maxWaitMs') ?? null }),
    }
  }
  if (jitter !== undefined) {
    extras.jitter = wireJitterOf(jitter)
  }
  if (callbacks !== undefined) {
    extras.callbacks = callbacks.map(({ events, includePayload = false, ...to }) => ({
      events: events.map((event) => `CALLBACK_EVENT_${event}` as const),
      target: targetOfTask(to),
      includePayload,
    }))
  }
  if (traceContext !== undefined) {
    const { traceparent, tracestate = '' } = traceContext
    extras.traceContext = { traceparent, tracestate }
  }
  return extras
}

export function wireJitterOf({ maxMs, mode = 'STABLE' }: JitterInput) {
  const max = wireDuration(maxMs, 'jitter.maxMs') ?? null
  return { max, mode: `JITTER_MODE_${mode}` as const }
}

type WireRetry = NonNullable<WireTask['retryPolicy']>

export function wireRulesOf(
  retry: RetryInput,
): Pick<WireRetry, 'rules' | 'maxRetryAfter' | 'ignoreRetryAfter'> {
  const { rules, maxRetryAfterMs, ignoreRetryAfter } = retry
  return {
    ...(rules === undefined ? {} : { rules: rules.map(wireRuleOf) }),
    ...(ignoreRetryAfter === undefined ? {} : { ignoreRetryAfter }),
    ...(maxRetryAfterMs === undefined
      ? {}
      : { maxRetryAfter: wireDuration(maxRetryAfterMs, 'retry.maxRetryAfterMs') ?? null }),
  }
}

function wireRuleOf(rule: RetryRule): NonNullable<WireRetry['rules']>[number] {
  const { statuses = [], kinds = [], errorTypes = [], action, backoffMs } = rule
  return {
    httpStatuses: statuses.map((one) => {
      const [first, last] = typeof one === 'number' ? [one, one] : one
      return { first, last }
    }),
    kinds: kinds.map((kind) => `FAILURE_KIND_${kind}` as const),
    errorTypes: [...errorTypes],
    action: `RETRY_ACTION_${action}`,
    backoff: wireDuration(backoffMs, 'retry.rules.backoffMs') ?? null,
  }
}

export const noLabels: Record<string, string> = {}

/** A task has one target. */
export function targetOfTask({
  webhook,
  message,
  worker,
}: Pick<TaskChanges, 'webhook' | 'message' | 'worker'>): NonNullable<WireTask['target']> {
  if (worker === undefined && message === undefined) return targetOf(webhook)
  if (webhook !== undefined)
    throw invalidArgument(message ? 'message' : 'worker', 'and webhook are two targets: give one')
  if (message === undefined) return { worker: { handler: worker?.handler ?? '' } }
  if (worker !== undefined) throw invalidArgument('message', 'and worker are two targets: give one')
  return { queue: wireMessageOf(message) }
}

/** What a change names of a webhook or of a message: the rest stays as it is. */
export function targetPaths({ webhook, message }: Pick<TaskChanges, 'webhook' | 'message'>) {
  if (typeof webhook === 'string') return ['target.webhook.url']
  // One of the two excludes the other.
  const { signingSecret, unsigned } = webhook ?? {}
  const both = signingSecret === undefined && unsigned !== true ? {} : { signingSecret, unsigned }
  const parts = webhook === undefined ? message : { ...webhook, ...both }
  if (parts === undefined) return ['target']
  const kind = webhook === undefined ? 'queue' : 'webhook'
  return Object.entries(parts)
    .filter(([name, value]) => value !== undefined || name in both)
    .map(([name]) => `target.${kind}.${snake(name)}`)
}

/** Without any part the whole policy is meant: it is the queue's again. */
export function retryPaths(retry: RetryInput = {}): string[] {
  const parts = Object.entries(retry).filter(([, value]) => value !== undefined)
  const names = parts.map(([name]) => `retry_policy.${snake(name.replace(/Ms$/, ''))}`)
  return names.length === 0 ? ['retry_policy'] : names
}

const snake = (name: string): string =>
  name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)

export function targetOf(webhook: Webhook | string | undefined): NonNullable<WireTask['target']> {
  if (typeof webhook === 'string') {
    return { webhook: { url: webhook, method: 0, headers: noLabels } }
  }
  if (typeof webhook !== 'object' || webhook === null) {
    throw invalidArgument(
      'webhook',
      'is required, or message, or worker: give a URL, or an object with "url"',
    )
  }
  const { url, method, headers, ...more } = webhook
  const plain = {
    url,
    method: method === undefined ? (0 as const) : (`HTTP_METHOD_${method}` as const),
    headers: headers ?? noLabels,
  }
  return { webhook: { ...more, ...plain } }
}
