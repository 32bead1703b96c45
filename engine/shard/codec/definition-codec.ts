// Layouts that commands and stored records share: task definitions, reservations, result details.

import {
  type AttemptOutput,
  type Callback,
  callbackEvents,
  countedStates,
  dedupeConflicts,
  type DefinitionExtra,
  deliveryGuarantees,
  failureKinds,
  logLevels,
  type Reservation,
  type ResultDetails,
  type RetryPolicy,
  type TaskDefinition,
  type LogLine,
} from '#machine'
import {
  bytes,
  type Codec,
  declaredBelow,
  type Fields,
  flag,
  type Layout,
  listOf,
  number,
  oneOf,
  optional,
  recordLayout,
  compileEquality,
  text,
} from './layout.ts'

/**
 * The retry policy of tasks that set none. Only a task's age ends its retries: a receiver that is
 * down for an hour, a bad deploy on a Friday evening or an expired credential must not lose work,
 * and three days span a weekend. Waits grow from a second to ten minutes, so that work resumes soon
 * after the receiver recovers. A task that never succeeds is tried about 450 times. A limit on
 * attempts would save that cost, but give up work that could still be done.
 *
 * The node that receives a task writes this policy into its definition in full, so replicas of
 * every version read the same policy from the same entry.
 */
export const defaultRetryPolicy: RetryPolicy = {
  maxAttempts: 0,
  minBackoffMs: 1_000,
  maxBackoffMs: 600_000,
  multiplierPercent: 200,
  jitterPercent: 20,
  maxAgeMs: 3 * 86_400_000,
}

/**
 * The default of the first release, permanently stored as 0. Its ten attempts last eight minutes.
 * Tasks and schedules that were created with it keep it.
 */
export const firstRetryPolicy: RetryPolicy = {
  maxAttempts: 10,
  minBackoffMs: 1_000,
  maxBackoffMs: 3_600_000,
  multiplierPercent: 200,
  jitterPercent: 20,
  maxAgeMs: 3 * 86_400_000,
}

const retryFields = recordLayout<RetryPolicy>(7, {
  maxAttempts: number,
  minBackoffMs: number,
  maxBackoffMs: number,
  multiplierPercent: number,
  jitterPercent: number,
  maxAgeMs: number,
  waitsMs: optional(listOf(number), { since: 10 }),
})

const isSamePolicy = compileEquality<RetryPolicy>(Object.keys(retryFields.shape.fields))

const retry: Codec<RetryPolicy> = {
  encode: (policy) => (isSamePolicy(policy, firstRetryPolicy) ? 0 : retryFields.encode(policy)),
  decode: (stored) =>
    stored === 0 ? firstRetryPolicy : internRetryPolicy(retryFields.decode(stored)),
  levelsIn: (stored) => (stored === 0 ? 0 : retryFields.levelsIn(stored)),
  shape: {
    ...retryFields.shape,
    intern: internRetryPolicy,
    note: 'or 0 for the default of 0.1.0: ten attempts, with waits of up to an hour',
  },
}

/** Returns the shared default object for a policy that equals it. Most tasks have the default. */
function internRetryPolicy(policy: RetryPolicy): RetryPolicy {
  return isSamePolicy(policy, defaultRetryPolicy) ? defaultRetryPolicy : policy
}

export const taskState = oneOf(countedStates, 'state')
export const callbackEvent = oneOf(callbackEvents, 'callback event')

export const callbackFields: Fields<Callback> = {
  events: listOf(callbackEvent),
  includesPayload: flag,
  definition: declaredBelow(() => definition),
}
export const callback = recordLayout<Callback>(3, callbackFields)

export const definitionExtra = recordLayout<DefinitionExtra>(9, {
  jitterMs: number,
  basicSpec: bytes,
  callbacks: listOf(callback),
  concurrencyKey: optional(text, { since: 0, none: '' }),
  retentions: optional(listOf(recordLayout(2, { state: taskState, ms: number })), {
    since: 0,
    none: [],
    isNone: (list: unknown[], fields) => list.length === 0 && list !== fields.at(-1),
  }),
  handler: optional(text, { since: 0, none: 0 }),
  fairness: optional(recordLayout(2, { key: text, weight: number }), { since: 0, none: 0 }),
  orderingKey: optional(text, { since: 0 }),
  isRetentionSet: optional(flag, { since: 17, isDroppable: true }),
})

export const definition: Layout<TaskDefinition> = recordLayout<TaskDefinition>(10, {
  fireAtMs: number,
  queue: text,
  priority: number,
  retry,
  attemptTimeoutMs: number,
  startDeadlineMs: number,
  guarantee: oneOf(deliveryGuarantees, 'delivery guarantee'),
  retentionMs: number,
  spec: bytes,
  extra: optional(definitionExtra, { since: 0 }),
})

export const reservation = recordLayout<Reservation>(4, {
  key: text,
  windowMs: number,
  onConflict: oneOf(dedupeConflicts, 'dedupe conflict policy'),
  maxWaitMs: optional(number, { since: 7, isDroppable: true }),
})

export const logLine = recordLayout<LogLine>(4, {
  number,
  atMs: number,
  level: oneOf(logLevels, 'log level'),
  message: text,
})

export const attemptOutput = recordLayout<AttemptOutput>(4, {
  done: number,
  total: number,
  log: listOf(logLine),
  steps: optional(listOf(recordLayout(2, { name: text, startedAtMs: number })), {
    since: 15,
    isDroppable: true,
  }),
})

export const resultDetailFields: Fields<ResultDetails> = {
  kind: oneOf(failureKinds, 'failure kind'),
  errorType: text,
  contentType: text,
  truncated: flag,
}
