// Validates a job's options, and converts them to the inputs for tasks and schedules. Omitted
// options stay undefined, so that the defaults of the queue and the server apply.

import { quoteInput } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import type { ScheduleSettings, TaskInput } from '../generated/types.ts'
import {
  type Check,
  elsewhere,
  flag,
  listOf,
  oneOf,
  shape,
  text,
  textOr,
  texts,
  whole,
} from '../base/shape.ts'
import { withoutUnset } from '../base/wire-values.ts'
import { explainBullmqOptions } from './bullmq-names.ts'
import { callOnlyOptions, scheduleOptions, taskOptions } from './generated-options.ts'
import type { EnqueueOptions, Handlers, JobBatch, JobDefaults, JobDigest } from './job-types.ts'
import type { JobPauseOptions, JobResumeOptions, JobScheduleChanges } from './job-types.ts'
import type { JobScheduleOptions, JobSettings, Monthly, When } from './job-types.ts'
import * as codecs from './option-codecs.ts'
import type { StandardSchema } from './standard-schema.ts'

/** The options of `job()` as they are seen at run time, without their generic types. */
export interface Declaration extends JobSettings<unknown, unknown, unknown>, Handlers {
  readonly input?: StandardSchema
  readonly output?: StandardSchema
  readonly batch?: JobBatch
  readonly digest?: JobDigest<unknown>
  readonly hasFailureHandler?: boolean
}

export const duration: Check = codecs.duration.check

export const callable: Check = (value, field) => {
  if (typeof value !== 'function') throw invalidArgument(field, 'must be a function')
}

const schema: Check = (value, field) => {
  if (typeof (value as Partial<StandardSchema>)?.['~standard']?.validate === 'function') return
  throw invalidArgument(field, 'is not a Standard Schema: use one such as z.object({ … }) from zod')
}

const store: Check = (value, field) => {
  if (typeof (value as Declaration['once'])?.once === 'function') return
  throw invalidArgument(field, 'is not a dedupe store: give postgresStore({ connect })')
}

const errorList = listOf(textOr(callable))

const retryOn: Check = (value, field) => {
  if (typeof value !== 'function') return errorList(value, field)
  // A class would be called as a predicate, and an old-style one would then match every error.
  if (value === Error || value.prototype instanceof Error) {
    throw invalidArgument(field, `is one class: give a list, as in [${value.name}]`)
  }
}

const { concurrencyKey: _, ...taskFields } = codecs.collectChecks(taskOptions)
const defaultFields = { ...taskFields, retryOn, strict: flag }

export const checkDefaults: Check = explainBullmqOptions(shape<JobDefaults>(defaultFields))

/** A job's own option replaces the application's default as a whole, but labels are merged. */
export function applyDefaults(defaults: JobDefaults, own: Declaration): Declaration {
  const labels = defaults.labels && { ...defaults.labels, ...own.labels }
  return { ...defaults, ...withoutUnset<Declaration>({ ...own, labels: labels ?? own.labels }) }
}

const whenFields = {
  ...codecs.collectChecks(scheduleOptions),
  monthly: shape<Monthly>({ day: whole, at: text, shortMonths: oneOf('last-day', 'skip') }),
}

export const handlerFields = {
  run: callable,
  runBatch: callable,
  runDigest: callable,
  onFailure: callable,
}

const checkDeclarationFields = shape<Declaration>({
  input: schema,
  output: schema,
  ...handlerFields,
  hasFailureHandler: flag,
  ...defaultFields,
  concurrencyKey: textOr(callable),
  once: store,
  exemptWaits: listOf(text),
  batch: shape<JobBatch>({ size: whole, wait: duration }),
  digest: shape<JobDigest<unknown>>({ key: callable, wait: duration, max: whole }),
  ...whenFields,
  scheduleInput: elsewhere,
})

export const checkDeclaration: Check = explainBullmqOptions(checkDeclarationFields)

export const checkScheduleOptions: Check = explainBullmqOptions(
  shape<JobScheduleOptions>({ ...whenFields, labels: texts, immediately: flag }),
)

export const checkPauseOptions: Check = shape<JobPauseOptions>({ reason: text, until: elsewhere })
export const checkResumeOptions: Check = shape<JobResumeOptions>({ catchUp: flag })

const checkChangeFields = shape<JobScheduleChanges<unknown>>({
  input: elsewhere,
  timeZone: text,
  startTime: elsewhere,
})

export function checkScheduleChanges(changes: JobScheduleChanges<unknown>): void {
  checkChangeFields(changes, '')
  if (Object.values(changes).every((value) => value === undefined))
    throw invalidArgument('changes', 'are empty: give input, timeZone or startTime')
  // Such a value probably comes from an empty column, and would clear the setting.
  for (const field of ['timeZone', 'startTime'] as const) {
    const value: unknown = changes[field]
    if (value === '' || value === null)
      throw invalidArgument(field, 'is empty: give a value, or leave it out')
  }
}

const enqueueOptions: codecs.OptionTable<EnqueueOptions, TaskInput> = {
  ...callOnlyOptions,
  ...taskOptions,
}

const checkEnqueueOptions = explainBullmqOptions(
  shape<EnqueueOptions>(codecs.collectChecks(enqueueOptions)),
)

/** Returns the fields that all tasks of a job share. A computed concurrency key is not one. */
export function buildTaskTemplate(declaration: Declaration): TaskInput {
  const { concurrencyKey: key } = declaration
  const concurrencyKey = typeof key === 'string' ? key : undefined
  return codecs.convertOptions(taskOptions, { ...declaration, concurrencyKey })
}

export function convertEnqueueOptions(options: EnqueueOptions): TaskInput {
  checkEnqueueOptions(options, '')
  if (options.in !== undefined && options.at !== undefined) {
    throw invalidArgument('in', 'and at are two times: give one')
  }
  return codecs.convertOptions(enqueueOptions, options)
}

export const hasSchedule = (declaration: Declaration): boolean =>
  [...Object.keys(whenFields), 'scheduleInput'].some(
    (field) => declaration[field as keyof When] !== undefined,
  )

export function toScheduleSettings(when: When, advice = ''): ScheduleSettings {
  const { cron, every, monthly, rrule } = when
  if ([cron, every, monthly, rrule].filter((one) => one !== undefined).length !== 1) {
    throw invalidArgument(
      'cron',
      `a schedule needs exactly one of cron, every, monthly and rrule${advice}`,
    )
  }
  const settings = codecs.convertOptions(scheduleOptions, when)
  if (monthly === undefined) return settings
  const choices = { 'last-day': 'LAST_DAY', skip: 'SKIP' } as const
  const merged = { ...monthly, shortMonths: monthly.shortMonths ?? when.shortMonths }
  const shortMonths = merged.shortMonths && choices[merged.shortMonths]
  return withoutUnset<ScheduleSettings>({ ...settings, cron: monthlyToCron(merged), shortMonths })
}

function monthlyToCron({ day, at = '00:00', shortMonths }: Monthly): string {
  if (!(day >= 1 && day <= 31)) throw invalidArgument('monthly.day', 'must be 1 to 31')
  if (day > 28 && shortMonths === undefined) {
    const why = `is required, since not every month has a day ${day}: give 'last-day' or 'skip'`
    throw invalidArgument('monthly.shortMonths', why)
  }
  const [, hour, minute] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(at) ?? []
  if (hour === undefined) {
    throw invalidArgument(
      'monthly.at',
      `${quoteInput(at)} is not a time of day: write it as '09:00'`,
    )
  }
  return `${Number(minute)} ${Number(hour)} ${day} * *`
}
