// Turns the schedules of EventBridge Scheduler, and scheduled EventBridge rules, into schedules.

import { z } from 'zod'
import { apiLimits } from '#proto'
import { quoteInput } from '#proto/read'
import {
  count,
  isObject,
  parseEntries,
  labelEntry,
  buildPayloadFields,
  validateShape,
  parseTimeOrRefuse,
  translateEnd,
} from './documents.ts'
import {
  clampDuration,
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
  type ImportOptions,
} from './draft.ts'
import { intervalTiming, longestAttempt, refuse, type Timing } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'

const target = z.looseObject({
  Id: z.string().optional(),
  Arn: z.string(),
  Input: z.string().optional(),
  InputPath: z.unknown().optional(),
  InputTransformer: z.unknown().optional(),
  DeadLetterConfig: z.object({ Arn: z.string().optional() }).optional(),
  SqsParameters: z.object({ MessageGroupId: z.string().optional() }).optional(),
  RetryPolicy: z
    .object({ MaximumRetryAttempts: count.optional(), MaximumEventAgeInSeconds: count.optional() })
    .optional(),
})

/** Version 1 of the AWS CLI prints seconds since 1970. */
const date = z.union([z.string(), z.number()]).nullish()

const definition = z.object({
  Name: z.string().min(1),
  GroupName: z.string().optional(),
  Description: z.string().nullish(),
  State: z
    .string()
    .regex(/^(ENABLED\w*|DISABLED)$/)
    .optional(),
  ScheduleExpression: z.string().optional(),
  ScheduleExpressionTimezone: z.string().optional(),
  EventPattern: z.unknown().optional(),
  StartDate: date,
  EndDate: date,
  CreationDate: date,
  ActionAfterCompletion: z.enum(['NONE', 'DELETE']).optional(),
  FlexibleTimeWindow: z
    .object({ Mode: z.enum(['OFF', 'FLEXIBLE']), MaximumWindowInMinutes: count.optional() })
    .optional(),
  Target: target.optional(),
})

type Definition = z.infer<typeof definition>

const tool = '"aws scheduler get-schedule" or "aws events list-rules"'
const retriesDefault = 185
const eventAgeSecondsDefault = 86_400
const lambdaAttempts = 3
const isLambda = (arn: string): boolean => /^arn:[\w-]+:lambda:/.test(arn)

export function importEventBridge(text: string, options: ImportOptions): Imported {
  const entries = parseEntries(text, ['Rules', 'Schedules']).flatMap((item, at) => {
    const targets = isObject(item) && Array.isArray(item['Targets']) ? item['Targets'] : []
    const each = targets.map((Target: unknown) => ({ ...(item as object), Target }))
    return (each.length === 0 ? [item] : each).map((one) =>
      translateEntry(labelEntry(item, ['Name'], at), (notes) =>
        translateDefinition(validateShape(definition, one, tool), options, notes),
      ),
    )
  })
  const notes = [
    "The waits between retries are schedd's, not those of AWS.",
    'A schedule for all 24 hours also runs when a change of clocks repeats an hour.',
  ]
  return { notes, entries }
}

function translateDefinition(given: Definition, options: ImportOptions, notes: string[]): Draft {
  const { Name, GroupName = 'default', Target, FlexibleTimeWindow: window } = given
  const timing = translateTiming(given, notes)
  const id = toValidId(
    [GroupName === 'default' ? '' : GroupName, Name, Target?.Id].filter(Boolean).join('.'),
  )
  const { connection, template } = translateTarget(given, id, options, notes)
  const { MaximumEventAgeInSeconds = eventAgeSecondsDefault } = Target?.RetryPolicy ?? {}
  const ages = [apiLimits.catchupWindowMsMin, apiLimits.retryAgeMsMax] as const
  const maxAge = clampDuration('The maximum age', MaximumEventAgeInSeconds * 1_000, ages, notes)
  const windowMs = window?.Mode === 'FLEXIBLE' ? (window.MaximumWindowInMinutes ?? 0) * 60_000 : 0
  const max = clampDuration('The flexible window', windowMs, [0, apiLimits.jitterMsMax], notes)
  if (Target?.DeadLetterConfig?.Arn) notes.push("Failures go to schedd's dead letters, not to SQS.")
  if (given.EventPattern) notes.push('Only its schedule is imported, not its event pattern.')
  const maxAttempts = chooseMaxAttempts(given, connection === undefined, notes)
  return {
    id,
    timing,
    wasDisabled: given.State === 'DISABLED',
    ...(connection && { connection }),
    schedule: {
      description: given.Description,
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      catchup: {
        mode: 'CATCHUP_MODE_ALL',
        window: maxAge,
        maxCatchupRuns: apiLimits.catchupRunsMax,
      },
      jitter: windowMs > 0 ? { max, mode: 'JITTER_MODE_RANDOM' } : undefined,
      completion: given.ActionAfterCompletion === 'DELETE' ? { deleteAfter: '60s' } : undefined,
    },
    template: { ...template, retryPolicy: { maxAttempts, maxAge } },
  }
}

/**
 * Chooses the maximum number of attempts. EventBridge retries only the invocation of a target,
 * whereas schedd also retries a handler whose work fails. Notes explain that difference.
 */
function chooseMaxAttempts({ Target }: Definition, isForWorker: boolean, notes: string[]): number {
  const retries = Target?.RetryPolicy?.MaximumRetryAttempts ?? retriesDefault
  const attempts = Math.min(retries + 1, apiLimits.attemptsMax)
  if (!isForWorker) return attempts
  if (isLambda(Target?.Arn ?? '')) {
    const kept = Math.min(attempts, lambdaAttempts)
    notes.push(
      `Lambda's own retries (by default ${lambdaAttempts} attempts) are not in the file. ` +
        `The handler gets ${kept}.`,
    )
    return kept
  }
  if (attempts > 1) {
    notes.push(
      `A handler that fails runs up to ${attempts} times. AWS repeated only the call, not the ` +
        'work that it started; lower maxAttempts if the handler does that work.',
    )
  }
  return attempts
}

const unitsMs: Readonly<Record<string, number>> = {
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
}

function translateTiming(given: Definition, notes: string[]): Timing {
  const { ScheduleExpression: expression, ScheduleExpressionTimezone: timeZone = 'UTC' } = given
  if (expression === undefined) {
    if (given.EventPattern) refuse('it reacts to events, not to times', 'leave it in EventBridge')
    refuse('it has no ScheduleExpression', 'run "aws scheduler get-schedule" for each name')
  }
  const msOf = (value: z.infer<typeof date>): number | undefined => {
    if (typeof value === 'number') return Math.round(value * 1_000)
    return value ? parseTimeOrRefuse(value) : undefined
  }
  const range = { startMs: msOf(given.StartDate), ...translateEnd(given.EndDate, msOf, notes) }
  const [, kind, inner = ''] = /^(at|rate|cron)\s*\((.*)\)$/.exec(expression.trim()) ?? []
  // EventBridge ignores the start and end of a one-time schedule.
  if (kind === 'at') return { atMs: parseTimeOrRefuse(inner, timeZone), timeZone }
  if (kind === 'cron') {
    const cron = translateCron(['0', ...splitCronFields(inner, [6])], dialects.eventbridge, notes)
    return { ...cron, ...range, timeZone, gap: 'SKIP' }
  }
  const [, amount, unit = ''] = /^\s*(\d+)\s+(minute|hour|day)s?\s*$/.exec(inner) ?? []
  if (amount === undefined)
    refuse(`${quoteInput(expression)} is not at(), rate() or cron()`, 'correct it')
  if (range.startMs === undefined) {
    notes.push('The rate is the same, but without a StartDate the times may shift.')
  }
  const anchorMs = range.startMs ?? msOf(given.CreationDate) ?? 0
  return { ...intervalTiming(Number(amount) * (unitsMs[unit] ?? 0), anchorMs), ...range }
}

function translateTarget(
  { Target }: Definition,
  id: string,
  options: ImportOptions,
  notes: string[],
): Pick<Draft, 'connection' | 'template'> {
  const { Arn = '', Input = '', SqsParameters } = Target ?? {}
  if (Target?.InputPath || Target?.InputTransformer || Input.includes('<aws.scheduler.')) {
    refuse(
      'EventBridge fills in its input at each run',
      'give it a constant Input; each task carries its schedule, time and attempt',
    )
  }
  if (Input === '') notes.push('It has no Input, so the payload is empty and not an event of AWS.')
  const payload = buildPayloadFields(Buffer.from(Input))
  const [, region, account, name] = /^arn:aws:sqs:([a-z0-9-]+):(\d+):([\w.-]+)$/.exec(Arn) ?? []
  if (region === undefined) {
    if (options.toWorkers !== true) {
      const nearest = 'add --to-workers and let a worker make the call'
      if (Target) refuse(`schedd cannot call ${quoteInput(Arn.split(':')[2] || Arn)}`, nearest)
      const listed = 'add "Targets" from "aws events list-targets-by-rule"'
      refuse('the file does not have its targets', `${listed}, or ${nearest}`)
    }
    const what = Arn || 'its targets'
    const [attemptTimeout, span] = isLambda(Arn)
      ? ['900s', '15 minutes']
      : [longestAttempt, 'a day']
    notes.push(`A worker with the handler ${id} has to do what ${what} did, in ${span}.`)
    const lost = Object.keys(Target ?? {}).filter((name) => name.endsWith('Parameters'))
    if (lost.length > 0)
      notes.push(`These settings of its target are not kept: ${lost.join(', ')}.`)
    return { template: { target: { worker: { handler: id } }, ...payload, attemptTimeout } }
  }
  if (Input === '') refuse('SQS takes no empty message', 'give its target an Input')
  const address = `https://sqs.${region}.amazonaws.com`
  const connectionId = `sqs-${region}`
  const credential = options.credential ?? 'aws'
  notes.push(
    `It sends with the credential "${credential}", not with an IAM role. Create that first.`,
  )
  const sqs = {
    queueUrl: `${address}/${account}/${name}`,
    messageGroupId: SqsParameters?.MessageGroupId,
  }
  return {
    connection: {
      connectionId,
      kind: 'CONNECTION_KIND_SQS',
      addresses: [address],
      tls: true,
      credential,
    },
    template: { target: { queue: { connection: connectionId, sqs } }, ...payload },
  }
}
