// The options that define a schedule, and their conversion to a message and its update mask.

import type { Callback, MessageOutputs, Schedule, ScheduleSpec } from '#proto'
import { offeredFields, separateDates } from '#proto/fields'
import type { SchedulerError } from '#sdk'
import { listClearedOptions, type OptionPaths } from './clear-option.ts'
import type { Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import {
  parseFieldOptions,
  missingOptionError,
  mapOptionsToPaths,
  type Purpose,
} from './field-options.ts'
import {
  chooseContentType,
  lacksContentType,
  mergeCallbacks,
  withoutEvents,
} from './kept-settings.ts'
import { tableOptions } from './table-options.ts'
import { buildCallback, parseTaskDefinition, withQueue } from './task-options.ts'
import { parseOptionalInteger, withoutUndefined } from '../input/values.ts'

const fields = offeredFields('Schedule')
const fieldOptions = tableOptions(fields)
const templateOptions = tableOptions(fields, 'taskTemplate.')
const ownOptions = tableOptions(fields.filter(({ path }) => !path.startsWith('taskTemplate.')))

export const timesOptions = tableOptions(fields, 'spec.')

export const scheduleOptions = {
  ...fieldOptions,
  '--on-failures <url>': 'webhook, or worker:HANDLER, to notify of consecutive failures',
  '--on-failures-count <count>': 'failures that trigger --on-failures (default: 2)',
  '--on-recovery <url>': 'webhook to notify when a run succeeds again',
  '--callback-queue <queue>': "queue of the callbacks given here (default: the task's)",
}

type ScheduleOptions = Options<typeof scheduleOptions>

/** Parses the options that say when a schedule runs. Omitted options set no field. */
export const parseScheduleSpec = (options: object): ScheduleSpec =>
  separateDates(parseFieldOptions(timesOptions, options).message)

export const hasTimes = (spec: ScheduleSpec | null | undefined): boolean =>
  (spec?.cron ?? spec?.intervals ?? spec?.rrules ?? spec?.times) !== undefined

export async function parseScheduleOptions(
  options: ScheduleOptions,
  purpose: Purpose = {},
): Promise<{ readonly schedule: Schedule; readonly paths: string[] }> {
  const template = await parseTaskDefinition(templateOptions, options, purpose)
  const { message, paths } = parseFieldOptions(ownOptions, options, purpose)
  const schedule: Schedule = { spec: {}, catchup: {}, pausePolicy: {}, ...message }
  schedule.spec = separateDates(schedule.spec ?? {})
  // Fill in the same defaults as the SDK, so that --allow-existing recognises a schedule that the
  // SDK created as identical.
  schedule.jitter &&= { mode: 'JITTER_MODE_STABLE', ...schedule.jitter }
  schedule.taskTemplate = template.task
  schedule.callbacks = withDefaultCount(parseCallbacks(options))
  if (schedule.callbacks.length > 0) paths.push('callbacks')
  return { schedule, paths: [...paths, ...template.paths.map((path) => `task_template.${path}`)] }
}

function parseCallbacks({
  onFailures,
  onFailuresCount,
  onRecovery,
  callbackQueue,
}: ScheduleOptions) {
  if (onFailures === undefined && onFailuresCount !== undefined) {
    throw missingOptionError('--on-failures-count', '--on-failures', 'https://example.com/alarm')
  }
  const consecutiveFailures = parseOptionalInteger(onFailuresCount, '--on-failures-count')
  const callbacks = [
    ...buildCallback(onFailures, ['CALLBACK_EVENT_CONSECUTIVE_FAILURES']),
    ...buildCallback(onRecovery, ['CALLBACK_EVENT_RECOVERY']),
  ].map((callback) => ({ ...callback, ...withoutUndefined({ consecutiveFailures }) }))
  return withQueue(callbacks, callbackQueue, '--on-failures')
}

const withDefaultCount = (callbacks: readonly Callback[]): Callback[] =>
  callbacks.map((callback) => ({ consecutiveFailures: 2, ...callback }))

/** The event of each option that defines a callback. */
const callbackEvents = {
  'on-failures': 'CALLBACK_EVENT_CONSECUTIVE_FAILURES',
  'on-recovery': 'CALLBACK_EVENT_RECOVERY',
} as const

/**
 * Completes the changes of an update with the callbacks and the content type that they should keep
 * (kept-settings.ts). `stored` is undefined if the update creates the schedule.
 */
export function keepStoredSettings(
  changes: Schedule,
  stored: MessageOutputs['Schedule'] | undefined,
  options: ScheduleOptions & { readonly clear?: string },
): void {
  const cleared = listClearedOptions(options.clear)
  const events = Object.entries(callbackEvents).flatMap(([name, event]) =>
    cleared.includes(name) ? [event] : [],
  )
  const kept = withoutEvents(stored?.callbacks ?? [], events)
  changes.callbacks = withDefaultCount(mergeCallbacks(kept, parseCallbacks(options)))
  const template = changes.taskTemplate
  if (template && lacksContentType(options)) {
    template.contentType = chooseContentType(stored?.taskTemplate?.contentType ?? '', template)
  }
}

/**
 * The field path of each option. `--clear` uses it, and so does the mapping of the server's
 * validation errors back to options.
 */
export const pathsOfOptions: OptionPaths = {
  ...mapOptionsToPaths(fieldOptions),
  url: 'task_template.target',
  jitter: 'jitter',
  retention: 'retention',
  'on-failures': 'callbacks',
  'on-recovery': 'callbacks',
}

/** Rethrows a validation error in terms of options instead of request fields. */
export function rethrowWithOptionNames(error: unknown): never {
  const { code, endpoint, violations = [] } = error as Partial<SchedulerError>
  const [first, ...others] = violations.map(
    ({ field, description }) => `${findOptionForField(field) ?? field}: ${description}`,
  )
  if (code !== 'INVALID_ARGUMENT' || first === undefined) throw error
  const from = endpoint === undefined ? code : `${code}, from ${endpoint}`
  throw new UsageError(first, [from, ...others].join('; '), 'correct the option; see --help')
}

/** Finds the option that sets a request field, such as `--cron` for `schedule.spec.cron[0]`. */
function findOptionForField(field: string): string | undefined {
  if (field.startsWith('period')) return field === 'period' ? '--at' : '--time-zone'
  const plain = field
    .replace(/^schedule\.(?=.)/, '')
    .replaceAll(/\[\d+\]/g, '')
    // Dates are given to the options for times.
    .replace(/^(spec\.(?:end|exclude))_date/, '$1_time')
  let best = ''
  let bestPath = ''
  for (const [name, path] of Object.entries(pathsOfOptions)) {
    const fits = plain === path || plain.startsWith(`${path}.`)
    if (fits && path.length > bestPath.length) [best, bestPath] = [name, path]
  }
  return best === '' ? undefined : `--${best}`
}
