// Checks a job's options, and turns them into those of tasks and schedules. What was not given
// stays undefined, so that the defaults of the queue and the server hold.

import { shown } from '../../proto/index.ts'
import { invalidArgument } from '../errors.ts'
import type { RetryInput, ScheduleSettings, TaskInput } from '../generated/types.ts'
import { type Check, elsewhere, flag, listOf, number, oneOf, shape } from '../shape.ts'
import { text, textOr, texts, whole } from '../shape.ts'
import { withoutUnset } from '../wire-values.ts'
import { type Duration, msIn, optionalMs } from './durations.ts'
import type { EnqueueOptions, Handlers, JobBatch, JobDigest, JobPolicy } from './job-types.ts'
import type { JobRetry, JobScheduleOptions, JobSettings, Monthly, When } from './job-types.ts'
import type { StandardSchema } from './standard-schema.ts'

/** The options of `job`, when their types are gone. */
export interface Declaration extends JobSettings<unknown, unknown, unknown>, Handlers {
  readonly input?: StandardSchema
  readonly output?: StandardSchema
  readonly batch?: JobBatch
  readonly digest?: JobDigest<unknown>
  readonly hasFailureHandler?: boolean
}

export const duration: Check = (value, field) => void msIn(value as Duration, field)

export const callable: Check = (value, field) => {
  if (typeof value !== 'function') throw invalidArgument(field, 'must be a function')
}

const schema: Check = (value, field) => {
  if (typeof (value as Partial<StandardSchema>)?.['~standard']?.validate === 'function') return
  throw invalidArgument(field, 'is no Standard Schema: give one, such as z.object({ … }) of zod')
}

const store: Check = (value, field) => {
  if (typeof (value as Declaration['once'])?.once === 'function') return
  throw invalidArgument(field, 'is no store: give postgresStore({ connect })')
}

const policyFields = {
  retry: shape<JobRetry>({
    after: listOf(duration),
    attempts: whole,
    minBackoff: duration,
    maxBackoff: duration,
    maxAge: duration,
    backoffMultiplier: number,
    jitter: number,
  }),
  timeout: duration,
  priority: whole,
  startDeadline: duration,
}

const whenFields = {
  cron: text,
  every: duration,
  monthly: shape<Monthly>({ day: whole, at: text, shortMonths: oneOf('last-day', 'skip') }),
  timeZone: text,
  startTime: elsewhere,
  endTime: elsewhere,
  overlap: oneOf(
    'skip',
    'buffer-one',
    'buffer-all',
    'cancel-other',
    'terminate-other',
    'allow-all',
  ),
  catchup: oneOf('skip', 'once', 'all'),
}

export const handlerFields = {
  run: callable,
  runBatch: callable,
  runDigest: callable,
  onFailure: callable,
}

export const checkDeclaration: Check = shape<Declaration>({
  input: schema,
  output: schema,
  ...handlerFields,
  hasFailureHandler: flag,
  queue: text,
  ...policyFields,
  atMostOnce: flag,
  concurrencyKey: textOr(callable),
  once: store,
  batch: shape<JobBatch>({ size: whole, wait: duration }),
  digest: shape<JobDigest<unknown>>({ key: callable, wait: duration, max: whole }),
  ...whenFields,
  scheduleInput: elsewhere,
})

export const checkScheduleOptions: Check = shape<JobScheduleOptions>({
  ...whenFields,
  labels: texts,
})

const checkEnqueueOptions = shape<EnqueueOptions>({
  id: text,
  ifExists: oneOf('keep', 'replace'),
  in: elsewhere,
  at: elsewhere,
  labels: elsewhere,
  metadata: elsewhere,
  ...policyFields,
  dedupe: elsewhere,
  orderingKey: elsewhere,
  concurrencyKey: elsewhere,
  fairness: elsewhere,
  jitter: elsewhere,
  callbacks: elsewhere,
  retention: elsewhere,
})

type Constant<Text> = Text extends `${infer A}-${infer B}`
  ? Uppercase<`${A}_${B}`>
  : Uppercase<Text & string>

/** `last-day` → `LAST_DAY`. */
const constantOf = <Text extends string>(word: Text | undefined) =>
  word?.toUpperCase().replace('-', '_') as Constant<Text> | undefined

export function policyOf({ retry, timeout, priority, startDeadline }: JobPolicy): TaskInput {
  return withoutUnset<TaskInput>({
    retry: retry && retryOf(retry),
    attemptTimeoutMs: optionalMs(timeout, 'timeout'),
    priority,
    startDeadlineMs: optionalMs(startDeadline, 'startDeadline'),
  })
}

function retryOf(retry: JobRetry): RetryInput {
  const { after, attempts, minBackoff, maxBackoff, maxAge, backoffMultiplier, jitter } = retry
  return withoutUnset<RetryInput>({
    waitsMs: after?.map((wait) => msIn(wait, 'retry.after')),
    // To the server an empty list is none, which would bring the queue's retries.
    maxAttempts: attempts ?? (after?.length === 0 ? 1 : undefined),
    minBackoffMs: optionalMs(minBackoff, 'retry.minBackoff'),
    maxBackoffMs: optionalMs(maxBackoff, 'retry.maxBackoff'),
    maxAgeMs: optionalMs(maxAge, 'retry.maxAge'),
    backoffMultiplier,
    jitter,
  })
}

export function taskOptionsOf(options: EnqueueOptions): TaskInput {
  checkEnqueueOptions(options, '')
  const { id, ifExists, in: delay, retention, retry, timeout, startDeadline, ...same } = options
  if (delay !== undefined && options.at !== undefined) {
    throw invalidArgument('in', 'and at are two times: give one')
  }
  return withoutUnset<TaskInput>({
    ...same,
    ...policyOf({ retry, timeout, startDeadline }),
    taskId: id,
    ifExists: constantOf(ifExists),
    delayMs: optionalMs(delay, 'in'),
    retentionMs: optionalMs(retention, 'retention'),
  })
}

export const hasSchedule = (declaration: Declaration): boolean =>
  [...Object.keys(whenFields), 'scheduleInput'].some(
    (field) => declaration[field as keyof When] !== undefined,
  )

export function scheduleSettingsOf(when: When): ScheduleSettings {
  const { cron, every, monthly, timeZone, startTime, endTime, overlap, catchup } = when
  if ([cron, every, monthly].filter((one) => one !== undefined).length !== 1) {
    throw invalidArgument('cron', 'or every, or monthly: a schedule needs exactly one of them')
  }
  const mode = constantOf(catchup)
  return withoutUnset<ScheduleSettings>({
    cron: monthly ? cronOf(monthly) : cron,
    shortMonths: constantOf(monthly?.shortMonths),
    intervals: every === undefined ? undefined : [{ everyMs: msIn(every, 'every') }],
    timeZone,
    startTime,
    endTime,
    overlap: constantOf(overlap),
    catchup: mode && { mode },
  })
}

function cronOf({ day, at = '00:00', shortMonths }: Monthly): string {
  if (!(day >= 1 && day <= 31)) throw invalidArgument('monthly.day', 'must be 1 to 31')
  if (day > 28 && shortMonths === undefined) {
    const why = `is required, since not every month has a day ${day}: give 'last-day' or 'skip'`
    throw invalidArgument('monthly.shortMonths', why)
  }
  const [, hour, minute] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(at) ?? []
  if (hour === undefined) {
    throw invalidArgument('monthly.at', `${shown(at)} is no time of day: write it as '09:00'`)
  }
  return `${Number(minute)} ${Number(hour)} ${day} * *`
}
